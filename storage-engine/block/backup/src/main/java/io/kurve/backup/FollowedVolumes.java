package io.kurve.backup;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The volumes that a standby's next search reads, and from which backup on (rule R3).
 *
 * <p>A backup is <em>superseded</em> if a later one is chosen in its place, and its claim has a
 * later complete backup of the same schedule. Those later backups are the <em>anchors</em>. While
 * all anchors are complete, no search chooses a superseded backup.
 *
 * @param floors for each volume, an id below which all selected backups are superseded
 */
record FollowedVolumes(Map<String, BackupId> floors, Set<BackupId> anchors) {
  private static final BackupId LOWEST = new BackupId("00".repeat(BackupId.BYTES));

  /**
   * @param warnedOf further backups, which the next search must warn of again
   */
  static FollowedVolumes of(
      List<BackupSummary> selected,
      List<BackupSummary> chosen,
      List<BackupPlace> warnedOf,
      ClaimQuery query,
      Chronology chronology) {
    Comparator<BackupSummary> order = chronology.summaryOrder();
    Map<List<String>, BackupSummary> newestComplete =
        newestBy(
            usable(selected, query).filter(BackupSummary::isOfClaim), FollowedVolumes::historyOf);
    Map<List<String>, BackupSummary> newestChosen =
        newestBy(chosen.stream(), FollowedVolumes::roleOf);
    Stream<BackupPlace> open =
        isRegular(selected, chronology)
            ? selected.stream()
                .filter(one ->
                    one.warning().isPresent()
                        || (one.isOfClaim()
                            && !(isBefore(one, newestComplete.get(historyOf(one)), order)
                                && isBefore(one, newestChosen.get(roleOf(one)), order))))
                .map(BackupSummary::place)
            : selected.stream().map(one -> new BackupPlace(one.volume(), LOWEST));
    return new FollowedVolumes(
        floorsOf(Stream.concat(open, warnedOf.stream())),
        Stream.concat(newestComplete.values().stream(), chosen.stream())
            .map(BackupSummary::id)
            .collect(Collectors.toSet()));
  }

  static Map<String, BackupId> floorsOf(Stream<BackupPlace> backups) {
    return backups.collect(
        Collectors.toMap(
            BackupPlace::volume,
            BackupPlace::id,
            BinaryOperator.minBy(Comparator.<BackupId>naturalOrder())));
  }

  /**
   * Whether the backups below the floors are still superseded.
   *
   * @param selected what a search has read from the floors on
   */
  boolean isStillValid(List<BackupSummary> selected, ClaimQuery query, Chronology chronology) {
    return usable(selected, query)
            .map(BackupSummary::id)
            .filter(anchors::contains)
            .collect(Collectors.toSet())
            .containsAll(anchors)
        && (isRegular(selected, chronology)
            || selected.stream()
                .map(one -> floors.getOrDefault(one.volume(), LOWEST))
                .allMatch(LOWEST::equals));
  }

  /**
   * After a wrong date, or once a schedule has stopped grouping, an old backup can be chosen again.
   */
  private static boolean isRegular(List<BackupSummary> selected, Chronology chronology) {
    return chronology.warnings().isEmpty()
        && selected.stream()
            .collect(
                Collectors.groupingBy(
                    one -> List.of(one.namespace(), one.schedule()),
                    Collectors.mapping(BackupSummary::isGrouped, Collectors.toSet())))
            .values()
            .stream()
            .allMatch(kinds -> kinds.size() == 1);
  }

  private static Stream<BackupSummary> usable(List<BackupSummary> selected, ClaimQuery query) {
    return selected.stream().filter(one -> one.isComplete() && query.isInTime(one.taken()));
  }

  private static List<String> historyOf(BackupSummary one) {
    return List.of(one.namespace(), one.claim(), one.schedule());
  }

  /** The same for backups that replace each other: a schedule's groups, or else a claim's. */
  private static List<String> roleOf(BackupSummary one) {
    return one.isGrouped()
        ? List.of(one.namespace(), "schedule", one.schedule())
        : List.of(one.namespace(), "claim", one.claim());
  }

  private static Map<List<String>, BackupSummary> newestBy(
      Stream<BackupSummary> backups, Function<BackupSummary, List<String>> key) {
    return ClaimBackups.newestBy(backups.toList(), key, BackupSummary.BY_TIME);
  }

  /** By both orders, because a search for a time in the past compares only the dates. */
  private static boolean isBefore(
      BackupSummary one, @Nullable BackupSummary other, Comparator<BackupSummary> order) {
    return other != null && one.taken().isBefore(other.taken()) && order.compare(one, other) < 0;
  }
}
