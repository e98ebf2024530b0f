package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.backup.PlannedState.Applied;
import io.kurve.operator.backup.PlannedState.Bound;
import io.kurve.operator.backup.PlannedState.Copying;
import io.kurve.operator.backup.PlannedState.Current;
import io.kurve.operator.backup.PlannedState.FirstCopy;
import io.kurve.operator.backup.PlannedState.LeftOut;
import io.kurve.operator.backup.PlannedState.NoBackup;
import io.kurve.operator.backup.PlannedState.Promoted;
import io.kurve.operator.backup.PlannedState.Promoting;
import io.kurve.operator.backup.PlannedState.Queued;
import io.kurve.operator.backup.PlannedState.Reserving;
import io.kurve.operator.backup.PlannedState.Skipped;
import io.kurve.operator.backup.PlannedState.Updating;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The claims of a restore of namespaces, and the transitions between their {@link PlannedState}s.
 * Each transition returns a new plan. {@link ListingIntake} adds the results of a standby's
 * searches.
 *
 * <p>A <em>series</em> is one schedule's groups of one namespace. A promotion takes the newest
 * applied group of each series. That group is a <em>remnant</em> if the user has deleted the child,
 * and so the data, of a member or of the newer group that had replaced it.
 */
record RestorePlan(List<PlannedClaim> claims) {
  RestorePlan {
    claims = claims.stream().sorted(Comparator.comparing(PlannedClaim::name)).toList();
  }

  static List<KurveRestore.ClaimEntry> entriesOf(KurveRestore restore) {
    return Optional.ofNullable(restore.getStatus())
        .map(KurveRestore.Status::claims)
        .orElse(List.of());
  }

  static RestorePlan of(KurveRestore restore, KubernetesSerialization json) {
    RestoreMode mode = RestoreMode.of(restore);
    return new RestorePlan(
        entriesOf(restore).stream().map(entry -> PlannedClaim.of(entry, mode, json)).toList());
  }

  /** The plan of a restore that is no standby, and so searches only once. */
  static RestorePlan restoring(List<ClaimSearch.Found> found, Instant now) {
    return new RestorePlan(
        found.stream()
            .map(one ->
                new PlannedClaim(
                    one.claim(),
                    now.toString(),
                    one.chosen().<PlannedState>map(Reserving::new).orElse(one.withoutBackup())))
            .toList());
  }

  RestorePlan map(Function<PlannedClaim, PlannedState> transition) {
    return new RestorePlan(claims.stream().map(one -> one.in(transition.apply(one))).toList());
  }

  List<PlannedClaim> claims(Predicate<PlannedState> test) {
    return claims.stream().filter(claim -> test.test(claim.state())).toList();
  }

  List<ClaimGroup> wantedGroups() {
    return ClaimGroup.of(claims, PlannedClaim::wanted);
  }

  private List<ClaimGroup> completeGroups() {
    return wantedGroups().stream().filter(ClaimGroup::isComplete).toList();
  }

  /** The ids of the backups that must not be pruned. */
  SortedSet<String> neededBackups() {
    return needed().map(FoundBackup::id).collect(Collectors.toCollection(TreeSet::new));
  }

  /** The volumes and file systems of the needed backups. */
  SortedSet<String> neededVolumes() {
    return needed()
        .map(backup -> Commands.ownerOf(backup.name()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private Stream<FoundBackup> needed() {
    return claims(state -> !(state instanceof Bound)).stream()
        .flatMap(claim -> Stream.concat(claim.wanted().stream(), claim.applied().stream()));
  }

  /** Whether a claim has yet to be copied from the object store. */
  boolean needsObjectStore() {
    return claims.stream()
        .anyMatch(claim ->
            switch (claim.state()) {
              case Reserving _, Copying _, FirstCopy _, Updating _ -> true;
              case Current _, Promoting _, Promoted _ -> claim.isShared();
              case Queued _, Bound _, LeftOut _ -> false;
            });
  }

  /** Records which shared claims' backups the last search has missed in the object store. */
  RestorePlan recordMissing(List<String> ids) {
    return map(claim ->
        switch (claim.state()) {
          case Updating(FoundBackup backup, Applied data) ->
              new Updating(backup, data.map(one -> withMissing(one, ids)));
          case Current _, Promoting _, Skipped _ -> claim.state().map(one -> withMissing(one, ids));
          case Reserving _, Copying _, Queued _, FirstCopy _, Promoted _, Bound _, NoBackup _ ->
              claim.state();
        });
  }

  private static FoundBackup withMissing(FoundBackup backup, List<String> ids) {
    return backup.withMissing(backup.kind().isShared() && ids.contains(backup.id()));
  }

  RestorePlan recordBound(Predicate<ClaimName> isCompleted) {
    return map(claim ->
        claim.wanted().isPresent() && isCompleted.test(claim.name())
            ? new Bound(claim.wanted().get(), claim.state().volume())
            : claim.state());
  }

  /** A member that exists already has the data of another instant (rule R1). */
  RestorePlan startCopies(Predicate<ClaimName> isCreated) {
    List<ClaimGroup> created =
        completeGroups().stream()
            .filter(group ->
                group.members().stream()
                    .allMatch(
                        one -> !(one.state() instanceof Reserving) || isCreated.test(one.name())))
            .toList();
    return map(claim ->
        claim.state() instanceof Reserving(FoundBackup backup)
                && ClaimGroup.find(created, claim).isPresent()
            ? new Copying(backup)
            : claim.state());
  }

  /** A standby's deleted child takes its volume with it, until the claim is Promoting. */
  RestorePlan forgetDeleted(Predicate<ClaimName> hasChild, RestoreMode mode) {
    boolean isFollowing = mode instanceof RestoreMode.Following;
    return map(claim ->
        hasChild.test(claim.name())
            ? claim.state()
            : switch (claim.state()) {
              case FirstCopy _, Updating _, Current _ ->
                  isFollowing ? new Queued() : new FirstCopy(claim.wanted().orElseThrow());
              case Skipped(_, boolean isGuarded) -> new Skipped(Optional.empty(), isGuarded);
              case Reserving _, Copying _, Queued _, Promoting _, Promoted _, Bound _, NoBackup _ ->
                  claim.state();
            });
  }

  /**
   * @param hasPoint whether a block claim's standby volume has the backup of this time
   */
  RestorePlan recordApplied(BiPredicate<ClaimName, Instant> hasPoint) {
    List<ClaimGroup> applied =
        completeGroups().stream()
            .filter(group ->
                group.members().stream()
                    .allMatch(one ->
                        !one.state().isBehind()
                            || one.isShared()
                            || hasPoint.test(one.name(), group.backup().time())))
            .toList();
    return map(claim ->
        claim.state().isBehind() && ClaimGroup.find(applied, claim).isPresent()
            ? new Current(claim.wanted().orElseThrow())
            : claim.state());
  }

  /**
   * Skips the claims that an applied group has left out, also if that group shares no member with
   * theirs. A backup is replaced only once the standby has the data of a newer group.
   */
  RestorePlan skipReplaced() {
    List<ClaimGroup> applied = ClaimGroup.of(claims, PlannedClaim::applied);
    Predicate<FoundBackup> isReplaced =
        backup -> applied.stream().anyMatch(group -> group.replaces(backup));
    return map(claim -> {
      Optional<Applied> data =
          claim
              .state()
              .applied()
              .map(one ->
                  new Applied(one.backup(), one.isReplaced() || isReplaced.test(one.backup())));
      if (claim.state() instanceof Skipped || claim.wanted().filter(isReplaced).isPresent()) {
        return new Skipped(data, false);
      }
      return claim.wanted().map(one -> PlannedClaim.following(one, data)).orElse(claim.state());
    });
  }

  /** The newest applied group of each series, unless its members are left out for other groups. */
  private List<ClaimGroup> newestApplied() {
    List<ClaimGroup> applied = ClaimGroup.of(claims, PlannedClaim::applied);
    return applied.stream()
        .filter(group -> applied.stream().noneMatch(other -> other.replaces(group.backup())))
        .filter(group -> !group.any(state -> state instanceof LeftOut left && left.isGuarded()))
        .filter(group ->
            group.isComplete()
                || group.any(state -> !(state instanceof Skipped))
                || claimsBeside(group)
                    .noneMatch(one -> one.wanted().isPresent() && one.applied().isPresent()))
        .toList();
  }

  private Stream<PlannedClaim> claimsBeside(ClaimGroup group) {
    return claims.stream().filter(claim -> claim.name().namespace().equals(group.namespace()));
  }

  private static boolean isRemnant(ClaimGroup group) {
    return !group.isComplete()
        || group.any(state -> state.applied().filter(Applied::isReplaced).isPresent());
  }

  /**
   * The claims whose data a remnant in their namespace may lack. The remnant is promoted only when
   * the user has given up each of them (rule R9).
   */
  List<PlannedClaim> awaited() {
    return newestApplied().stream()
        .filter(RestorePlan::isRemnant)
        .flatMap(this::claimsBeside)
        .filter(claim -> claim.state().lacksData())
        .distinct()
        .toList();
  }

  private boolean isIncomplete(ClaimGroup group) {
    return isRemnant(group) && claimsBeside(group).anyMatch(claim -> claim.state().lacksData());
  }

  /** The groups that a promotion would bind without copying a block claim. */
  List<ClaimGroup> promotable() {
    return newestApplied().stream().filter(group -> !isIncomplete(group)).toList();
  }

  /**
   * Returns to the promotable groups (rule R9). A series without one finishes the first copy of its
   * newest group. All other claims are left out. Repeating this changes no choice that is made.
   *
   * @param volumeOf the volume of a claim's child
   */
  RestorePlan selectForPromotion(Function<ClaimName, Optional<String>> volumeOf) {
    List<ClaimGroup> ready = promotable();
    List<ClaimGroup> incomplete = newestApplied().stream().filter(this::isIncomplete).toList();
    List<ClaimGroup> copying =
        completeGroups().stream()
            .filter(group -> ready.stream().noneMatch(one -> one.isInSeriesOf(group.backup())))
            .filter(group ->
                group.members().stream().allMatch(one -> ClaimGroup.find(ready, one).isEmpty()))
            .toList();
    return map(claim -> {
      PlannedState state = claim.state();
      Optional<String> volume =
          state.volume().or(() -> volumeOf.apply(claim.name()).filter(_ -> !claim.isShared()));
      Optional<ClaimGroup> chosen = ClaimGroup.find(ready, claim);
      if (state instanceof Promoted || state instanceof Bound) {
        return state;
      }
      if (chosen.isPresent()) {
        int size = chosen.get().members().size();
        return new Promoting(claim.applied().orElseThrow().withGroupSize(size), volume);
      }
      if (ClaimGroup.find(incomplete, claim).isPresent()) {
        return state instanceof Current(FoundBackup backup) ? new Promoting(backup, volume) : state;
      }
      return ClaimGroup.find(copying, claim)
          .map(own ->
              copying.stream().anyMatch(other -> other.replaces(own.backup()))
                  ? new Skipped(Optional.empty(), false)
                  : state)
          .orElse(state instanceof LeftOut ? state : new NoBackup(false));
    });
  }

  RestorePlan recordPromoted(ClaimGroup group) {
    return map(claim ->
        claim.state() instanceof Promoting(FoundBackup backup, Optional<String> volume)
                && group.has(claim.name())
            ? new Promoted(backup, volume)
            : claim.state());
  }

  /** Skips the claims that the user has given up. Their groups are complete without them. */
  RestorePlan giveUp(Predicate<ClaimName> isGivenUp) {
    List<PlannedClaim> given =
        claims(state -> !(state instanceof Bound || state instanceof Skipped)).stream()
            .filter(claim -> isGivenUp.test(claim.name()))
            .toList();
    return map(claim ->
        given.contains(claim)
            ? new Skipped(
                Optional.empty(), claim.state() instanceof LeftOut left && left.isGuarded())
            : claim.state().map(backup -> without(given, backup)));
  }

  private static FoundBackup without(List<PlannedClaim> given, FoundBackup backup) {
    long members =
        given.stream()
            .filter(claim ->
                Stream.concat(claim.wanted().stream(), claim.applied().stream())
                    .anyMatch(one -> one.group().equals(backup.group())))
            .count();
    return backup.withGroupSize(backup.groupSize() - (int) members);
  }

  /** The namespaces that can still return to an older group, if the user gives up a claim. */
  private Set<String> undecidedNamespaces() {
    Set<String> namespaces =
        namespacesOf(claims(state -> state instanceof Promoting || state.isBehind()));
    namespaces.removeAll(
        namespacesOf(claims(state -> state instanceof Promoted || state instanceof Bound)));
    namespaces.addAll(namespacesOf(awaited()));
    return namespaces;
  }

  private static Set<String> namespacesOf(List<PlannedClaim> claims) {
    return claims.stream()
        .map(claim -> claim.name().namespace())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Follows what the user does with the claims that are left out for good.
   *
   * @param isGuard whether a Pending claim of a restore has the claim's name
   */
  RestorePlan watchLeftOut(
      Predicate<ClaimName> isGuard, Function<ClaimName, Optional<RestorePorts.Claim>> claimOf) {
    Set<String> undecided = undecidedNamespaces();
    return map(claim -> {
      if (!(claim.state() instanceof LeftOut left)
          || undecided.contains(claim.name().namespace())) {
        return claim.state();
      }
      boolean hasGuard = isGuard.test(claim.name());
      boolean isGuarded = left.isGuarded() || hasGuard;
      boolean isSettled =
          (isGuarded && !hasGuard)
              || claimOf.apply(claim.name()).filter(RestorePorts.Claim::isBound).isPresent();
      return left instanceof Skipped || isSettled
          ? new Skipped(left.applied(), isGuarded)
          : new NoBackup(isGuarded);
    });
  }
}
