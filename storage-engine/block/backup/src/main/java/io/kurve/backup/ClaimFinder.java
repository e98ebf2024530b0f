package io.kurve.backup;

import io.kurve.backup.BackupSummary.Series;
import io.kurve.backup.ClaimBackups.Candidate;
import io.kurve.backup.ClaimBackups.Choice;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BackupDates;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The search of a bucket for the claims of some namespaces (rule R3, ADR 226). It keeps a summary
 * of each backup of those namespaces, and reads the records of the chosen backups a second time.
 */
public final class ClaimFinder {
  /** In a smaller bucket, reading everything is cheap, so no search returns a cursor. */
  static final int MIN_BACKUPS_FOR_CURSOR = 2000;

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
    Scan scan =
        switch (extent) {
          case Extent.Everything _ -> readEverything();
          case Extent.Changes(String cursor) -> readChanges(cursor).orElseGet(this::readEverything);
          case Extent.Needed(Set<String> volumes) ->
              new Scan(repository.now()).read(Optional.of(volumes), _ -> false);
        };
    // Before the choice, which can fail.
    leases.ifPresent(own -> own.hold(scan.needed));
    Chronology chronology = scan.chronology();
    List<Choice<BackupSummary>> choices;
    List<BackupSummary> chosen;
    do {
      choices = ClaimBackups.choose(scan.inTime(), chronology, query.asOf());
      chosen = choices.stream().flatMap(choice -> choice.backup().stream()).toList();
      if (chosen.size() > maxClaims) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the " + choices.size() + " claims are too many for one restore",
            "divide source.namespaces among several");
      }
    } while (!scan.readRecords(chosen));
    List<Candidate> records = chosen.stream().map(scan::recordOf).toList();
    leases.ifPresent(own -> {
      own.hold(records);
      own.endOthers();
    });
    // A restore's status shows the first warning, and only the number of the others.
    List<String> warnings =
        Stream.of(
                chronology.warnings(),
                problemsOf(scan.unknown),
                scan.inTime().stream().flatMap(one -> one.warning().stream()).toList(),
                scan.sharing.warnings())
            .flatMap(List::stream)
            .toList();
    return new Result(
        choices.stream().map(choice -> choice.map(scan::recordOf)).toList(),
        warnings,
        List.copyOf(scan.missing),
        extent instanceof Extent.Changes ? scan.cursor(chosen, chronology) : Optional.empty());
  }

  private Scan readEverything() {
    return new Scan(repository.now()).read(Optional.empty(), _ -> true);
  }

  /** Empty if the backups that were passed over could change the result. */
  private Optional<Scan> readChanges(String text) {
    return SearchCursor.parse(text)
        .filter(cursor -> cursor.isUsable(query, repository.now()))
        .flatMap(cursor ->
            Optional.of(new Scan(cursor.lastFullSearch()).read(Optional.empty(), cursor::covers))
                .filter(scan ->
                    cursor.followed().isStillValid(scan.selected, query, scan.chronology())));
  }

  private static List<String> problemsOf(List<Candidate> candidates) {
    return candidates.stream()
        .map(Candidate::backup)
        .flatMap(backup -> Backups.passedOverWarning(backup).stream())
        .toList();
  }

  /** What one pass over the catalogs keeps. */
  private final class Scan {
    private final Instant lastFullSearch;
    private final Instant started = repository.now();
    private final List<BackupSummary> selected = new ArrayList<>();
    private final Map<Series, Series> series = new HashMap<>();
    private final Map<BackupSummary, Candidate> records = new HashMap<>();
    private final List<Candidate> needed = new ArrayList<>();
    private final SortedSet<String> missing = new TreeSet<>(query.needed());
    private final SharingWarnings sharing = new SharingWarnings(query.patterns());

    /** The backups without a description, which could be of any claim. */
    private final List<Candidate> unknown = new ArrayList<>();

    private long listed;
    private Instant newestStart = Instant.EPOCH;

    Scan(Instant lastFullSearch) {
      this.lastFullSearch = lastFullSearch;
    }

    /**
     * @param volumes empty for all
     * @param isCovered which backups may be chosen; the needed ones are read in any case
     */
    Scan read(Optional<Set<String>> volumes, Predicate<BackupPlace> isCovered) {
      Predicate<Catalog.Entry> isWanted =
          entry -> {
            listed++;
            newestStart = Collections.max(List.of(newestStart, entry.id().time()));
            return missing.contains(entry.id().value())
                || isCovered.test(new BackupPlace(entry.name().volume(), entry.id()));
          };
      new Backups(repository)
          .forEach(volumes, isWanted, backup -> add(new Candidate(backup, false), isCovered));
      new FileSystemBackups(repository)
          .forEach(volumes, isWanted, backup -> add(new Candidate(backup, true), isCovered));
      selected.sort(
          Comparator.comparing(BackupSummary::isFileSystem)
              .thenComparing(BackupSummary.BY_ID)
              .thenComparing(one -> one.name().toString()));
      unknown.sort(
          Comparator.comparing(Candidate::isFileSystem)
              .thenComparing(Candidate::backup, Backups.BY_ID));
      return this;
    }

    private void add(Candidate candidate, Predicate<BackupPlace> isCovered) {
      onRead.run();
      Backup backup = candidate.backup();
      if (backup.state() == Backup.State.COMPLETE && missing.remove(backup.id().value())) {
        needed.add(candidate);
        records.put(summaryOf(candidate), candidate);
      }
      if (!isCovered.test(BackupPlace.of(backup))) {
        return;
      }
      if (backup.description().isEmpty()) {
        unknown.add(candidate);
      } else if (query.isOfSource(candidate)) {
        if (query.isInTime(candidate.source().taken())) {
          sharing.add(candidate);
        }
        if (query.patterns().matches(candidate.namespace())) {
          selected.add(summaryOf(candidate));
        }
      }
    }

    private BackupSummary summaryOf(Candidate candidate) {
      return BackupSummary.of(candidate, one -> series.computeIfAbsent(one, _ -> one));
    }

    List<BackupSummary> inTime() {
      return selected.stream().filter(one -> query.isInTime(one.taken())).toList();
    }

    /**
     * Returns false if a backup has been pruned or damaged since it was first read. The next choice
     * passes over that backup.
     */
    boolean readRecords(List<BackupSummary> chosen) {
      Map<BackupSummary, BackupSummary> lost = new HashMap<>();
      chosen.stream()
          .filter(one -> !records.containsKey(one))
          .collect(Collectors.groupingBy(BackupSummary::isFileSystem))
          .forEach((isFileSystem, unread) -> {
            List<Backup> found =
                isFileSystem
                    ? new FileSystemBackups(repository).readAgain(unread)
                    : new Backups(repository).readAgain(unread);
            for (int i = 0; i < unread.size(); i++) {
              if (found.get(i).state() == Backup.State.COMPLETE) {
                records.put(unread.get(i), new Candidate(found.get(i), isFileSystem));
              } else {
                lost.put(unread.get(i), unread.get(i).passedOver(found.get(i)));
              }
            }
          });
      selected.replaceAll(one -> lost.getOrDefault(one, one));
      return lost.isEmpty();
    }

    Candidate recordOf(BackupSummary chosen) {
      return Objects.requireNonNull(records.get(chosen));
    }

    Chronology chronology() {
      return new Chronology(selected.stream(), repository.now());
    }

    /** Without a chosen backup, the next search could not tell this bucket from another. */
    Optional<String> cursor(List<BackupSummary> chosen, Chronology chronology) {
      if (listed < minBackupsForCursor || chosen.isEmpty()) {
        return Optional.empty();
      }
      List<BackupPlace> warnedOf =
          Stream.concat(
                  unknown.stream().map(one -> BackupPlace.of(one.backup())),
                  sharing.sources().stream())
              .toList();
      // The bucket's newest id helps if this clock is ahead, or the bucket is a delayed replica.
      Instant since =
          Collections.min(List.of(started, newestStart)).minus(BackupDates.MAX_CLOCK_SKEW);
      return new SearchCursor(
              query.digest(),
              lastFullSearch,
              since,
              FollowedVolumes.of(selected, chosen, warnedOf, query, chronology))
          .format();
    }
  }
}
