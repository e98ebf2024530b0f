package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.api.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Decides whether a node whose kubelet is silent has failed, and what leaves that node. */
final class Planner {

  /** Until then, the other nodes may just not have renewed yet. */
  private static final Duration MAJORITY_WAIT = Duration.ofSeconds(30);

  private final KubernetesClient client;
  private final StorageClusters clusters;
  private final FailoverEvents events;

  Planner(KubernetesClient client, StorageClusters clusters, FailoverEvents events) {
    this.client = client;
    this.clusters = clusters;
    this.events = events;
  }

  /** Empty while nothing is to move. */
  Optional<Plan> plan(Suspect suspect, Heartbeats heartbeats) {
    Node node = suspect.node();
    String name = suspect.name();
    String lease = heartbeats.version(name);
    List<PodVolumes> pods = PodVolumes.on(client, name, suspect.taintedAt());
    // A volume whose pod is already gone would stay attached for six minutes.
    Set<StorageHandle> volumes = new HashSet<>(suspect.volumes());
    pods.forEach(pod -> volumes.addAll(pod.volumes()));
    List<ClusterView> views = volumes.stream().flatMap(one -> clusters.of(one).stream()).toList();
    if (views.isEmpty() || views.stream().anyMatch(view -> view.hearsFrom(name))) {
      return Optional.empty();
    }
    if (!heartbeats.majorityOutlived(name)) {
      if (heartbeats.isSilent(name, MAJORITY_WAIT)) {
        events.tell(
            node,
            lease,
            Reason.FailoverWaits,
            "no pod is moved, because at least half of all nodes look dead — " + suspect.remedy());
      }
      return Optional.empty();
    }
    volumes.removeIf(volume -> !isDue(volume, name, heartbeats));
    if (volumes.removeIf(volume -> clusters.of(volume).orElseThrow().lacksMetaserver(volume))) {
      events.tell(
          node,
          lease,
          Reason.FailoverWaits,
          "pods with a shared file system move once a metaserver serves it — see the status of the KurveCluster");
    }
    List<PodVolumes> moving =
        movable(suspect, pods.stream().map(this::unlessDisabled).toList(), volumes, lease);
    return volumes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Plan(
                lease,
                moving.stream().map(PodVolumes::move).toList(),
                publications(volumes, name)));
  }

  private boolean isDue(StorageHandle volume, String node, Heartbeats heartbeats) {
    return clusters
        .of(volume)
        .map(ClusterView::spec)
        .filter(spec -> spec.enabled())
        .filter(spec -> heartbeats.isSilent(node, Duration.ofSeconds(spec.nodeTimeoutSeconds())))
        .isPresent();
  }

  private PodVolumes unlessDisabled(PodVolumes pod) {
    return pod.volumes().stream()
            .flatMap(volume -> clusters.of(volume).stream())
            .allMatch(view -> view.spec().enabled())
        ? pod
        : pod.staying("its KurveCluster has spec.failover.enabled set to false");
  }

  /**
   * A pod that stays keeps its volumes, and so every pod that shares one of them stays too.
   *
   * @param volumes loses the volumes that stay
   */
  private List<PodVolumes> movable(
      Suspect suspect, List<PodVolumes> pods, Set<StorageHandle> volumes, String lease) {
    List<PodVolumes> moving = new ArrayList<>(pods);
    Set<StorageHandle> pinned = new HashSet<>();
    while (true) {
      List<PodVolumes> staying =
          moving.stream()
              .filter(pod -> pod.obstacle().isPresent() || !volumes.containsAll(pod.volumes()))
              .toList();
      if (staying.isEmpty()) {
        return moving;
      }
      for (PodVolumes pod : staying) {
        PodVolumes explained =
            Collections.disjoint(pinned, pod.volumes())
                ? pod
                : pod.staying("it shares a volume with a pod that stays");
        explained
            .obstacle()
            .ifPresent(reason -> {
              pinned.addAll(pod.volumes());
              events.tell(
                  pod.pod(),
                  lease,
                  Reason.FailoverSkipped,
                  "node %s is unresponsive, but this pod is not moved: %s — %s"
                      .formatted(suspect.name(), reason, suspect.remedy()));
            });
        pod.volumes().forEach(volumes::remove);
      }
      moving.removeAll(staying);
    }
  }

  private Map<String, Long> publications(Set<StorageHandle> volumes, String node) {
    return new TreeMap<>(
        volumes.stream()
            .collect(
                Collectors.toMap(
                    StorageHandle::toString,
                    handle ->
                        clusters
                            .of(handle)
                            .map(view -> view.publication(handle, node))
                            .orElse(0L))));
  }
}
