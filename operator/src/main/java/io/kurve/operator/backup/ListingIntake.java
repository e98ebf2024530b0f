package io.kurve.operator.backup;

import io.kurve.core.metadata.BackupDates;
import io.kurve.operator.backup.PlannedState.Queued;
import io.kurve.operator.backup.PlannedState.Skipped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A standby's plan after a search. A claim with data stays as it is if the search does not list it
 * (rule R8).
 *
 * @param refusals the claims that keep their groups from moving on
 * @param wantsAll whether the plan wants every backup that the search has chosen
 */
record ListingIntake(RestorePlan plan, List<Refusal> refusals, boolean wantsAll) {
  /** Why a standby does not take a claim's newest backup. */
  sealed interface Refusal {
    record OtherVolume(ClaimName claim) implements Refusal {}

    record OlderBackup(ClaimName claim, FoundBackup known) implements Refusal {}

    /** The standby's own backup has a date that no newer one can pass. */
    record FutureBackup(ClaimName claim, FoundBackup known) implements Refusal {}
  }

  /**
   * @param isStalled whether the claim's child has a problem
   */
  static ListingIntake of(
      RestorePlan before,
      List<ClaimSearch.Found> found,
      Predicate<ClaimName> isStalled,
      Instant now) {
    Map<String, Map<ClaimName, FoundBackup>> groups = new TreeMap<>();
    for (ClaimSearch.Found one : found) {
      one.chosen()
          .ifPresent(backup ->
              groups
                  .computeIfAbsent(backup.group(), _ -> new TreeMap<>())
                  .put(one.claim(), backup));
    }
    RestorePlan plan = withListed(before, found, now);
    List<Refusal> refusals = new ArrayList<>();
    boolean wantsAll = true;
    for (Map<ClaimName, FoundBackup> group : groups.values()) {
      List<Refusal> own =
          plan.claims().stream().flatMap(claim -> refusal(claim, group, now).stream()).toList();
      refusals.addAll(own);
      List<ClaimGroup> former =
          plan.wantedGroups().stream()
              .filter(old -> group.keySet().stream().anyMatch(old::has))
              .toList();
      if (own.isEmpty() && former.stream().noneMatch(old -> isBeingApplied(old, isStalled))) {
        plan = plan.map(claim -> next(claim, group, former));
      }
      wantsAll &=
          plan.claims().stream()
              .filter(claim -> group.containsKey(claim.name()))
              .allMatch(claim ->
                  claim
                      .wanted()
                      .map(FoundBackup::id)
                      .equals(Optional.ofNullable(group.get(claim.name())).map(FoundBackup::id)));
    }
    return new ListingIntake(plan.skipReplaced(), refusals, wantsAll);
  }

  /** A claim with neither data nor a wanted backup mirrors the listing. */
  private static RestorePlan withListed(
      RestorePlan before, List<ClaimSearch.Found> found, Instant now) {
    Map<ClaimName, PlannedClaim> known =
        before.claims().stream().collect(Collectors.toMap(PlannedClaim::name, claim -> claim));
    List<PlannedClaim> awaited = before.awaited();
    Map<ClaimName, PlannedClaim> claims = new TreeMap<>(known);
    claims.values().removeIf(claim -> isBlank(claim) && !awaited.contains(claim));
    for (ClaimSearch.Found one : found) {
      PlannedClaim claim =
          known.getOrDefault(
              one.claim(), new PlannedClaim(one.claim(), now.toString(), new Queued()));
      if (isBlank(claim)) {
        claims.put(
            one.claim(), claim.in(one.chosen().isPresent() ? new Queued() : one.withoutBackup()));
      }
    }
    return new RestorePlan(List.copyOf(claims.values()));
  }

  private static boolean isBlank(PlannedClaim claim) {
    return claim.wanted().isEmpty() && claim.applied().isEmpty();
  }

  private static Optional<Refusal> refusal(
      PlannedClaim claim, Map<ClaimName, FoundBackup> group, Instant now) {
    FoundBackup next = group.get(claim.name());
    FoundBackup known = claim.wanted().or(claim::applied).orElse(null);
    if (next == null || known == null) {
      return Optional.empty();
    }
    if (!known.origin().equals(next.origin())) {
      return Optional.of(new Refusal.OtherVolume(claim.name()));
    }
    if (!next.time().isBefore(known.time())) {
      return Optional.empty();
    }
    return Optional.of(
        BackupDates.isInFuture(known.time(), now)
            ? new Refusal.FutureBackup(claim.name(), known)
            : new Refusal.OlderBackup(claim.name(), known));
  }

  /** A group is finished before the next begins, or a slow member would never let any complete. */
  private static boolean isBeingApplied(ClaimGroup group, Predicate<ClaimName> isStalled) {
    return group.isComplete()
        && group.any(PlannedState::isBehind)
        && group.members().stream().map(PlannedClaim::name).noneMatch(isStalled);
  }

  private static PlannedState next(
      PlannedClaim claim, Map<ClaimName, FoundBackup> group, List<ClaimGroup> former) {
    FoundBackup backup = group.get(claim.name());
    if (backup != null) {
      return PlannedClaim.following(backup, claim.state().applied());
    }
    return ClaimGroup.find(former, claim).isPresent()
        ? new Skipped(claim.state().applied(), false)
        : claim.state();
  }
}
