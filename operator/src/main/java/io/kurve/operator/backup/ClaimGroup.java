package io.kurve.operator.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The claims of a plan whose backups were snapshotted together. An ungrouped backup is a group of
 * one.
 *
 * @param backup the first member's backup
 */
record ClaimGroup(FoundBackup backup, List<PlannedClaim> members) {

  /**
   * @param backupOf the wanted or the applied backup
   */
  static List<ClaimGroup> of(
      List<PlannedClaim> claims, Function<PlannedClaim, Optional<FoundBackup>> backupOf) {
    Map<String, List<PlannedClaim>> groups = new TreeMap<>();
    for (PlannedClaim claim : claims) {
      backupOf
          .apply(claim)
          .ifPresent(one -> groups.computeIfAbsent(one.group(), _ -> new ArrayList<>()).add(claim));
    }
    return groups.values().stream()
        .map(members -> new ClaimGroup(backupOf.apply(members.getFirst()).orElseThrow(), members))
        .toList();
  }

  static Optional<ClaimGroup> find(List<ClaimGroup> groups, PlannedClaim member) {
    return groups.stream().filter(group -> group.has(member.name())).findFirst();
  }

  String namespace() {
    return members.getFirst().name().namespace();
  }

  boolean isComplete() {
    return members.size() == backup.groupSize();
  }

  boolean has(ClaimName claim) {
    return members.stream().anyMatch(member -> member.name().equals(claim));
  }

  boolean any(Predicate<PlannedState> test) {
    return members.stream().map(PlannedClaim::state).anyMatch(test);
  }

  /** Whether both groups are of one schedule and namespace. */
  boolean isInSeriesOf(FoundBackup other) {
    return backup.isGrouped() && other.isGrouped() && backup.series().equals(other.series());
  }

  boolean replaces(FoundBackup other) {
    return isInSeriesOf(other) && backup.time().isAfter(other.time());
  }
}
