package io.kurve.operator.failover;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.kubernetes.ObjectNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the hosts that have volumes but no Node object (ADR 215).
 *
 * <p>Two records name such a host. A publication lasts until the fence, and a VolumeAttachment
 * until the last step of the failover. Both lists are long, so they are read only when a Lease has
 * vanished, while a host remains, and once a minute.
 */
final class DeletedNodes {

  private static final Duration FULL_SEARCH_PAUSE = Duration.ofMinutes(1);

  private final KubernetesClient client;
  private final StorageClusters clusters;
  private final VolumeAttachments attachments;

  /** The observations at the last pass, and at the last search of all clusters. */
  private Heartbeats lastPass = Heartbeats.NONE;

  private Heartbeats lastFullSearch = Heartbeats.NONE;

  /** The clusters in which the last search found a host. */
  private Set<ClusterId> affected = Set.of();

  DeletedNodes(KubernetesClient client, StorageClusters clusters, VolumeAttachments attachments) {
    this.client = client;
    this.clusters = clusters;
    this.attachments = attachments;
  }

  List<Suspect.Deleted> find(Heartbeats heartbeats) {
    if (heartbeats.nodes().isEmpty()) {
      return List.of();
    }
    boolean full =
        lastFullSearch.nodes().isEmpty()
            || heartbeats.observed().minus(lastFullSearch.observed()).compareTo(FULL_SEARCH_PAUSE)
                >= 0;
    boolean vanished = !heartbeats.nodes().keySet().containsAll(lastPass.nodes().keySet());
    List<Suspect.Deleted> found =
        full || vanished || !affected.isEmpty()
            ? search(heartbeats, full ? clusters.ids() : affected)
            : List.of();
    affected =
        found.stream()
            .flatMap(host -> host.volumes().stream())
            .map(StorageHandle::cluster)
            // Without failover, the host stays, and the search would repeat in every pass.
            .filter(id -> clusters.of(id).map(view -> view.spec().enabled()).orElse(true))
            .collect(Collectors.toSet());
    lastPass = heartbeats;
    if (full) {
      lastFullSearch = heartbeats;
    }
    return found;
  }

  /**
   * @param asked the clusters whose publications are read
   */
  private List<Suspect.Deleted> search(Heartbeats heartbeats, Set<ClusterId> asked) {
    Map<String, Boolean> answers = new HashMap<>();
    Predicate<String> deleted =
        host -> answers.computeIfAbsent(host, _ -> isDeleted(host, heartbeats));
    Map<String, Set<StorageHandle>> volumes = new TreeMap<>();
    for (VolumeAttachments.Attached attached : attachments.on(deleted)) {
      if (clusters.exists(attached.volume())) {
        volumes.computeIfAbsent(attached.node(), _ -> new HashSet<>()).add(attached.volume());
      }
    }
    for (ClusterId id : asked) {
      for (ClusterView.Published published :
          clusters.of(id).map(view -> view.publishedTo(id, deleted)).orElse(List.of())) {
        volumes.computeIfAbsent(published.host(), _ -> new HashSet<>()).add(published.volume());
      }
    }
    return volumes.entrySet().stream()
        .map(host -> new Suspect.Deleted(host.getKey(), Set.copyOf(host.getValue())))
        .toList();
  }

  private boolean isDeleted(String host, Heartbeats heartbeats) {
    return (!heartbeats.nodes().containsKey(host) || heartbeats.isSilent(host, Suspect.SILENCE))
        && ObjectNames.isValid(host)
        && client.nodes().withName(host).get() == null;
  }
}
