package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.KurveRestore.Promote;
import io.kurve.operator.backup.ClaimSearch.Listing;
import io.kurve.operator.backup.ClaimSearch.NoListing;
import io.kurve.operator.backup.PlannedState.Bound;
import io.kurve.operator.backup.PlannedState.Promoting;
import io.kurve.operator.backup.RestorePorts.Child;
import io.kurve.operator.backup.RestorePorts.Promotion;
import io.kurve.operator.backup.RestorePorts.Searches;
import io.kurve.operator.backup.RestorePorts.Volumes;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One pass over a restore of namespaces. The pass derives the {@link RestoreMode} and the {@link
 * RestorePlan} from the stored status, decides their next values, stores them, and only then acts.
 * The children also act only on the stored status, so the operator can die at any step without
 * mixing two groups (rule R1, ADR 213).
 */
record NamespaceRestore(
    KurveRestore restore,
    RestorePorts.Resources resources,
    KubernetesSerialization json,
    Instant now) {

  NamespaceRestore {
    now = now.truncatedTo(ChronoUnit.SECONDS);
  }

  /**
   * @param obstacle is shown instead of the claims' summary
   * @param due the groups whose block volumes are to be promoted now
   */
  private record Decision(
      RestoreMode mode,
      RestorePlan plan,
      Optional<String> warning,
      Optional<Outcome> obstacle,
      List<ClaimGroup> due) {
    Decision with(RestoreMode nextMode, RestorePlan nextPlan) {
      return new Decision(nextMode, nextPlan, warning, obstacle, due);
    }

    Decision warning(Optional<String> text) {
      return new Decision(mode, plan, text, obstacle, due);
    }

    Decision blockedBy(Outcome outcome) {
      return new Decision(mode, plan, warning, Optional.of(outcome), due);
    }
  }

  static RestoreTask taskOf(KurveRestore parent, ClaimName claim, KubernetesSerialization json) {
    return RestorePlan.entriesOf(parent).stream()
        .filter(entry -> claim.equals(new ClaimName(entry.namespace(), entry.name())))
        .findFirst()
        .map(entry ->
            PlannedClaim.of(entry, RestoreMode.of(parent), json)
                .task(new UserSteps(parent).target(claim)))
        .orElse(new RestoreTask.Hold("waiting for restore " + Owned.name(parent)));
  }

  static List<String> volumesBeingPromoted(KurveRestore parent) {
    return RestorePlan.entriesOf(parent).stream()
        .flatMap(entry -> Stream.ofNullable(entry.volume()))
        .toList();
  }

  void advance(Searches searches, Volumes volumes) {
    Optional<Outcome> obstacle =
        Outcome.attempt(
            () -> {
              run(searches, volumes);
              return Optional.empty();
            },
            Optional::of);
    obstacle.ifPresent(this::show);
  }

  private void run(Searches searches, Volumes volumes) {
    Decision stored = stored();
    Optional<KurveException> invalid =
        new NamespacePatterns(restore.getSpec().source().namespaces()).problem("source.namespaces");
    if (invalid.isPresent()) {
      // No action: the stored plan would credit a new child with a deleted child's data.
      Outcome failed = Outcome.failed(invalid.get().oneLine());
      show(stored.mode().isStandby() ? failed.withoutFailure() : failed);
      return;
    }
    Decision next = decide(stored, searches, volumes);
    // Only a change is stored twice, or an action that keeps failing would alternate the message.
    if (!next.plan().equals(stored.plan()) || !next.mode().equals(stored.mode())) {
      store(next);
    }
    act(next, volumes);
    store(next);
  }

  /** Reports why the pass cannot run. */
  void show(Outcome obstacle) {
    Decision stored = stored();
    store(stored, report(stored).blocked(obstacle));
  }

  /** Keeps the steps for skipped claims current after the restore has completed. */
  void refreshCompleted() {
    if (RestorePlan.entriesOf(restore).stream().anyMatch(entry -> entry.phase() == Phase.Skipped)) {
      store(stored());
    }
  }

  private Decision stored() {
    return new Decision(
        RestoreMode.of(restore),
        RestorePlan.of(restore, json),
        Optional.ofNullable(restore.getStatus()).map(KurveRestore.Status::warning),
        Optional.empty(),
        List.of());
  }

  private Decision decide(Decision stored, Searches searches, Volumes volumes) {
    return switch (stored.mode()) {
      case RestoreMode.Searching _ -> search(stored, searches);
      case RestoreMode.Restoring _ -> copy(stored, searches);
      case RestoreMode.Following(Optional<Promote> request) ->
          follow(stored, request, searches, volumes);
      case RestoreMode.Promoting _ -> promote(stored, searches, volumes);
    };
  }

  private Decision search(Decision before, Searches searches) {
    return switch (searches.poll(before.mode(), before.plan())) {
      case NoListing(Outcome outcome) -> before.blockedBy(outcome);
      case Listing listing ->
          (listing.claims().isEmpty()
                  ? before.blockedBy(Outcome.failed(report(before).nothingFound()))
                  : before.with(
                      new RestoreMode.Restoring(), RestorePlan.restoring(listing.claims(), now)))
              .warning(listing.warning());
    };
  }

  private Decision copy(Decision before, Searches searches) {
    RestorePlan plan =
        watchLeftOut(giveUp(before.plan()), before.mode()).startCopies(resources::hasCreated);
    if (plan.needsObjectStore()) {
      // Only for the leases: the backups are chosen.
      var _ = searches.poll(before.mode(), plan);
    }
    return before.with(before.mode(), plan);
  }

  private RestorePlan giveUp(RestorePlan plan) {
    return plan.recordBound(claim -> resources.phaseOf(claim) == Phase.Completed)
        .giveUp(new UserSteps(restore)::isGivenUp);
  }

  /** A standby's Pending claim guards also after its child is deleted. */
  private RestorePlan watchLeftOut(RestorePlan plan, RestoreMode mode) {
    return plan.watchLeftOut(
        claim -> resources.isReserved(claim) && (mode.isStandby() || resources.hasCreated(claim)),
        resources::claim);
  }

  private RestorePlan observe(RestorePlan plan, RestoreMode mode, Volumes volumes) {
    // The Job must have succeeded too, because a fenced run deletes its point again.
    return plan.forgetDeleted(claim -> resources.child(claim).isPresent(), mode)
        .recordApplied((claim, taken) ->
            resources.phaseOf(claim) == Phase.Standby
                && resources.child(claim).flatMap(Child::taken).equals(Optional.of(taken))
                && volumes.points(claim).contains(taken));
  }

  private Decision follow(
      Decision before, Optional<Promote> request, Searches searches, Volumes volumes) {
    RestorePlan plan = observe(before.plan(), before.mode(), volumes).skipReplaced();
    Decision observed = before.with(before.mode(), plan);
    // Without data, the standby must be able to move on to a newer group, unless the user insists.
    if (request.equals(Optional.of(Promote.Now))
        && (!plan.promotable().isEmpty()
            || plan.claims().stream()
                .map(PlannedClaim::name)
                .anyMatch(new UserSteps(restore)::isGivenUp))) {
      // No later search would withdraw the warning, or the step that it names.
      return beginPromotion(observed.warning(Optional.empty()), searches, volumes);
    }
    return switch (searches.poll(before.mode(), plan)) {
      case NoListing(Outcome outcome) when outcome.phase() != Phase.Restoring ->
          afterFailedSearch(observed, outcome.finding().message());
      case NoListing(Outcome running) ->
          request.isPresent() || plan.claims().isEmpty() ? observed.blockedBy(running) : observed;
      case Listing listing -> {
        ListingIntake intake =
            ListingIntake.of(
                plan, listing.claims(), claim -> resources.phaseOf(claim) == Phase.Waiting, now);
        RestorePlan next = intake.plan().recordMissing(listing.missing());
        Decision taken = before.with(before.mode(), next).warning(listing.warning());
        if (request.isPresent()
            && intake.wantsAll()
            && next.claims(PlannedState::isBehind).isEmpty()
            && !next.promotable().isEmpty()) {
          yield beginPromotion(taken, searches, volumes);
        }
        RestoreReport report = report(taken);
        yield (listing.claims().isEmpty()
                ? Optional.of(report.nothingFound())
                : intake.refusals().stream().findFirst().map(report::describe))
            .map(problem -> afterFailedSearch(taken, problem))
            .orElse(taken);
      }
    };
  }

  /** The warning keeps the problem visible while the next search runs. */
  private static Decision afterFailedSearch(Decision decision, String problem) {
    return decision
        .warning(Optional.of("last search: " + problem))
        .blockedBy(Outcome.waiting(problem));
  }

  private Decision beginPromotion(Decision before, Searches searches, Volumes volumes) {
    return promote(
        before.with(new RestoreMode.Promoting(now.toString()), before.plan()), searches, volumes);
  }

  private Decision promote(Decision before, Searches searches, Volumes volumes) {
    RestorePlan plan =
        watchLeftOut(
            observe(giveUp(before.plan()), before.mode(), volumes)
                .selectForPromotion(claim -> resources.child(claim).map(Child::volume)),
            before.mode());
    Optional<Outcome> unchecked = Optional.empty();
    if (plan.needsObjectStore()) {
      switch (searches.poll(before.mode(), plan)) {
        case Listing listing -> plan = plan.recordMissing(listing.missing());
        case NoListing(Outcome outcome) -> unchecked = Optional.of(outcome.withoutFailure());
      }
    }
    List<Outcome> obstacles = new ArrayList<>();
    List<ClaimGroup> due = new ArrayList<>();
    for (ClaimGroup group : plan.wantedGroups()) {
      switch (stepOf(group, unchecked, volumes)) {
        case GroupStep.Wait _ -> {}
        case GroupStep.Blocked(Outcome obstacle) -> obstacles.add(obstacle);
        case GroupStep.Start _ -> due.add(group);
        case GroupStep.Finish _ -> plan = plan.recordPromoted(group);
      }
    }
    return new Decision(before.mode(), plan, before.warning(), obstacles.stream().findFirst(), due);
  }

  /** What a pass does for the promotion of one group. */
  private sealed interface GroupStep {
    record Wait() implements GroupStep {}

    record Blocked(Outcome obstacle) implements GroupStep {}

    record Start() implements GroupStep {}

    record Finish() implements GroupStep {}
  }

  private static List<PlannedClaim> promoting(ClaimGroup group, boolean isShared) {
    return group.members().stream()
        .filter(claim -> claim.state() instanceof Promoting && claim.isShared() == isShared)
        .toList();
  }

  /**
   * A promotion cannot be taken back, so it starts only when every member can follow (rule R9).
   *
   * @param unchecked why it is unknown whether the object store has the shared claims' backups
   */
  private GroupStep stepOf(ClaimGroup group, Optional<Outcome> unchecked, Volumes volumes) {
    if (!group.isComplete()
        || group.any(PlannedState::isBehind)
        || !group.any(state -> state instanceof Promoting)) {
      return new GroupStep.Wait();
    }
    List<PlannedClaim> blocks = promoting(group, false);
    List<PlannedClaim> shared = promoting(group, true);
    return switch (blocks.isEmpty()
        ? new Promotion.NotStarted()
        : volumes.promotion(group.backup().group())) {
      case Promotion.Running _ -> new GroupStep.Wait();
      case Promotion.Succeeded _ -> new GroupStep.Finish();
      case Promotion.Failed(String cause) -> new GroupStep.Blocked(Outcome.waiting(cause));
      case Promotion.NotStarted _ -> {
        if (!shared.isEmpty() && unchecked.isPresent()) {
          yield new GroupStep.Blocked(
              RestoreReport.unchecked(restore, shared.getFirst(), unchecked.get()));
        }
        boolean isWhole =
            Stream.concat(blocks.stream(), shared.stream())
                .allMatch(claim ->
                    resources.hasCreated(claim.name())
                        && claim.applied().filter(FoundBackup::isMissing).isEmpty());
        if (!isWhole) {
          yield new GroupStep.Wait();
        }
        yield blocks.isEmpty()
            ? new GroupStep.Finish()
            : blocks.stream()
                .map(PlannedClaim::name)
                .filter(claim -> volumes.hasLost(claim, group.backup().time()))
                .findFirst()
                .<GroupStep>map(
                    claim -> new GroupStep.Blocked(RestoreReport.lostData(restore, claim)))
                .orElse(new GroupStep.Start());
      }
    };
  }

  /** Only after the status has stored the decision. */
  private void act(Decision decision, Volumes volumes) {
    for (PlannedClaim claim : decision.plan().claims()) {
      if (decision.mode() instanceof RestoreMode.Following) {
        List<Instant> points = volumes.points(claim.name());
        points.stream()
            .filter(point -> !claim.needsPoint(point, points.getLast()))
            .forEach(point -> volumes.deletePoint(claim.name(), point));
      }
      if (claim.wanted().isPresent()
          && !(claim.state() instanceof Bound)
          && resources.child(claim.name()).isEmpty()) {
        resources.createChild(claim.name(), claim.state().volume());
      }
    }
    for (ClaimGroup group : decision.due()) {
      volumes.startPromotion(
          group.backup().group(),
          group.backup().taken(),
          promoting(group, false).stream().map(PlannedClaim::name).toList());
    }
  }

  private RestoreReport report(Decision decision) {
    return new RestoreReport(
        restore, resources, decision.mode(), decision.plan(), decision.warning());
  }

  private void store(Decision decision) {
    store(decision, report(decision).of(decision.obstacle()));
  }

  private void store(Decision decision, RestoreReport.Findings findings) {
    List<KurveRestore.ClaimEntry> entries =
        decision.plan().claims().stream()
            .map(claim -> claim.entry(decision.mode(), resources.phaseOf(claim.name()), json))
            .toList();
    Optional<String> oldest =
        entries.stream()
            .filter(entry -> entry.phase() != Phase.Skipped)
            .flatMap(entry -> Stream.ofNullable(entry.taken()))
            .min(Comparator.comparing(Instant::parse));
    resources.store(
        findings.conditions(),
        conditions ->
            new KurveRestore.Status(
                findings.phase(),
                null,
                oldest.orElse(null),
                null,
                conditions,
                entries.isEmpty() ? null : entries,
                decision.warning().orElse(null),
                decision.mode() instanceof RestoreMode.Promoting(String started) ? started : null));
  }
}
