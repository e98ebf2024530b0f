package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.NamespacePatterns;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.api.Reason;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One pass over a restore of namespaces (ADR 213). Its children act only on the stored status, so
 * the operator can die at any step without mixing two groups (rule R1).
 */
final class NamespaceRestore {
  private static final String CLAIMS_CREATED = "ClaimsCreated";
  private static final int MAX_NAMED_CLAIMS = 10;

  private final KurveRestore restore;
  private final RestorePorts.Resources children;
  private final KubernetesSerialization json;
  private final boolean isStandby;
  private final Instant now;
  private final RestorePlan plan = new RestorePlan();
  private final Map<PlannedClaim, List<Instant>> points = new LinkedHashMap<>();
  private Optional<String> warning;
  private Optional<String> promotionStarted;

  NamespaceRestore(
      KurveRestore restore,
      RestorePorts.Resources children,
      KubernetesSerialization json,
      Instant now) {
    this.restore = restore;
    this.children = children;
    this.json = json;
    this.isStandby = restore.getSpec().standby() != null;
    this.now = now.truncatedTo(ChronoUnit.SECONDS);
    Optional<KurveRestore.Status> status = Optional.ofNullable(restore.getStatus());
    this.warning = status.map(KurveRestore.Status::warning);
    this.promotionStarted = status.map(KurveRestore.Status::promotionStarted);
    entriesOf(restore).forEach(entry -> plan.add(new PlannedClaim(entry, json)));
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

  void advance(RestorePorts.Searches searches, RestorePorts.Volumes volumes) {
    show(Outcome.of(() -> step(searches, volumes)));
    // Only after the status has stored which group is applied.
    points.forEach((claim, own) ->
        own.stream()
            .filter(point -> !claim.needsPoint(point, own.getLast()))
            .forEach(point -> volumes.deletePoint(claim.id(), point)));
  }

  private void recordApplied(RestorePorts.Volumes volumes) {
    plan.claims.values().forEach(claim -> points.put(claim, volumes.points(claim.id())));
    // The Job must have succeeded too, because a fenced run deletes its point again.
    plan.recordApplied((claim, taken) ->
        children
                .child(claim.id())
                .filter(child -> child.phase() == Phase.Standby)
                .flatMap(RestorePorts.Child::taken)
                .equals(Optional.of(taken))
            && volumes.points(claim.id()).contains(taken));
  }

  private boolean hasCreated(PlannedClaim claim) {
    return claim.phase == Phase.Completed
        || children
            .child(claim.id())
            .flatMap(child ->
                children.claim(claim.id()).filter(found -> found.volume().equals(child.volume())))
            .isPresent();
  }

  /** Describes the first of these claims whose name another claim has taken. */
  private Optional<String> foreignClaim(List<PlannedClaim> claims) {
    return claims.stream()
        .filter(claim ->
            children.child(claim.id()).isPresent()
                && children.claim(claim.id()).isPresent()
                && !hasCreated(claim))
        .findFirst()
        .map(claim ->
            "claim %s/%s exists, and is never overwritten, so its group cannot be promoted — stop its application, and delete the claim"
                .formatted(
                    Optional.ofNullable(restore.getSpec().target())
                        .map(KurveRestore.Target::namespace)
                        .orElse(claim.namespace),
                    claim.name));
  }

  /** Takes the promotion of one group a step further, and returns its problem. */
  private Optional<String> promote(List<PlannedClaim> group, RestorePorts.Volumes volumes) {
    List<PlannedClaim> waiting = group.stream().filter(claim -> !claim.bindable).toList();
    if (group.stream().anyMatch(PlannedClaim::isBehind)) {
      return Optional.empty();
    }
    // Otherwise a pod could start on this group's data and another claim's together (rule R9).
    if (!waiting.stream().allMatch(this::hasCreated)) {
      return foreignClaim(waiting);
    }
    waiting.forEach(claim -> claim.bindable = claim.wanted.orElseThrow().kind().isShared());
    List<PlannedClaim> blocks = waiting.stream().filter(claim -> !claim.bindable).toList();
    if (blocks.isEmpty()) {
      return Optional.empty();
    }
    FoundBackup first = blocks.getFirst().wanted.orElseThrow();
    switch (volumes.promotion(first.group())) {
      case RestorePorts.Promotion.NotStarted _ ->
          volumes.startPromotion(
              first.group(), first.taken(), blocks.stream().map(PlannedClaim::id).toList());
      case RestorePorts.Promotion.Running _ -> {}
      case RestorePorts.Promotion.Succeeded _ -> blocks.forEach(claim -> claim.bindable = true);
      case RestorePorts.Promotion.Failed(String cause) -> {
        return Optional.of(cause);
      }
    }
    return Optional.empty();
  }

  private Outcome step(RestorePorts.Searches searches, RestorePorts.Volumes volumes) {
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
      obstacle = search(searches);
    } else if (isStandby && promotionStarted.isEmpty()) {
      obstacle = follow(searches, volumes);
    }
    for (PlannedClaim claim : plan.claims.values()) {
      if (claim.wanted.isPresent()
          && claim.phase != Phase.Completed
          && children.child(claim.id()).isEmpty()) {
        children.createChild(claim.id(), claim.volume);
      } else if (claim.wanted.isEmpty()
          && claim.phase == Phase.Failed
          && children.claim(claim.id()).filter(RestorePorts.Claim::isBound).isPresent()) {
        claim.phase = Phase.Skipped;
      }
    }
    readPhases();
    if (promotionStarted.isPresent()) {
      obstacle = promote(volumes);
    } else if (!isStandby) {
      // A member that exists already has the data of another instant (rule R1).
      plan.completeGroups(claim -> claim.wanted).stream()
          .filter(group -> group.stream().allMatch(claim -> claim.bindable || hasCreated(claim)))
          .forEach(group -> group.forEach(claim -> claim.bindable = true));
    }
    return obstacle.orElseGet(this::summary);
  }

  private void readPhases() {
    plan.claims.values().stream()
        .filter(claim -> claim.wanted.isPresent())
        .forEach(
            claim -> children.child(claim.id()).ifPresent(child -> claim.phase = child.phase()));
  }

  /** Returns what keeps the plan from following the object store. */
  private Optional<Outcome> search(RestorePorts.Searches searches) {
    return switch (searches.poll()) {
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

  private Optional<Outcome> follow(RestorePorts.Searches searches, RestorePorts.Volumes volumes) {
    // A deleted child takes its volume with it, and the claim starts afresh.
    if (plan.claims
        .values()
        .removeIf(claim ->
            claim.wanted.or(() -> claim.applied).isPresent()
                && children.child(claim.id()).isEmpty())) {
      // Before the new child exists, which a stored entry would credit with the old one's data.
      show(Outcome.restoring("a claim's restore was deleted, so the claim starts afresh"));
    }
    recordApplied(volumes);
    plan.skipReplaced();
    KurveRestore.Promote request = restore.getSpec().promote();
    // Until a group is applied, the standby must be able to move on to a newer one.
    boolean hasData = !plan.promotable().isEmpty();
    boolean promotesNow = request == KurveRestore.Promote.Now && hasData;
    Optional<Outcome> obstacle =
        promotesNow ? Optional.empty() : search(searches).map(Outcome::withoutFailure);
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

  private Optional<Outcome> promote(RestorePorts.Volumes volumes) {
    if (plan.claims.values().stream().anyMatch(PlannedClaim::isBehind)) {
      recordApplied(volumes);
    }
    List<PlannedClaim> starting =
        plan.claims.values().stream()
            .filter(claim ->
                claim.volume.isEmpty()
                    && !claim.isBehind()
                    && claim.wanted.filter(backup -> !backup.kind().isShared()).isPresent())
            .toList();
    starting.forEach(
        claim -> claim.volume = children.child(claim.id()).map(RestorePorts.Child::volume));
    if (!starting.isEmpty()) {
      // Before any Job, because a promotion cannot be taken back.
      show(Outcome.restoring("promoting the standby"));
    }
    List<String> problems = new ArrayList<>();
    plan.completeGroups(claim -> claim.wanted)
        .forEach(group -> promote(group, volumes).ifPresent(problems::add));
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
            .or(() -> follows ? foreignClaim(claims) : Optional.empty());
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
        .child(claim.id())
        .filter(_ -> claim.wanted.isPresent())
        .map(child ->
            "restore %s%s: %s"
                .formatted(
                    child.name(),
                    claim.phase == Phase.Failed
                        ? " has failed, and is repeated if you delete it"
                        : "",
                    child.message()))
        .orElse(
            "claim %s has no complete backup%s — %s, and restore that claim alone"
                .formatted(
                    claim.title(),
                    promotionStarted.isPresent() ? " on this standby" : " or group",
                    children
                        .child(claim.id())
                        .map(child -> "delete restore " + child.name())
                        .orElse("see `kurve backup list`")));
  }

  private Finding claimsCreated() {
    if (plan.claims.isEmpty()) {
      return Finding.not(Reason.Restoring, "the claims are not known yet");
    }
    return included().stream()
        .filter(claim -> !hasCreated(claim))
        .findFirst()
        .map(missing ->
            Finding.not(Reason.Restoring, "the restore has not created claim " + missing.title()))
        .orElseGet(() ->
            Finding.good("all claims exist, so the applications can be deployed" + growthRemark()));
  }

  /** A claim may have grown after its last backup, which only its manifest knows. */
  private String growthRemark() {
    List<String> pending =
        included().stream()
            .flatMap(claim ->
                children.claim(claim.id()).filter(found -> !found.isBound()).stream()
                    .map(found -> "%s (%s)".formatted(claim.title(), found.request())))
            .limit(MAX_NAMED_CLAIMS)
            .toList();
    return pending.isEmpty()
        ? ""
        : "; a Pending claim cannot grow, so if a manifest requests more than its claim, apply it once that claim is bound: "
            + String.join(", ", pending);
  }

  void show(Outcome outcome) {
    List<KurveRestore.ClaimEntry> entries =
        plan.claims.values().stream().map(claim -> claim.entry(json, isStandby)).toList();
    Optional<String> oldest =
        entries.stream()
            .filter(entry -> entry.phase() != Phase.Skipped)
            .flatMap(entry -> Stream.ofNullable(entry.taken()))
            .min(Comparator.comparing(Instant::parse));
    children.store(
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
