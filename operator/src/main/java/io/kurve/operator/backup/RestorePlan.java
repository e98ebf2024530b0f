package io.kurve.operator.backup;

import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which backup each claim of a restore of namespaces gets. A standby repeats the first two
 * steps:
 *
 * <pre>
 *   a search finds a group ─► wanted ─► every member has it ─► applied ─► promotion
 * </pre>
 */
final class RestorePlan {
  final SortedMap<String, PlannedClaim> claims = new TreeMap<>();

  /** Whether each group that the last {@link #accept} was given is wanted now. */
  private boolean hasAllFound;

  void add(PlannedClaim claim) {
    claims.put(claim.title(), claim);
  }

  /**
   * Takes over a search's groups. A claim that the search does not list stays as it is (rule R8).
   *
   * @return why groups are refused
   */
  List<String> accept(List<ClaimSearch.Found> found, Instant now) {
    List<String> refusals = new ArrayList<>();
    Map<String, Map<PlannedClaim, FoundBackup>> groups = new TreeMap<>();
    for (ClaimSearch.Found one : found) {
      PlannedClaim fresh = new PlannedClaim(one.namespace(), one.name(), now.toString());
      PlannedClaim claim = claims.computeIfAbsent(fresh.title(), _ -> fresh);
      one.chosen()
          .ifPresent(backup ->
              groups
                  .computeIfAbsent(backup.group(), _ -> new LinkedHashMap<>())
                  .put(claim, backup));
      if (one.chosen().isEmpty() && claim.wanted.isEmpty()) {
        claim.phase = one.isSkipped() ? Phase.Skipped : Phase.Failed;
      }
    }
    hasAllFound = true;
    for (Map<PlannedClaim, FoundBackup> group : groups.values()) {
      List<String> own =
          group.entrySet().stream()
              .flatMap(one -> refusal(one.getKey(), one.getValue()).stream())
              .toList();
      refusals.addAll(own);
      if (own.isEmpty() && !isBeingApplied(formerMembers(group.keySet()))) {
        // The others have left the group.
        formerMembers(group.keySet()).stream()
            .filter(claim -> !group.containsKey(claim))
            .forEach(PlannedClaim::skip);
        group.forEach((claim, backup) -> claim.wanted = Optional.of(backup));
      }
      group.forEach((claim, backup) -> hasAllFound &= claim.wanted.equals(Optional.of(backup)));
    }
    // Such a claim has neither data nor a KurveRestore that a user could delete.
    claims
        .values()
        .removeIf(claim ->
            claim.phase == Phase.Failed
                && claim.wanted.or(() -> claim.applied).isEmpty()
                && found.stream().noneMatch(claim::is));
    skipReplaced();
    return refusals;
  }

  private static Optional<String> refusal(PlannedClaim claim, FoundBackup next) {
    Optional<FoundBackup> last = claim.wanted.or(() -> claim.applied);
    if (last.filter(known -> !known.origin().equals(next.origin())).isPresent()) {
      return Optional.of(
          "the newest backup of claim %s is of another volume or cluster, so the standby keeps its data — to follow the new volume, delete that claim's KurveRestore"
              .formatted(claim.title()));
    }
    return last.filter(known -> next.time().isBefore(known.time()))
        .map(known ->
            "backup %s of claim %s is no longer complete, and a standby never goes back — run the source's schedule"
                .formatted(known.name(), claim.title()));
  }

  /** The claims that want the same group as one of these. */
  private List<PlannedClaim> formerMembers(Set<PlannedClaim> members) {
    return groups(claim -> claim.wanted).stream()
        .filter(group -> !Collections.disjoint(group, members))
        .flatMap(List::stream)
        .toList();
  }

  /** A group is finished before the next begins, or a slow member would never let any complete. */
  private boolean isBeingApplied(List<PlannedClaim> members) {
    return members.stream().anyMatch(PlannedClaim::isBehind)
        && members.stream().noneMatch(claim -> claim.phase == Phase.Waiting)
        && completeGroups(claim -> claim.wanted).stream().anyMatch(members::containsAll);
  }

  /**
   * @param hasPoint whether a block claim's standby volume has the backup of this time
   */
  void recordApplied(BiPredicate<PlannedClaim, Instant> hasPoint) {
    for (List<PlannedClaim> group : completeGroups(claim -> claim.wanted)) {
      if (group.stream()
          .allMatch(claim ->
              claim
                  .wanted
                  .filter(backup -> backup.kind().isShared() || hasPoint.test(claim, backup.time()))
                  .isPresent())) {
        group.forEach(PlannedClaim::recordApplied);
      }
    }
  }

  /**
   * Skips the claims that an applied group has left out, also if that group shares no member with
   * theirs. A backup is replaced only once the standby has the data of a newer group. Not during a
   * promotion, which cannot be taken back.
   */
  void skipReplaced() {
    Predicate<FoundBackup> isReplaced =
        olderInItsSeriesThan(claims.values().stream().flatMap(claim -> claim.applied.stream()));
    for (PlannedClaim claim : claims.values()) {
      claim.replaced |= claim.applied.filter(isReplaced).isPresent();
      if (claim.wanted.filter(isReplaced).isPresent()) {
        claim.skip();
      }
    }
  }

  private static Predicate<FoundBackup> olderInItsSeriesThan(Stream<FoundBackup> backups) {
    Map<String, Instant> newest =
        backups
            .filter(FoundBackup::isGrouped)
            .collect(
                Collectors.toMap(
                    FoundBackup::series,
                    FoundBackup::time,
                    BinaryOperator.maxBy(Instant::compareTo)));
    return backup -> backup.time().isBefore(newest.getOrDefault(backup.series(), Instant.MIN));
  }

  boolean hasAppliedAllFound() {
    return hasAllFound && claims.values().stream().noneMatch(PlannedClaim::isBehind);
  }

  /**
   * Returns to the completely applied groups (rule R9). A series without one finishes the first
   * copy of its newest group.
   */
  void beginPromotion() {
    List<PlannedClaim> ready = promotable();
    Set<String> readySeries =
        ready.stream()
            .flatMap(claim -> claim.applied.stream())
            .filter(FoundBackup::isGrouped)
            .map(FoundBackup::series)
            .collect(Collectors.toSet());
    Predicate<FoundBackup> isAhead =
        backup -> backup.isGrouped() && readySeries.contains(backup.series());
    List<PlannedClaim> copying =
        completeGroups(claim -> claim.wanted.filter(isAhead.negate())).stream()
            .filter(group -> Collections.disjoint(group, ready))
            .flatMap(List::stream)
            .toList();
    Predicate<FoundBackup> hasSuccessor =
        olderInItsSeriesThan(copying.stream().flatMap(claim -> claim.wanted.stream()));
    for (PlannedClaim claim : claims.values()) {
      if (!copying.contains(claim)) {
        claim.wanted = claim.applied.filter(_ -> ready.contains(claim));
      } else if (claim.wanted.filter(hasSuccessor).isPresent()) {
        claim.skip();
      }
      if (claim.wanted.isEmpty() && claim.phase != Phase.Skipped) {
        claim.phase = Phase.Failed;
      }
    }
  }

  /** The members of the completely applied groups that no newer group has replaced. */
  List<PlannedClaim> promotable() {
    return completeGroups(claim -> claim.applied.filter(_ -> !claim.replaced)).stream()
        .flatMap(List::stream)
        .toList();
  }

  List<List<PlannedClaim>> completeGroups(Function<PlannedClaim, Optional<FoundBackup>> backup) {
    return groups(backup).stream()
        .filter(group -> group.size() == backup.apply(group.getFirst()).orElseThrow().groupSize())
        .toList();
  }

  private Collection<List<PlannedClaim>> groups(
      Function<PlannedClaim, Optional<FoundBackup>> backup) {
    return claims.values().stream()
        .filter(claim -> backup.apply(claim).isPresent())
        .collect(Collectors.groupingBy(claim -> backup.apply(claim).orElseThrow().group()))
        .values();
  }
}
