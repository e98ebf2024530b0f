package io.kurve.backup;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.BackupDates;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.ArrayList;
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
  private static final Comparator<Description> BY_DATE =
      Comparator.comparing(Chronology::date).thenComparing(Description::id);

  /** The members of a group have the same value, so they stay together. */
  private record Cut(ClusterId cluster, Instant taken) {
    static Cut of(Description backup) {
      return new Cut(backup.source().cluster(), date(backup));
    }
  }

  private final Instant now;
  private final List<Description> byDate;

  /** For each misdated cut, the earliest date of a backup that came after it. */
  private final Map<Cut, Instant> corrected = new HashMap<>();

  /** For each such later backup, the misdated one with the latest date. */
  private final Map<Description, Description> overtaken = new LinkedHashMap<>();

  public Chronology(List<Backup> backups, Instant now) {
    this.now = now;
    this.byDate =
        backups.stream().flatMap(backup -> backup.description().stream()).sorted(BY_DATE).toList();
    Map<ClusterId, Long> highestSnapshots = new HashMap<>();
    for (Description backup : byDate) {
      long snapshot = backup.source().snapshot().value();
      long highest = highestSnapshots.merge(backup.source().cluster(), snapshot, Math::max);
      // Otherwise two signs are impossible, and the search would only cost time.
      if (snapshot < highest || isInFuture(backup)) {
        correct(backup);
      }
    }
  }

  /** A chronology that does not depend on this host's clock, because no date is in its future. */
  static Chronology withoutClock(List<Backup> backups) {
    return new Chronology(backups, Instant.MAX.minus(BackupDates.MAX_CLOCK_SKEW));
  }

  private void correct(Description backup) {
    byDate.stream()
        .takeWhile(other -> date(other).isBefore(date(backup)))
        .filter(other -> cameBefore(backup, other))
        .findFirst()
        .ifPresent(later -> {
          corrected.merge(Cut.of(backup), date(later), (a, b) -> a.isBefore(b) ? a : b);
          overtaken.put(later, backup);
        });
  }

  private boolean cameBefore(Description backup, Description other) {
    return Stream.of(
                backup.source().cluster().equals(other.source().cluster())
                    && backup.source().snapshot().compareTo(other.source().snapshot()) < 0,
                backup.id().compareTo(other.id()) < 0,
                isInFuture(backup) && !isInFuture(other) && areOfSameData(backup, other))
            .filter(Boolean::booleanValue)
            .count()
        >= 2;
  }

  private static boolean areOfSameData(Description one, Description other) {
    return one.name().volume().equals(other.name().volume())
        || Stream.of(BackupLabelKeys.NAMESPACE, BackupLabelKeys.CLAIM)
            .allMatch(key ->
                one.labels().containsKey(key)
                    && Objects.equals(one.labels().get(key), other.labels().get(key)));
  }

  private static Instant date(Description backup) {
    return backup.source().taken();
  }

  private boolean isInFuture(Description backup) {
    return BackupDates.isInFuture(date(backup), now);
  }

  boolean hasPassed(Instant time) {
    return !time.isAfter(now);
  }

  /** Oldest first, beginning with the backups that have no readable record. */
  public Comparator<Backup> order() {
    Comparator<Description> order =
        Comparator.comparing((Description one) -> corrected.getOrDefault(Cut.of(one), date(one)))
            .thenComparing(one -> !corrected.containsKey(Cut.of(one)))
            .thenComparing(one -> one.source().snapshot())
            .thenComparing(Description::id);
    return (a, b) ->
        a.description().isPresent() && b.description().isPresent()
            ? order.compare(a.description().get(), b.description().get())
            : Boolean.compare(a.description().isPresent(), b.description().isPresent());
  }

  /** Names the backups with wrong dates. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    byDate.forEach(backup -> futureWarning(backup, now).ifPresent(warnings::add));
    overtaken.forEach((later, earlier) -> {
      if (!isInFuture(earlier) && BackupDates.isInFuture(date(earlier), date(later))) {
        warnings.add(
            "%s, but is older than backup %s, which is dated %s — check the clocks"
                .formatted(dated(earlier), later.name(), Moment.toHuman(date(later))));
      }
    });
    return warnings;
  }

  static Optional<String> futureWarning(Description backup, Instant now) {
    return BackupDates.isInFuture(date(backup), now)
        ? Optional.of(
            dated(backup)
                + ", which is in the future — check the clocks, and delete that backup once a later one exists")
        : Optional.empty();
  }

  private static String dated(Description backup) {
    return "backup %s (%s) is dated %s"
        .formatted(backup.name(), backup.id(), Moment.toHuman(date(backup)));
  }
}
