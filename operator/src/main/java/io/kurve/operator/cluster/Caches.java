package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.DaemonSetStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Verdicts;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** Removes the disk caches that a deleted cluster's volume hosts have left on their nodes. */
final class Caches {
  /** A dead node must not hold up the deletion for the sake of a cache. */
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private Caches() {}

  /**
   * Empty when nothing is left to wait for. The caller deletes the DaemonSet.
   *
   * @param wipe otherwise data that was never uploaded stays, because the cluster may come back
   */
  static Optional<Finding> remove(Reconciliation reconciliation, boolean wipe) {
    Owned owned = reconciliation.owned();
    owned.apply(DaemonSet.class, reconciliation.manifests().cacheCleaner(wipe));
    DaemonSet set = owned.of(DaemonSet.class, PodRole.CACHE_CLEANER).getFirst();
    DaemonSetStatus status = set.getStatus();
    int nodes = status.getDesiredNumberScheduled();
    if (set.getMetadata().getGeneration().equals(status.getObservedGeneration())
        && Objects.requireNonNullElse(status.getUpdatedNumberScheduled(), 0) >= nodes
        && status.getNumberReady() >= nodes) {
      return Optional.empty();
    }
    String why =
        Verdicts.notReady(owned.of(Pod.class, PodRole.CACHE_CLEANER))
            .map(text -> "; " + text)
            .orElse("");
    OperatorContext context = reconciliation.context();
    Instant began = Instant.parse(set.getMetadata().getCreationTimestamp());
    if (context.clock().instant().isBefore(began.plus(DEADLINE))) {
      return Optional.of(
          Finding.not(Reason.Stopping, "the nodes' disk caches are being removed" + why));
    }
    context
        .statuses()
        .tellOnce(
            reconciliation.cluster(),
            Reason.PodNotReady,
            "not all disk caches were removed%s — remove %s on the nodes that were down"
                .formatted(why, Manifests.cacheFolder(reconciliation.id())),
            set.getMetadata().getUid());
    return Optional.empty();
  }
}
