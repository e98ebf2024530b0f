package io.kurve.operator.rollout;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.PoolSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.Reconciliation;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Replaces pods whose template has changed: etcd and the MDS pod by pod, then the chunkservers node
 * by node. A step begins when the pods of the last step are ready again. The first chunkserver is
 * replaced alone, so a bad image stops at one pod of each role. Chunkservers stop only with the
 * MDS's permit, which keeps every copyset's majority (rule 35).
 *
 * <p>The disruption budget counts pods, and lets one go. A roll or a drain therefore evicts one
 * chunkserver of a node, which closes the budget to all others. The node's other chunkservers are
 * deleted here, with the permit for their failure domain.
 */
public final class Roll {

  private static final Duration PERMIT = Duration.ofMinutes(10);
  private static final String NO_EVICTION = "its PodDisruptionBudget allows no eviction now";

  private final Reconciliation reconciliation;
  private final Optional<String> stopping;
  private final Consumer<Optional<String>> record;

  /**
   * @param stopping the failure domain whose permit was asked for last
   * @param record puts another one on record
   */
  public Roll(
      Reconciliation reconciliation, Optional<String> stopping, Consumer<Optional<String>> record) {
    this.reconciliation = reconciliation;
    this.stopping = stopping;
    this.record = record;
  }

  /** Holds when all pods are as wanted. */
  public Finding step() {
    List<Pod> outdated = new ArrayList<>();
    List<String> awaited = new ArrayList<>();
    List<StatefulSet> sets = sets(reconciliation.owned());
    sets.forEach(set -> sort(reconciliation.owned(), set, outdated, awaited));
    String left = Count.of(outdated.size(), "pod needs", "pods need") + " to be replaced; ";
    Optional<String> unblocked = replaceBlocking(reconciliation, outdated);
    if (unblocked.isPresent()) {
      return Finding.not(Reason.Rolling, left + unblocked.get());
    }
    Optional<Finding> drain = finishDrain();
    if (drain.isPresent()) {
      return drain.get();
    }
    if (outdated.isEmpty()) {
      if (awaited.isEmpty()) {
        endPermit();
      }
      return (stopping.isPresent() || sets.stream().anyMatch(Roll::isChanged)) && !awaited.isEmpty()
          ? Finding.not(Reason.Rolling, awaited.getFirst())
          : Finding.good("all pods match the spec");
    }
    if (!awaited.isEmpty()) {
      return Finding.not(Reason.Rolling, left + awaited.getFirst());
    }
    // One that is not ready before any that is; those of one failure domain and node together.
    Pod next =
        Collections.min(
            outdated,
            Comparator.comparing(Pods::isReady)
                .thenComparing(Roll::domain)
                .thenComparing(Roll::host));
    List<Pod> others = replacedTogetherWith(next, outdated);
    Optional<String> refusal = refusal(next);
    if (refusal.isPresent()) {
      return Finding.not(
          Reason.RollWaits, left + Owned.name(next) + " is waiting: " + refusal.get());
    }
    for (Pod other : others) {
      // A pod that has just changed stays outdated, and a later step replaces it.
      var _ = deleteAsSeen(reconciliation, other);
    }
    return Finding.not(
        Reason.Rolling,
        left
            + (others.isEmpty()
                ? Owned.name(next) + " is being replaced now"
                : "the chunkservers on node " + host(next) + " are being replaced now"));
  }

  /**
   * The other outdated chunkservers on the node of the next pod. There are none until a chunkserver
   * has become ready with the new template. There are also none while any chunkserver is not ready,
   * because such a pod is deleted without asking the budget.
   */
  private List<Pod> replacedTogetherWith(Pod next, List<Pod> outdated) {
    List<Pod> chunkservers = reconciliation.owned().of(Pod.class, PodRole.CHUNKSERVER);
    if (domain(next).isEmpty()
        || !chunkservers.stream().allMatch(Pods::isReady)
        || !hasReplacedOneOf(chunkservers, outdated)) {
      return List.of();
    }
    return outdated.stream()
        .filter(pod -> !Owned.name(pod).equals(Owned.name(next)))
        .filter(pod -> domain(pod).equals(domain(next)) && host(pod).equals(host(next)))
        .toList();
  }

  /**
   * Whether this roll has replaced a chunkserver. A pod that matches its template is no proof on
   * its own, because a change may not affect every chunkserver. After a replacement, the roll has
   * asked for a permit, and the youngest chunkserver is not outdated.
   */
  private boolean hasReplacedOneOf(List<Pod> chunkservers, List<Pod> outdated) {
    Set<String> outdatedNames = outdated.stream().map(Owned::name).collect(Collectors.toSet());
    Predicate<Pod> isCurrent = pod -> !outdatedNames.contains(Owned.name(pod));
    // Creation times are whole seconds, so the current pod wins a tie.
    Comparator<Pod> byCreation =
        Comparator.comparing((Pod pod) -> Instant.parse(pod.getMetadata().getCreationTimestamp()))
            .thenComparing(isCurrent::test);
    return stopping.isPresent() && isCurrent.test(Collections.max(chunkservers, byCreation));
  }

  /** The node that runs the pod. A chunkserver on a claim is not pinned to one. */
  private static String host(Pod pod) {
    return Objects.requireNonNullElse(pod.getSpec().getNodeName(), "");
  }

  /**
   * The part of a step that needs no MDS. A recovery from the disks takes only this part, because
   * the recovery may be waiting for such a pod.
   */
  public static void unblock(Reconciliation reconciliation) {
    Owned owned = reconciliation.owned();
    List<Pod> outdated = new ArrayList<>();
    sets(owned).forEach(set -> sort(owned, set, outdated, new ArrayList<>()));
    var _ = replaceBlocking(reconciliation, outdated);
  }

  private static List<StatefulSet> sets(Owned owned) {
    return Stream.of(PodRole.ETCD, PodRole.MDS, PodRole.CHUNKSERVER)
        .flatMap(role -> owned.of(StatefulSet.class, role).stream())
        .toList();
  }

  /** Deletes one pod that does not run, or that keeps etcd from a majority. Says which. */
  private static Optional<String> replaceBlocking(
      Reconciliation reconciliation, List<Pod> outdated) {
    Optional<Pod> dead =
        outdated.stream()
            .filter(pod ->
                !Pods.isRunning(pod) && !reconciliation.isCordoned(pod.getSpec().getNodeName()))
            .findFirst();
    if (dead.isPresent()) {
      reconciliation.owned().delete(dead.get());
      return Optional.of(Owned.name(dead.get()) + " is not running and is being replaced now");
    }
    return blockingEtcdMembers(reconciliation)
        .filter(outdated::contains)
        .findFirst()
        .map(stale ->
            Owned.name(stale)
                + " has a former address of a Service; "
                + deleteAsSeen(reconciliation, stale).orElse("it is being replaced now"));
  }

  private static Stream<Pod> blockingEtcdMembers(Reconciliation reconciliation) {
    List<Pod> members = reconciliation.owned().of(Pod.class, PodRole.ETCD);
    Instant now = reconciliation.context().clock().instant();
    return reconciliation.owned().of(StatefulSet.class, PodRole.ETCD).stream()
        .flatMap(set -> StaleAliases.blocking(set, members, now).stream())
        .filter(pod -> !reconciliation.isCordoned(pod.getSpec().getNodeName()));
  }

  /** Empty unless a drain waits for the rest of a node's chunkservers. */
  private Optional<Finding> finishDrain() {
    List<Pod> pods = reconciliation.owned().of(Pod.class, PodRole.CHUNKSERVER);
    // A cordon alone is no drain: an evicted pod, which finds its node closed, shows one.
    List<Pod> homeless = pods.stream().filter(pod -> pod.getSpec().getNodeName() == null).toList();
    List<Pod> staying =
        pods.stream()
            .filter(pod -> pod.getSpec().getNodeName() != null && !pod.isMarkedForDeletion())
            .filter(pod -> homeless.stream().anyMatch(other -> node(other).equals(node(pod))))
            .filter(this::isCordoned)
            .toList();
    if (staying.isEmpty()) {
      return Optional.empty();
    }
    Pod next = staying.getFirst();
    String drained = "node " + node(next) + " is being drained; ";
    // The MDS learns seconds later than Kubernetes that one is going.
    Optional<String> refusal =
        pods.stream()
            .filter(pod -> !domain(pod).equals(domain(next)) && !Pods.isReady(pod))
            .findFirst()
            .map(Pods::trouble)
            .or(() -> permitToDrain(next, pods));
    if (refusal.isPresent()) {
      return Optional.of(
          Finding.not(
              Reason.RollWaits, drained + Owned.name(next) + " is waiting: " + refusal.get()));
    }
    staying.stream()
        .filter(pod -> node(pod).equals(node(next)))
        .forEach(reconciliation.owned()::delete);
    return Optional.of(
        Finding.not(Reason.Rolling, drained + "its remaining chunkservers are being stopped now"));
  }

  /** The MDS permits no stop that stalls a pool, so there only the node's own pods are awaited. */
  private Optional<String> permitToDrain(Pod next, List<Pod> chunkservers) {
    if (chunkservers.stream()
        .filter(pod -> domain(pod).equals(domain(next)))
        .map(Manifests::poolOf)
        .noneMatch(reconciliation::lacksSpareReplica)) {
      return permit(next);
    }
    return reconciliation.isHeld(PodRole.CHUNKSERVER)
        ? Optional.of("pods on a drained node still use volumes")
        : Optional.empty();
  }

  /** Where its disk is; empty for what is no chunkserver. */
  private static String node(Pod pod) {
    return pod.getMetadata().getAnnotations().getOrDefault("kurve.io/node", "");
  }

  private boolean isCordoned(Pod pod) {
    return reconciliation.isCordoned(pod.getSpec().getNodeName());
  }

  private static boolean isSeen(StatefulSet set) {
    return set.getStatus() != null
        && set.getMetadata().getGeneration().equals(set.getStatus().getObservedGeneration());
  }

  /** Just now, so that it is not known yet which of its pods are outdated. */
  private static boolean isChanged(StatefulSet set) {
    return set.getMetadata().getGeneration() > 1 && !isSeen(set);
  }

  /** Whether all pods of the set match its template and are ready. */
  public static boolean isComplete(Owned owned, StatefulSet set) {
    List<Pod> outdated = new ArrayList<>();
    List<String> awaited = new ArrayList<>();
    sort(owned, set, outdated, awaited);
    return outdated.isEmpty() && awaited.isEmpty();
  }

  /**
   * Whether every pod of the role, even one that is stopping, was made from this image. Revisions
   * are compared, because a webhook may have rewritten a pod's image.
   */
  public static boolean runsOnly(Owned owned, PodRole role, String image) {
    List<String> revisions =
        owned.of(StatefulSet.class, role).stream()
            .filter(set ->
                isSeen(set) && Pods.image(set.getSpec().getTemplate().getSpec()).equals(image))
            .map(set -> set.getStatus().getUpdateRevision())
            .toList();
    return !revisions.isEmpty()
        && owned.of(Pod.class, role).stream().map(Roll::revision).allMatch(revisions::contains);
  }

  private static String revision(Pod pod) {
    return Owned.label(pod, "controller-revision-hash");
  }

  private static void sort(Owned owned, StatefulSet set, List<Pod> outdated, List<String> awaited) {
    if (!isSeen(set)) {
      awaited.add("Kubernetes has not seen StatefulSet " + Owned.name(set) + " yet");
      return;
    }
    for (int i = 0; i < set.getSpec().getReplicas(); i++) {
      String name = Owned.name(set) + "-" + i;
      Optional<Pod> pod = owned.named(Pod.class, name);
      if (pod.isEmpty()) {
        awaited.add("pod " + name + " does not exist yet");
      } else if (!pod.get().isMarkedForDeletion()
          && !revision(pod.get()).equals(set.getStatus().getUpdateRevision())) {
        outdated.add(pod.get());
      } else if (!Pods.isReady(pod.get())) {
        awaited.add(Pods.trouble(pod.get()));
      }
    }
  }

  /** Empty for what is no chunkserver. */
  private static String domain(Pod pod) {
    return pod.getMetadata().getAnnotations().getOrDefault("kurve.io/failure-domain", "");
  }

  /** Evicts it, or says why not. */
  private Optional<String> refusal(Pod pod) {
    if (isCordoned(pod)) {
      return Optional.of("its node is cordoned, so it might not come back");
    }
    if (domain(pod).isEmpty()) {
      return evict(pod);
    }
    // A permit that is asked again and again keeps its disks from being rebuilt: so none while the
    // budget is closed, and a pod that is not ready, which closes it, goes past it.
    if (!Pods.isReady(pod)) {
      return permit(pod).or(() -> deleteAsSeen(reconciliation, pod));
    }
    boolean closed =
        !reconciliation.isHeld(PodRole.CHUNKSERVER)
            && reconciliation.owned().of(PodDisruptionBudget.class, PodRole.CHUNKSERVER).stream()
                .anyMatch(budget -> budget.getStatus().getDisruptionsAllowed() == 0);
    return closed ? Optional.of(NO_EVICTION) : permit(pod).or(() -> evict(pod));
  }

  private Optional<String> evict(Pod pod) {
    // Those budgets are closed only to order a drain.
    if (Stream.of(PodRole.values())
        .anyMatch(role ->
            role.label().equals(Owned.label(pod, Owned.ROLE)) && reconciliation.isHeld(role))) {
      return deleteAsSeen(reconciliation, pod);
    }
    return reconciliation.client().pods().resource(pod).evict()
        ? Optional.empty()
        : Optional.of(NO_EVICTION);
  }

  /** Had it got ready meanwhile, the budget might have let another one go. */
  private static Optional<String> deleteAsSeen(Reconciliation reconciliation, Pod pod) {
    try {
      reconciliation
          .client()
          .resource(pod)
          .lockResourceVersion(pod.getMetadata().getResourceVersion())
          .delete();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      return Optional.of("the pod has just changed");
    }
  }

  private Optional<String> permit(Pod pod) {
    String domain = domain(pod);
    if (!stopping.equals(Optional.of(domain))) {
      endPermit();
      record.accept(Optional.of(domain));
    }
    Answer<StopAnswer> answer =
        Answer.of(reconciliation.engine().maintenance().permitStop(domain, PERMIT));
    if (answer.value().isEmpty()) {
      // A server that the MDS has never heard of holds nothing.
      return answer
          .failure()
          .filter(failure -> failure.code() != ErrorCode.NOT_FOUND)
          .map(KurveException::oneLine);
    }
    return switch (answer.value().get()) {
      case StopAnswer.Permitted _ -> Optional.empty();
      case StopAnswer.Refused refused -> Optional.of(explain(refused, weakestPool(domain), pod));
    };
  }

  /**
   * A permit covers all disks of a failure domain, so their pool with the fewest replicas counts.
   */
  private PoolSpec weakestPool(String domain) {
    return reconciliation.owned().of(Pod.class, PodRole.CHUNKSERVER).stream()
        .filter(pod -> domain(pod).equals(domain))
        .map(Manifests::poolOf)
        .flatMap(pool -> reconciliation.spec().poolNamed(pool).stream())
        .min(Comparator.comparingInt(PoolSpec::replicas))
        .orElse(reconciliation.spec().allPools().getFirst());
  }

  /** With fewer than three replicas no wait brings a permit, so the user has to decide. */
  static String explain(StopAnswer.Refused refused, PoolSpec pool, Pod pod) {
    return refused.why() == StopRefusal.NO_MAJORITY
            && pool.replicas() < Reconciliation.MIN_REPLICAS_WITH_SPARE
        ? "pool %s has replicas: %d, and its I/O stalls while a chunkserver is down, so the operator stops none — at a time that suits you, run `kubectl delete pod --namespace %s %s`"
            .formatted(
                pool.name(), pool.replicas(), pod.getMetadata().getNamespace(), Owned.name(pod))
        : refused.text();
  }

  /**
   * One that is not given back ends with its time; the MDS looks at the replicas for the next one
   * anyway.
   */
  private void endPermit() {
    if (stopping.isPresent()) {
      var _ = Answer.failureOf(reconciliation.engine().maintenance().endStop(stopping.get()));
      record.accept(Optional.empty());
    }
  }
}
