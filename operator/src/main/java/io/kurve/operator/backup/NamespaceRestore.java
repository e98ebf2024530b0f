package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.Reason;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One pass over a restore of namespaces (ADR 213). Its children act only on the stored status, so
 * the operator can die at any step without mixing two groups (rule R1).
 */
final class NamespaceRestore {
  private static final String CLAIMS_CREATED = "ClaimsCreated";

  private final OperatorContext context;
  private final KurveRestore restore;
  private final ChildRestores children;
  private final Jobs jobs;
  private final boolean isStandby;
  private final Instant now;
  private final RestorePlan plan = new RestorePlan();
  private Optional<String> warning;
  private Optional<String> promotionStarted;

  NamespaceRestore(
      OperatorContext context, KurveRestore restore, ChildRestores children, Jobs jobs) {
    this.context = context;
    this.restore = restore;
    this.children = children;
    this.jobs = jobs;
    this.isStandby = restore.getSpec().standby() != null;
    this.now = context.clock().instant().truncatedTo(ChronoUnit.SECONDS);
    Optional<KurveRestore.Status> status = Optional.ofNullable(restore.getStatus());
    this.warning = status.map(KurveRestore.Status::warning);
    this.promotionStarted = status.map(KurveRestore.Status::promotionStarted);
    entriesOf(restore)
        .forEach(entry ->
            plan.add(new PlannedClaim(entry, context.client().getKubernetesSerialization())));
  }

  private static List<KurveRestore.ClaimEntry> entriesOf(KurveRestore restore) {
    return Optional.ofNullable(restore.getStatus())
        .map(KurveRestore.Status::claims)
        .orElse(List.of());
  }

  static RestoreTask taskOf(
      KurveRestore parent, KurveRestore.Source child, KubernetesSerialization json) {
    return entriesOf(parent).stream()
        .filter(entry ->
            entry.namespace().equals(child.namespace()) && entry.name().equals(child.claim()))
        .findFirst()
        .map(entry ->
            new PlannedClaim(entry, json)
                .task(
                    parent.getSpec().standby() != null,
                    parent.getStatus().promotionStarted() != null))
        .orElse(new RestoreTask.Hold("waiting for restore " + Owned.name(parent)));
  }

  static List<String> volumesBeingPromoted(KurveRestore parent) {
    return entriesOf(parent).stream().flatMap(entry -> Stream.ofNullable(entry.volume())).toList();
  }

  void advance(ClusterAccess cluster) {
    StandbyVolumes volumes = new StandbyVolumes(cluster, children);
    Outcome outcome = Outcome.of(() -> step(cluster, volumes));
    show(outcome);
    volumes.deleteOldPoints();
    if (!Restores.isActive(restore)) {
      cluster.owned().all(Job.class).stream()
          .filter(job -> job.hasOwnerReferenceFor(restore))
          .forEach(cluster.owned()::delete);
    }
  }

  private Outcome step(ClusterAccess cluster, StandbyVolumes volumes) {
    Optional<KurveException> invalid =
        new NamespacePatterns(restore.getSpec().source().namespaces()).problem("source.namespaces");
    if (invalid.isPresent()) {
      return isStandby
          ? Outcome.waiting(invalid.get().oneLine())
          : Outcome.failed(invalid.get().oneLine());
    }
    readPhases();
    Optional<Outcome> obstacle = Optional.empty();
    if (!isStandby && plan.claims.isEmpty()) {
      obstacle = search(cluster);
    } else if (isStandby && promotionStarted.isEmpty()) {
      obstacle = follow(cluster, volumes);
    }
    for (PlannedClaim claim : plan.claims.values()) {
      if (claim.wanted.isPresent()
          && claim.phase != Phase.Completed
          && children.of(claim).isEmpty()) {
        children.create(claim);
      } else if (claim.wanted.isEmpty() && claim.phase == Phase.Failed && children.isBound(claim)) {
        claim.phase = Phase.Skipped;
      }
    }
    readPhases();
    if (promotionStarted.isPresent()) {
      obstacle = promote(volumes);
    } else if (!isStandby) {
      // A member that exists already has the data of another instant (rule R1).
      plan.completeGroups(claim -> claim.wanted).stream()
          .filter(group ->
              group.stream().allMatch(claim -> claim.bindable || children.hasCreated(claim)))
          .forEach(group -> group.forEach(claim -> claim.bindable = true));
    }
    return obstacle.orElseGet(this::summary);
  }

  private void readPhases() {
    plan.claims.values().stream()
        .filter(claim -> claim.wanted.isPresent())
        .forEach(
            claim -> children.of(claim).ifPresent(child -> claim.phase = Restores.phaseOf(child)));
  }

  /** Returns what keeps the plan from following the object store. */
  private Optional<Outcome> search(ClusterAccess cluster) {
    return switch (new ClaimSearch(context, restore, cluster, jobs).poll()) {
      case ClaimSearch.NoListing(Outcome outcome) -> Optional.of(outcome);
      case ClaimSearch.Listing(List<ClaimSearch.Found> found, List<String> warnings) -> {
        warning =
            warnings.stream()
                .findFirst()
                .map(first ->
                    first
                        + (warnings.size() > 1
                            ? "; `kurve backup claims` lists " + (warnings.size() - 1) + " more"
                            : ""));
        List<String> refusals = plan.accept(found, now);
        yield found.isEmpty()
            ? Optional.of(
                Outcome.failed(
                    "object store %s has no backup of a claim in %s — check spec.source and the store's prefix"
                        .formatted(
                            restore.getSpec().objectStore(),
                            restore.getSpec().source().namespaces())))
            : refusals.stream().findFirst().map(Outcome::waiting);
      }
    };
  }

  private Optional<Outcome> follow(ClusterAccess cluster, StandbyVolumes volumes) {
    // A deleted child takes its volume with it, and the claim starts afresh.
    if (plan.claims
        .values()
        .removeIf(claim ->
            claim.wanted.or(() -> claim.applied).isPresent() && children.of(claim).isEmpty())) {
      // Before the new child exists, which a stored entry would credit with the old one's data.
      show(Outcome.restoring("a claim's restore was deleted, so the claim starts afresh"));
    }
    volumes.readPoints(plan.claims.values());
    plan.recordApplied(volumes::hasPoint);
    plan.skipReplaced();
    KurveRestore.Promote request = restore.getSpec().promote();
    // Until a group is applied, the standby must be able to move on to a newer one.
    boolean hasData = !plan.promotable().isEmpty();
    boolean promotesNow = request == KurveRestore.Promote.Now && hasData;
    Optional<Outcome> obstacle =
        promotesNow ? Optional.empty() : search(cluster).map(Outcome::withoutFailure);
    // The obstacle stays visible while the next search runs.
    obstacle
        .filter(one -> one.phase() == Phase.Waiting)
        .ifPresent(one -> warning = Optional.of("last search: " + one.finding().message()));
    if (promotesNow || (request != null && hasData && plan.hasAppliedAllFound())) {
      plan.beginPromotion();
      promotionStarted = Optional.of(now.toString());
    }
    return obstacle.filter(
        one -> one.phase() != Phase.Restoring || request != null || plan.claims.isEmpty());
  }

  private Optional<Outcome> promote(StandbyVolumes volumes) {
    if (plan.claims.values().stream().anyMatch(PlannedClaim::isBehind)) {
      volumes.readPoints(plan.claims.values());
      plan.recordApplied(volumes::hasPoint);
    }
    List<PlannedClaim> starting =
        plan.claims.values().stream()
            .filter(claim ->
                claim.volume.isEmpty()
                    && !claim.isBehind()
                    && claim.wanted.filter(backup -> !backup.kind().isShared()).isPresent())
            .toList();
    starting.forEach(claim -> claim.volume = children.targetOf(claim).map(RestoreTarget::volume));
    if (!starting.isEmpty()) {
      // Before any Job, because a promotion cannot be taken back.
      show(Outcome.restoring("promoting the standby"));
    }
    List<String> problems = new ArrayList<>();
    plan.completeGroups(claim -> claim.wanted)
        .forEach(group -> volumes.promote(restore, group, jobs, now).ifPresent(problems::add));
    return problems.stream().findFirst().map(Outcome::waiting);
  }

  private List<PlannedClaim> included() {
    return plan.claims.values().stream().filter(claim -> claim.phase != Phase.Skipped).toList();
  }

  private Outcome summary() {
    List<PlannedClaim> claims = included();
    boolean follows = isStandby && promotionStarted.isEmpty();
    long done =
        claims.stream()
            .filter(claim -> follows ? claim.applied.isPresent() : claim.phase == Phase.Completed)
            .count();
    int skipped = plan.claims.size() - claims.size();
    String state = follows ? "ready for a promotion" : "restored and bound";
    String text =
        Count.outOf(done, claims.size(), "claim", "is " + state, "are " + state)
            + (skipped == 0 ? "" : ", and " + skipped + " skipped")
            + warning.map("; "::concat).orElse("");
    Optional<String> problem =
        claims.stream()
            .filter(claim -> claim.phase == Phase.Waiting || claim.phase == Phase.Failed)
            .findFirst()
            .map(this::problemOf)
            .or(() -> follows ? children.foreignClaim(claims) : Optional.empty());
    if (problem.isPresent()) {
      return Outcome.waiting(text + "; " + problem.get());
    }
    if (follows) {
      return done > 0 ? Outcome.standby(text) : Outcome.restoring(text);
    }
    return done == claims.size()
        ? new Outcome(Phase.Completed, Finding.good(text))
        : Outcome.restoring(text);
  }

  private String problemOf(PlannedClaim claim) {
    if (isStandby && promotionStarted.isEmpty() && claim.wanted.isEmpty()) {
      return "claim %s has no complete backup or group yet — if this lasts, check the source's schedule"
          .formatted(claim.title());
    }
    return children
        .of(claim)
        .filter(_ -> claim.wanted.isPresent())
        .map(child ->
            "restore %s%s: %s"
                .formatted(
                    Owned.name(child),
                    claim.phase == Phase.Failed
                        ? " has failed, and is repeated if you delete it"
                        : "",
                    child.getStatus().conditions().stream()
                        .map(Condition::message)
                        .collect(Collectors.joining())))
        .orElse(
            "claim %s has no complete backup%s — %s, and restore that claim alone"
                .formatted(
                    claim.title(),
                    promotionStarted.isPresent() ? " on this standby" : " or group",
                    children
                        .of(claim)
                        .map(child -> "delete restore " + Owned.name(child))
                        .orElse("see `kurve backup list`")));
  }

  private Finding claimsCreated() {
    if (plan.claims.isEmpty()) {
      return Finding.not(Reason.Restoring, "the claims are not known yet");
    }
    return included().stream()
        .filter(claim -> !children.hasCreated(claim))
        .findFirst()
        .map(missing ->
            Finding.not(Reason.Restoring, "the restore has not created claim " + missing.title()))
        .orElseGet(() ->
            Finding.good(
                "all claims exist, so the applications can be deployed"
                    + RestoredClaim.remarkOnSizes(
                        included().stream()
                            .filter(claim -> claim.phase != Phase.Completed)
                            .flatMap(claim -> children.targetOf(claim).stream())
                            .flatMap(target -> target.findClaim(context.client()).stream())
                            .toList())));
  }

  void show(Outcome outcome) {
    List<KurveRestore.ClaimEntry> entries =
        plan.claims.values().stream()
            .map(claim -> claim.entry(context.client().getKubernetesSerialization(), isStandby))
            .toList();
    Optional<String> oldest =
        entries.stream()
            .filter(entry -> entry.phase() != Phase.Skipped)
            .flatMap(entry -> Stream.ofNullable(entry.taken()))
            .min(Comparator.comparing(Instant::parse));
    Restores.write(
        context,
        restore,
        Map.of(Condition.READY, outcome.finding(), CLAIMS_CREATED, claimsCreated()),
        conditions ->
            new KurveRestore.Status(
                outcome.phase(),
                null,
                oldest.orElse(null),
                null,
                conditions,
                entries.isEmpty() ? null : entries,
                warning.orElse(null),
                promotionStarted.orElse(null)));
  }
}
