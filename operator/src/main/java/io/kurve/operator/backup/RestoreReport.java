package io.kurve.operator.backup;

import io.kurve.core.unit.Count;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.KurveRestore.Promote;
import io.kurve.operator.api.Reason;
import io.kurve.operator.backup.PlannedState.Bound;
import io.kurve.operator.backup.PlannedState.LeftOut;
import io.kurve.operator.backup.PlannedState.NoBackup;
import io.kurve.operator.backup.PlannedState.Promoting;
import io.kurve.operator.backup.PlannedState.Skipped;
import io.kurve.operator.backup.RestorePorts.Child;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.NameLists;
import io.kurve.operator.kubernetes.Quantities;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Words the status of a restore of namespaces. Whenever the restore cannot go on by itself, the
 * message names one step for the user.
 */
record RestoreReport(
    KurveRestore restore,
    RestorePorts.Resources resources,
    RestoreMode mode,
    RestorePlan plan,
    Optional<String> warning) {
  static final String CLAIMS_CREATED = "ClaimsCreated";

  /** A message has 1,000 characters, and its step comes last. */
  private static final int MAX_QUOTED_CHARACTERS = 300;

  /** A search's error may list clusters, and is followed only by one step. */
  private static final int MAX_SEARCH_ERROR_CHARACTERS = 800;

  record Findings(Phase phase, Map<String, Finding> conditions) {}

  /**
   * @param obstacle what the pass has met outside the claims
   */
  Findings of(Optional<Outcome> obstacle) {
    Outcome outcome = obstacle.orElseGet(this::summary);
    return switch (mode) {
      case RestoreMode.Following(Optional<Promote> request) ->
          findings(
              request.flatMap(this::stepTo).map(outcome::and).orElse(outcome),
              obstacleToPromotion());
      case RestoreMode.Searching _, RestoreMode.Restoring _, RestoreMode.Promoting _ ->
          findings(
              outcome,
              Optional.of(outcome.finding().message())
                  .filter(_ -> obstacle.isPresent() || outcome.phase() == Phase.Waiting));
    };
  }

  /** For a pass that could not run. */
  Findings blocked(Outcome obstacle) {
    return findings(obstacle, Optional.of(obstacle.finding().message()));
  }

  private Findings findings(Outcome outcome, Optional<String> obstacleToPromotion) {
    if (mode instanceof RestoreMode.Searching && outcome.phase() == Phase.Failed) {
      return afterFailedSearch(outcome.finding().message());
    }
    Map<String, Finding> conditions = new TreeMap<>();
    conditions.put(Condition.READY, outcome.finding());
    conditions.put(CLAIMS_CREATED, claimsCreated());
    if (mode.isStandby()) {
      conditions.put(
          KurveRestore.PROMOTABLE,
          obstacleToPromotion
              .map(text ->
                  Finding.not(
                      outcome.phase() == Phase.Waiting ? Reason.RestoreWaits : Reason.Restoring,
                      text))
              .orElse(Finding.good("nothing holds up a promotion")));
    }
    return new Findings(outcome.phase(), conditions);
  }

  /** There may be backups that the search has not seen, so the claims stay held (rule R4). */
  private static Findings afterFailedSearch(String error) {
    String step =
        "new claims of its namespaces stay Pending until you delete this restore, so keep it until corrected restores have listed their claims";
    Map<String, Finding> conditions = new TreeMap<>();
    conditions.put(
        Condition.READY,
        Outcome.failed(quote(error, MAX_SEARCH_ERROR_CHARACTERS)).and(step).finding());
    conditions.put(CLAIMS_CREATED, Finding.not(Reason.RestoreWaits, step));
    return new Findings(Phase.Failed, conditions);
  }

  private UserSteps steps() {
    return new UserSteps(restore);
  }

  private boolean isFollowing() {
    return mode instanceof RestoreMode.Following;
  }

  private static Optional<String> first(
      List<PlannedClaim> claims, Function<PlannedClaim, Optional<String>> describe) {
    return claims.stream().flatMap(claim -> describe.apply(claim).stream()).findFirst();
  }

  private static String quote(String text) {
    return quote(text, MAX_QUOTED_CHARACTERS);
  }

  private static String quote(String text, int maxCharacters) {
    return text.length() <= maxCharacters ? text : text.substring(0, maxCharacters) + "...";
  }

  private List<PlannedClaim> skipped() {
    return plan.claims(state -> state instanceof Skipped);
  }

  private String skippedNames() {
    return quote(NameLists.of(skipped().stream().map(claim -> claim.name().toString()).toList()));
  }

  private Outcome summary() {
    List<PlannedClaim> claims = plan.claims(state -> !(state instanceof Skipped));
    long done =
        claims.stream()
            .map(PlannedClaim::state)
            .filter(state -> isFollowing() ? state.applied().isPresent() : state instanceof Bound)
            .count();
    String state = isFollowing() ? "ready for a promotion" : "restored and bound";
    String text =
        Count.outOf(done, claims.size(), "claim", "is " + state, "are " + state)
            + (skipped().isEmpty()
                ? ""
                : ", and %d skipped (%s)".formatted(skipped().size(), skippedNames()));
    Outcome outcome =
        problem(claims)
            .map(problem -> Outcome.waiting(text).and(problem))
            .orElseGet(() -> progress(text, done, claims.size()));
    return warning.map(outcome::and).orElse(outcome);
  }

  private Outcome progress(String text, long done, int total) {
    if (isFollowing()) {
      return done > 0 ? Outcome.standby(text) : Outcome.restoring(text);
    }
    if (done < total) {
      Outcome restoring = Outcome.restoring(text);
      return unfinished(plan.claims(PlannedState::isBehind))
          .map(claim ->
              restoring.and(
                  "claim %s is still being copied — wait, or %s"
                      .formatted(claim.name(), goOnWithout(claim))))
          .orElse(restoring);
    }
    Outcome completed = new Outcome(Phase.Completed, Finding.good(text));
    return first(
            skipped(),
            claim ->
                startEmpty(claim)
                    .map(step -> "claim %s gets no volume — %s".formatted(claim.name(), step)))
        .map(completed::and)
        .orElse(completed);
  }

  /** The first of these claims whose child has not applied its backup. */
  private Optional<PlannedClaim> unfinished(List<PlannedClaim> claims) {
    return claims.stream()
        .filter(
            claim -> claim.wanted().isEmpty() || resources.phaseOf(claim.name()) != Phase.Standby)
        .min(Comparator.comparing(claim -> !claim.state().lacksData()));
  }

  private String goOnWithout(PlannedClaim claim) {
    return "go on without claim %s and its data: %s"
        .formatted(claim.name(), steps().skip(claim.name()));
  }

  private Optional<String> problem(List<PlannedClaim> claims) {
    if (isFollowing()) {
      return first(claims, this::childProblem)
          .or(() -> first(claims, this::noBackup))
          .or(() -> first(claims, this::foreignClaim))
          .or(() -> first(claims, this::missingBackup));
    }
    List<PlannedClaim> promoting = plan.claims(state -> state instanceof Promoting);
    return first(promoting, this::foreignClaim)
        .or(() -> first(promoting, this::missingBackup))
        .or(() -> first(claims, this::childProblem))
        .or(() -> first(claims, this::noBackup));
  }

  private Optional<String> childProblem(PlannedClaim claim) {
    Child child = resources.child(claim.name()).orElse(null);
    if (child == null
        || claim.wanted().isEmpty()
        || claim.state() instanceof Bound
        || (child.phase() != Phase.Failed && child.phase() != Phase.Waiting)) {
      return Optional.empty();
    }
    boolean hasFailed = child.phase() == Phase.Failed;
    String text =
        "restore %s%s: %s"
            .formatted(
                child.name(),
                hasFailed ? " has failed, and is repeated if you delete it" : "",
                quote(child.message()));
    boolean mayBeLost =
        hasFailed || (mode instanceof RestoreMode.Promoting && foreignClaim(claim).isEmpty());
    return Optional.of(
        mayBeLost ? text + "; if that cannot be fixed, " + goOnWithout(claim) : text);
  }

  private Optional<String> noBackup(PlannedClaim claim) {
    if (!(claim.state() instanceof NoBackup)) {
      return Optional.empty();
    }
    if (isFollowing()) {
      return Optional.of(
          "claim %s has no complete backup or group yet — if this lasts, check the source's schedule"
              .formatted(claim.name()));
    }
    if (plan.awaited().contains(claim)) {
      return Optional.of(incompleteGroup(claim) + " — " + goOnWithout(claim));
    }
    return Optional.of(
        "claim %s has no complete backup%s — %s, and restore that claim alone; or, %s"
            .formatted(
                claim.name(),
                mode.isStandby() ? " on this standby" : " or group",
                resources
                    .child(claim.name())
                    .map(child -> "delete restore " + child.name())
                    .orElse("see `kurve backup list`"),
                startEmpty(claim).orElseGet(() -> goOnWithout(claim))));
  }

  /** The step that gives a claim that is left out an empty volume. Empty if it needs none. */
  private Optional<String> startEmpty(PlannedClaim claim) {
    ClaimName name = claim.name();
    boolean isHeld = HeldClaims.isHeld(claim, steps());
    Optional<String> command =
        isHeld
            ? Optional.of(steps().skip(name))
                .filter(_ -> resources.claim(name).filter(RestorePorts.Claim::isBound).isEmpty())
            : Optional.of(UserSteps.deleteClaim(steps().target(name)))
                .filter(_ -> resources.isReserved(name));
    return command.map("to let its application start empty, run "::concat);
  }

  private Optional<String> foreignClaim(PlannedClaim claim) {
    ClaimName name = claim.name();
    return resources.child(name).isPresent()
            && resources.claim(name).isPresent()
            && !resources.hasCreated(name)
        ? Optional.of(
            "claim %s exists, and is never overwritten, so its group cannot be promoted — stop its application, and delete the claim"
                .formatted(steps().target(name)))
        : Optional.empty();
  }

  private Optional<String> missingBackup(PlannedClaim claim) {
    return claim
        .applied()
        .filter(FoundBackup::isMissing)
        .map(backup ->
            "backup %s of shared claim %s is deleted or damaged, so its group cannot be promoted — %s"
                .formatted(
                    backup.name(),
                    claim.name(),
                    isFollowing() ? "let the standby apply a newer group" : goOnWithout(claim)));
  }

  private static String incompleteGroup(PlannedClaim awaited) {
    return "the standby has no data of claim %s, so its namespace's group is incomplete"
        .formatted(awaited.name());
  }

  /** Why {@code promote: Now} would not bind every applied group at once. */
  private Optional<String> obstacleToPromotion() {
    List<PlannedClaim> ready =
        plan.promotable().stream().flatMap(group -> group.members().stream()).toList();
    return first(plan.claims(state -> state.wanted().isPresent()), this::foreignClaim)
        .or(() -> first(ready, this::missingBackup))
        .or(() ->
            plan.awaited().stream()
                .findFirst()
                .map(claim -> incompleteGroup(claim) + " — wait for that claim's copy"))
        .or(() ->
            first(
                ready.stream().filter(one -> one.wanted().isPresent()).toList(), this::notCreated))
        .or(() ->
            Optional.of("no group is applied yet — wait for the first copy")
                .filter(_ -> ready.isEmpty()));
  }

  /** The step for a promotion that has been asked for, and has not begun. */
  private Optional<String> stepTo(Promote request) {
    return switch (request) {
      case Newest ->
          Optional.of("to use only the data that the standby has, run " + steps().promoteNow());
      case Now ->
          unfinished(plan.awaited())
              .or(() -> unfinished(plan.claims(PlannedState::lacksData)))
              .or(() -> plan.claims(PlannedState::lacksData).stream().findFirst())
              .map(claim -> "no group is complete on the standby — wait, or " + goOnWithout(claim));
    };
  }

  /** Why the group of a shared claim waits for the object store. */
  static Outcome unchecked(KurveRestore restore, PlannedClaim shared, Outcome search) {
    String text =
        "the group of shared claim %s is promoted when that claim's backup is found: %s; or go on without the claim and its data: %s"
            .formatted(
                shared.name(),
                quote(search.finding().message()),
                new UserSteps(restore).skip(shared.name()));
    return search.phase() == Phase.Waiting ? Outcome.waiting(text) : Outcome.restoring(text);
  }

  static Outcome lostData(KurveRestore restore, ClaimName claim) {
    return Outcome.waiting(
        "the standby has lost its data of claim %s, whose volume or snapshot was destroyed — go on without that claim: %s"
            .formatted(claim, new UserSteps(restore).skip(claim)));
  }

  String nothingFound() {
    KurveRestore.Source source = restore.getSpec().source();
    return "object store %s has no backup of a claim in %s%s check spec.source and the store's prefix"
        .formatted(
            restore.getSpec().objectStore(),
            source.namespaces(),
            source.asOf() == null
                ? " —"
                : " as of " + source.asOf() + " — try a later source.asOf, or");
  }

  String describe(ListingIntake.Refusal refusal) {
    return switch (refusal) {
      case ListingIntake.Refusal.OtherVolume(ClaimName claim) ->
          "the newest backup of claim %s is of another volume or cluster, so the standby keeps its data — to follow the new volume, delete that claim's KurveRestore%s"
              .formatted(claim, childDeletion(claim));
      case ListingIntake.Refusal.FutureBackup(ClaimName claim, FoundBackup known) ->
          "backup %s of claim %s is dated %s, which is in the future, and a standby never goes back — check the clocks; if that date is wrong, delete that claim's KurveRestore%s"
              .formatted(known.name(), claim, known.taken(), childDeletion(claim));
      case ListingIntake.Refusal.OlderBackup(ClaimName claim, FoundBackup known) ->
          "backup %s of claim %s is no longer complete, and a standby never goes back — run the source's schedule"
              .formatted(known.name(), claim);
    };
  }

  private String childDeletion(ClaimName claim) {
    return resources.child(claim).map(child -> ": " + steps().deleteChild(child)).orElse("");
  }

  private Optional<String> notCreated(PlannedClaim claim) {
    return claim.state() instanceof Bound || resources.hasCreated(claim.name())
        ? Optional.empty()
        : Optional.of("the restore has not created claim " + claim.name());
  }

  private Finding claimsCreated() {
    if (plan.claims().isEmpty()) {
      return Finding.not(Reason.Restoring, "the claims are not known yet");
    }
    return first(plan.claims(state -> !(state instanceof Skipped)), this::notCreated)
        .or(() -> first(skipped(), this::skippedAndAbsent))
        .map(text -> Finding.not(Reason.Restoring, text))
        .orElseGet(() ->
            Finding.good(
                (skipped().isEmpty()
                        ? "all claims exist, so the applications can be deployed"
                        : "the applications can be deployed, but the restore skips "
                            + skippedNames())
                    + growthRemark()));
  }

  private Optional<String> skippedAndAbsent(PlannedClaim claim) {
    if (resources.isReserved(claim.name())) {
      return Optional.empty();
    }
    String text =
        "claim %s has backups, but is skipped, because the newest complete group lacks it"
            .formatted(claim.name());
    return isFollowing()
        ? Optional.of(text)
        : startEmpty(claim)
            .map(step -> text + " — restore it alone, or use an earlier source.asOf; or, " + step);
  }

  /**
   * A backup does not know whether its claim has grown since, so the remark names every request.
   * The claims that are known to have grown come first.
   */
  private String growthRemark() {
    record Pending(ClaimName name, String request, Optional<String> grown) {}
    List<String> pending =
        plan.claims(state -> !(state instanceof Bound || state instanceof LeftOut)).stream()
            .flatMap(claim ->
                resources.claim(claim.name()).stream()
                    .filter(found -> !found.isBound())
                    .map(found ->
                        new Pending(
                            steps().target(claim.name()),
                            found.request(),
                            claim
                                .wanted()
                                .flatMap(backup -> ClaimManifest.of(backup).requestedSize())
                                .filter(size ->
                                    Quantities.bytes(size) > Quantities.bytes(found.request())))))
            .sorted(Comparator.comparing(one -> one.grown().isEmpty()))
            .map(one ->
                "%s (%s%s)"
                    .formatted(
                        one.name(),
                        one.request(),
                        one.grown()
                            .map(size -> ", but its original has grown to " + size)
                            .orElse("")))
            .toList();
    return pending.isEmpty()
        ? ""
        : "; a Pending claim cannot grow, so if a manifest requests more than its claim, apply it once that claim is bound: "
            + NameLists.of(pending);
  }
}
