package io.kurve.backup;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.BackupDates;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The order in which the snapshots of some backups were taken, even if a wrong clock has dated some
 * of them (ADR 222). Dates decide, unless two of these three signs say that a backup came before
 * one with an earlier date:
 *
 * <ul>
 *   <li>Its snapshot has a lower id in the same cluster. Ids can repeat after a recovery.
 *   <li>The backup has a lower id. An old snapshot can be backed up late.
 *   <li>Only its date is in the future, and both are of one volume or claim. This host's clock can
 *       be behind, and the uploads of different claims often start out of order.
 * </ul>
 */
public final class Chronology {
  private static final String IN_FUTURE =
      ", which is in the future — check the clocks, and delete that backup once a later one exists";

  /** The members of a group have the same value, so they stay together. */
  private record Cut(ClusterId cluster, long takenMillis) {
    static Cut of(BackupSummary backup) {
      return new Cut(backup.cluster(), backup.takenMillis());
    }
  }

  private final Instant now;
  private final List<BackupSummary> byDate;

  /** For each misdated cut, the earliest date of a backup that came after it. */
  private final Map<Cut, Instant> corrected = new HashMap<>();

  /** For each such later backup, the misdated one with the latest date. */
  private final Map<BackupSummary, BackupSummary> overtaken = new LinkedHashMap<>();

  public Chronology(List<Backup> backups, Instant now) {
    this(backups.stream().filter(one -> one.description().isPresent()).map(BackupSummary::of), now);
  }

  Chronology(Stream<BackupSummary> backups, Instant now) {
    this.now = now;
    this.byDate = backups.sorted(BackupSummary.BY_TIME).toList();
    Map<ClusterId, Long> highestSnapshots = new HashMap<>();
    // The positions of the backups whose ids are higher than all ids before them.
    List<Integer> highestIds = new ArrayList<>();
    for (int position = 0; position < byDate.size(); position++) {
      BackupSummary backup = byDate.get(position);
      long highest = highestSnapshots.merge(backup.cluster(), backup.snapshotId(), Math::max);
      int firstHigher = firstWithHigherId(highestIds, position);
      if (firstHigher == position) {
        highestIds.add(position);
      }
      // Elsewhere two signs are impossible, and a search would take hours in a large bucket.
      if (isInFuture(backup)) {
        correct(backup, backup.snapshotId() < highest ? 0 : firstHigher);
      } else if (backup.snapshotId() < highest) {
        correct(backup, firstHigher);
      }
    }
  }

  /** The first position whose id is at least as high as the id at this one. */
  private int firstWithHigherId(List<Integer> highestIds, int position) {
    int found =
        Collections.binarySearch(
            highestIds, position, Comparator.comparing(byDate::get, BackupSummary.BY_ID));
    int index = found < 0 ? -found - 1 : found;
    return index < highestIds.size() ? highestIds.get(index) : position;
  }

  /** A chronology that does not depend on this host's clock, because no date is in its future. */
  static Chronology withoutClock(List<Backup> backups) {
    return new Chronology(backups, Instant.MAX.minus(BackupDates.MAX_CLOCK_SKEW));
  }

  private void correct(BackupSummary backup, int from) {
    byDate.subList(from, byDate.size()).stream()
        .takeWhile(other -> other.takenMillis() < backup.takenMillis())
        .filter(other -> cameBefore(backup, other))
        .findFirst()
        .ifPresent(later -> {
          corrected.merge(Cut.of(backup), later.taken(), (a, b) -> a.isBefore(b) ? a : b);
          overtaken.put(later, backup);
        });
  }

  private boolean cameBefore(BackupSummary backup, BackupSummary other) {
    boolean bySnapshot =
        backup.snapshotId() < other.snapshotId() && backup.cluster().equals(other.cluster());
    boolean byId = BackupSummary.BY_ID.compare(backup, other) < 0;
    return (bySnapshot && byId)
        || ((bySnapshot || byId)
            && isInFuture(backup)
            && !isInFuture(other)
            && areOfSameData(backup, other));
  }

  private static boolean areOfSameData(BackupSummary one, BackupSummary other) {
    Map<String, String> labels = one.series().labels();
    return one.volume().equals(other.volume())
        || Stream.of(BackupLabelKeys.NAMESPACE, BackupLabelKeys.CLAIM)
            .allMatch(key ->
                labels.containsKey(key)
                    && Objects.equals(labels.get(key), other.series().labels().get(key)));
  }

  private boolean isInFuture(BackupSummary backup) {
    return BackupDates.isInFuture(backup.taken(), now);
  }

  boolean hasPassed(Instant time) {
    return !time.isAfter(now);
  }

  /** Oldest first, beginning with the backups that have no readable record. */
  public Comparator<Backup> order() {
    Comparator<Backup> order = Comparator.comparing(BackupSummary::of, summaryOrder());
    return (a, b) ->
        a.description().isPresent() && b.description().isPresent()
            ? order.compare(a, b)
            : Boolean.compare(a.description().isPresent(), b.description().isPresent());
  }

  Comparator<BackupSummary> summaryOrder() {
    return Comparator.comparing(
            (BackupSummary one) -> corrected.getOrDefault(Cut.of(one), one.taken()))
        .thenComparing(one -> !corrected.containsKey(Cut.of(one)))
        .thenComparingLong(BackupSummary::snapshotId)
        .thenComparing(BackupSummary.BY_ID);
  }

  /** Names the backups with wrong dates. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    byDate.stream()
        .filter(this::isInFuture)
        .forEach(backup -> warnings.add(dated(backup) + IN_FUTURE));
    overtaken.forEach((later, earlier) -> {
      if (!isInFuture(earlier) && BackupDates.isInFuture(earlier.taken(), later.taken())) {
        warnings.add(
            "%s, but is older than backup %s, which is dated %s — check the clocks"
                .formatted(dated(earlier), later.name(), Moment.toHuman(later.taken())));
      }
    });
    return warnings;
  }

  static Optional<String> futureWarning(Description backup, Instant now) {
    Instant taken = backup.source().taken();
    return BackupDates.isInFuture(taken, now)
        ? Optional.of(dated(backup.name(), backup.id(), taken) + IN_FUTURE)
        : Optional.empty();
  }

  private static String dated(BackupSummary backup) {
    return dated(backup.name(), backup.id(), backup.taken());
  }

  private static String dated(BackupName name, BackupId id, Instant taken) {
    return "backup %s (%s) is dated %s".formatted(name, id, Moment.toHuman(taken));
  }
}
