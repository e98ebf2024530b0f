package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.DeleteOptions;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Preconditions;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.api.Reason;
import io.kurve.operator.failover.Plan.Move;
import io.kurve.operator.kubernetes.Owned;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Carries out a plan. Every step can be repeated, so an operator that takes over begins at the
 * first one.
 *
 * <pre>
 *   with a Node:  fence the volumes ─> taint the node ─> force-delete the pods ─> clear volumesInUse
 *   without one:  fence the volumes ───────────────────> force-delete the pods ─> delete the VolumeAttachments
 * </pre>
 *
 * The fence comes first: once a pod is deleted, its successor may start, and by then the old pod
 * must be unable to write.
 */
record Steps(
    KubernetesClient client,
    InstantSource clock,
    KubeletLeases leases,
    NodeMarks marks,
    VolumeAttachments attachments,
    StorageClusters clusters,
    FailoverEvents events) {

  /** The HTTP codes of admission: refused by a webhook or a policy, or the webhook is down. */
  private static final Set<Integer> REFUSALS = Set.of(400, 403, 422, 500);

  /** Returns false while a step remains to be done. */
  boolean run(Suspect suspect, Plan recorded) {
    Plan plan = recorded.without(ofDeletedClusters(recorded));
    if (plan.publications().isEmpty()) {
      return true;
    }
    Node node = suspect.node();
    String name = suspect.name();
    Set<String> handles = plan.publications().keySet();
    List<ClusterView> views =
        handles.stream().flatMap(one -> clusters.of(parse(one)).stream()).toList();
    if (views.size() < handles.size()) {
      events.tell(
          node,
          plan.lease(),
          Reason.FailoverWaits,
          "failover waits for an MDS that does not answer — see the status of the KurveCluster");
      return false;
    }
    boolean obsolete =
        views.stream().anyMatch(view -> !view.spec().enabled() || view.hearsFrom(name))
            && handles.stream().noneMatch(one -> wasFenced(name, plan, one));
    return obsolete
        || (hasReturned(suspect, plan) ? restartFencedPods(node, plan) : evacuate(suspect, plan));
  }

  private boolean hasReturned(Suspect suspect, Plan plan) {
    return leases.hasRenewed(suspect.name(), plan.lease())
        || (suspect instanceof Suspect.Deleted
            && client.nodes().withName(suspect.name()).get() != null);
  }

  /** No MDS will ever answer for these volumes. */
  private Set<String> ofDeletedClusters(Plan plan) {
    return plan.publications().keySet().stream()
        .filter(one -> clusters.of(parse(one)).isEmpty() && !clusters.exists(parse(one)))
        .collect(Collectors.toSet());
  }

  /** Returns whether the plan is complete. */
  private boolean evacuate(Suspect suspect, Plan plan) {
    Node node = suspect.node();
    String name = suspect.name();
    List<CompletableFuture<Void>> fences =
        plan.publications().keySet().stream()
            .map(handle -> view(handle).fence(parse(handle), name).toCompletableFuture())
            .toList();
    fences.forEach(Stages::await);
    events.tell(
        node, plan.lease(), Reason.NodeFenced, "the node is unresponsive; fenced " + names(plan));
    // A fence can take seconds.
    if (hasReturned(suspect, plan)) {
      return false;
    }
    return switch (suspect) {
      case Suspect.Registered _ -> vacateRegistered(node, plan);
      case Suspect.Deleted _ -> vacateDeleted(node, plan);
    };
  }

  private boolean vacateRegistered(Node node, Plan plan) {
    marks.taint(node, clock.instant());
    events.tell(
        node, plan.lease(), Reason.NodeTainted, "no new pod is scheduled until the node responds");
    Set<String> held = forceDeletePods(node, plan);
    marks.release(node, plan.publications().keySet());
    events.tell(
        node, plan.lease(), Reason.VolumesReleased, "Kubernetes can now detach " + names(plan));
    return held.isEmpty();
  }

  private boolean vacateDeleted(Node node, Plan plan) {
    Set<String> held = forceDeletePods(node, plan);
    // Kubernetes would attach a remaining pod's volumes again.
    Plan free = plan.without(held);
    if (!free.publications().isEmpty()) {
      attachments.release(Owned.name(node), free.publications().keySet());
      events.tell(
          node,
          plan.lease(),
          Reason.VolumesReleased,
          "the Node is deleted; within a minute, Kubernetes detaches " + names(free));
    }
    return held.isEmpty();
  }

  /** Returns the volumes of the pods whose deletion must be tried again. */
  private Set<String> forceDeletePods(Node node, Plan plan) {
    Set<String> held = new HashSet<>();
    for (Move move : plan.pods()) {
      if (!delete(node, plan, move, true)) {
        held.addAll(move.volumes());
      }
    }
    return held;
  }

  /**
   * The kubelet is back and cleans up by itself, but a fenced volume never works again for a pod.
   */
  private boolean restartFencedPods(Node node, Plan plan) {
    boolean deleted = true;
    for (Move move : plan.pods()) {
      if (move.volumes().stream().anyMatch(one -> wasFenced(Owned.name(node), plan, one))) {
        deleted &= delete(node, plan, move, false);
      }
    }
    return deleted;
  }

  private boolean wasFenced(String node, Plan plan, String handle) {
    return view(handle)
        .wasFenced(parse(handle), node, plan.publications().getOrDefault(handle, 0L));
  }

  /** Returns false if the deletion must be tried again. */
  private boolean delete(Node node, Plan plan, Move move, boolean force) {
    String pod = move.namespace() + "/" + move.name();
    Pod found = client.pods().inNamespace(move.namespace()).withName(move.name()).get();
    // A StatefulSet's new pod has the same name.
    if (found != null && found.getMetadata().getUid().equals(move.uid())) {
      if (!PodVolumes.isAsPlanned(client, found, Owned.name(node), move)) {
        events.tell(
            node,
            plan.lease(),
            Reason.FailoverSkipped,
            "pod %s is not deleted: it has another node or other volumes than the failover plan says — check who edits the node's annotations"
                .formatted(pod));
        return true;
      }
      events.tell(
          found,
          plan.lease(),
          Reason.PodDeleted,
          "deleting the pod, because its volumes are fenced on node " + Owned.name(node));
      DeleteOptions options = new DeleteOptions();
      options.setPreconditions(new Preconditions(null, move.uid()));
      options.setGracePeriodSeconds(force ? Long.valueOf(0) : null);
      try {
        // The client's own delete can't combine a grace period with a precondition.
        var _ =
            client.raw(
                "/api/v1/namespaces/%s/pods/%s".formatted(move.namespace(), move.name()),
                "DELETE",
                options);
      } catch (KubernetesClientException e) {
        if (!REFUSALS.contains(e.getCode())) {
          throw e;
        }
        // One pod that an admission policy protects must not hold up the others.
        events.tell(
            node,
            plan.lease(),
            Reason.FailoverWaits,
            "can't delete pod %s, whose volumes are fenced: %s — delete the pod"
                .formatted(pod, e.getMessage()));
        return false;
      }
    }
    events.tell(node, plan.lease(), Reason.PodDeleted, "deleted pod " + pod);
    return true;
  }

  private String names(Plan plan) {
    return plan.publications().keySet().stream()
        .map(handle -> view(handle).name(parse(handle)))
        .collect(Collectors.joining(", "));
  }

  private ClusterView view(String handle) {
    return clusters.of(parse(handle)).orElseThrow();
  }

  private static StorageHandle parse(String handle) {
    return StorageHandle.parse(handle).orElseThrow();
  }
}
