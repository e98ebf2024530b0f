package io.kurve.backup;

import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.backup.ClaimBackups.Choice;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The search of a bucket for the claims of some namespaces (rule R3, ADR 226). It keeps a summary
 * of each backup of those namespaces, and reads the records of the chosen backups a second time.
 */
public final class ClaimFinder {
  /** In a smaller bucket, reading everything is cheap, so no search returns a cursor. */
  static final int MIN_BACKUPS_FOR_CURSOR = 2000;

  /** After a longer pass, a schedule may have pruned the groups that the first volumes showed. */
  private static final Duration MAX_LISTING_AGE = Duration.ofSeconds(30);

  /** How often a search looks for the successors of chosen backups that have been pruned. */
  private static final int MAX_CATCH_UPS = 3;

  /** Which records a search reads. */
  public sealed interface Extent {
    record Everything() implements Extent {}

    /**
     * What can have changed the result of an earlier search.
     *
     * @param cursor from that search; everything is read if the cursor is empty or unusable
     */
    record Changes(String cursor) implements Extent {}

    /** Only the needed backups, which these volumes and file systems have. No claim is listed. */
    record Needed(Set<String> volumes) implements Extent {}
  }

  /**
   * @param missing the needed ids that no complete backup has
   * @param cursor for the next search; only after {@link Extent.Changes}
   */
  public record Result(
      List<Choice<Candidate>> choices,
      List<String> warnings,
      List<String> missing,
      Optional<String> cursor) {}

  private final Repository repository;
  private final ClaimQuery query;
  private final Runnable onRead;
  private final int minBackupsForCursor;

  /**
   * @param onRead is called for each backup that has been read
   */
  public ClaimFinder(Repository repository, ClaimQuery query, Runnable onRead) {
    this(repository, query, onRead, MIN_BACKUPS_FOR_CURSOR);
  }

  ClaimFinder(Repository repository, ClaimQuery query, Runnable onRead, int minBackupsForCursor) {
    this.repository = repository;
    this.query = query;
    this.onRead = onRead;
    this.minBackupsForCursor = minBackupsForCursor;
  }

  /**
   * @param leases afterwards hold the needed backups and the chosen ones
   */
  public Result search(Extent extent, Optional<RestoreLeases> leases) {
    return search(extent, leases, Integer.MAX_VALUE);
  }

  /**
   * @throws KurveException INVALID_ARGUMENT if more claims than {@code maxClaims} are restorable;
   *     their backups are then not leased
   */
  public Result search(Extent extent, Optional<RestoreLeases> leases, int maxClaims) {
    Optional<SearchCursor> cursor =
        extent instanceof Extent.Changes(String text)
            ? SearchCursor.parse(text).filter(one -> one.isUsable(digest(), repository.now()))
            : Optional.empty();
    ClaimScan scan = cursor.map(this::readChanges).orElseGet(() -> read(extent));
    // Before the choice, which can fail.
    leases.ifPresent(own -> own.hold(scan.needed()));
    Chronology chronology;
    List<Choice<BackupSummary>> choices;
    List<BackupSummary> chosen;
    for (int attempt = 1; ; attempt++) {
      if (cursor.isPresent() && !scan.confirms(cursor.get())) {
        return search(new Extent.Changes(""), leases, maxClaims);
      }
      chronology = scan.chronology();
      choices = ClaimBackups.choose(scan.inTime(), chronology, query.asOf());
      chosen = choices.stream().flatMap(choice -> choice.backup().stream()).toList();
      if (chosen.size() > maxClaims) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the " + choices.size() + " claims are too many for one restore",
            "divide source.namespaces among several");
      }
      if (scan.readRecords(chosen)) {
        break;
      }
      // Pruning takes the oldest backups first, so only a newer one can replace a pruned one.
      if (attempt <= MAX_CATCH_UPS) {
        scan.catchUp();
      }
    }
    List<Candidate> records = chosen.stream().map(scan::recordOf).toList();
    leases.ifPresent(own -> {
      own.hold(records);
      own.endOthers();
    });
    return new Result(
        choices.stream().map(choice -> choice.map(scan::recordOf)).toList(),
        scan.warnings(chronology),
        scan.missing(),
        extent instanceof Extent.Changes && scan.listed() >= minBackupsForCursor
            ? new SearchCursor(
                    digest(),
                    cursor.map(SearchCursor::lastFullSearch).orElse(scan.started()),
                    scan.nextSince(),
                    scan.followed(chosen, chronology))
                .format()
            : Optional.empty());
  }

  private String digest() {
    return query.digest(repository.key(""));
  }

  private ClaimScan read(Extent extent) {
    return switch (extent) {
      case Extent.Everything _, Extent.Changes _ -> readEverything();
      case Extent.Needed(Set<String> volumes) ->
          new ClaimScan(repository, query, onRead, Optional.of(volumes), _ -> false);
    };
  }

  private ClaimScan readEverything() {
    ClaimScan scan = new ClaimScan(repository, query, onRead, Optional.empty(), _ -> true);
    if (scan.started().plus(MAX_LISTING_AGE).isBefore(repository.now())) {
      scan.catchUp();
    }
    return scan;
  }

  private ClaimScan readChanges(SearchCursor cursor) {
    ClaimScan scan = new ClaimScan(repository, query, onRead, Optional.empty(), cursor::covers);
    scan.sinceForLackingGroups()
        .filter(cursor.since()::isAfter)
        .map(cursor::withSince)
        .ifPresent(wider -> scan.widen(backup -> wider.covers(backup) && !cursor.covers(backup)));
    return scan;
  }
}
