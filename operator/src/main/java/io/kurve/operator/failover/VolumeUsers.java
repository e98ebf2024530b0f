package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.id.ClusterId;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The pods that use Kurve's volumes. */
public final class VolumeUsers {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeUsers.class);

  private VolumeUsers() {}

  /**
   * Deletes the pods from before the recovery that a controller creates again. Returns the names of
   * the pods that remain.
   */
  public static List<String> restart(
      KubernetesClient client, ClusterId cluster, Instant recovered) {
    List<Pod> users =
        PodVolumes.among(client, Pages.stream(client.pods().inAnyNamespace()), Optional.empty())
            .stream()
            .filter(user ->
                user.volumes().stream().anyMatch(volume -> volume.cluster().equals(cluster)))
            .map(PodVolumes::pod)
            .filter(
                pod -> Instant.parse(pod.getMetadata().getCreationTimestamp()).isBefore(recovered))
            .toList();
    List<String> left = new ArrayList<>();
    for (Pod pod : users) {
      if (PodVolumes.controllerKind(pod).isEmpty() || !delete(client, pod)) {
        left.add(pod.getMetadata().getNamespace() + "/" + Owned.name(pod));
      }
    }
    return left;
  }

  /** The volumes of the node's pods that a drain leaves running. */
  public static Set<String> handlesOfDaemons(KubernetesClient client, String node) {
    Set<String> staying = new HashSet<>();
    Set<String> leaving = new HashSet<>();
    for (PodVolumes user : PodVolumes.on(client, node, Optional.empty())) {
      (PodVolumes.controllerKind(user.pod()).equals(Optional.of("DaemonSet")) ? staying : leaving)
          .addAll(user.move().volumes());
    }
    staying.removeAll(leaving);
    return staying;
  }

  /** A policy that protects one pod must not hold up the recovery. */
  private static boolean delete(KubernetesClient client, Pod pod) {
    try {
      client.resource(pod).delete();
      return true;
    } catch (KubernetesClientException refused) {
      LOG.warn(
          "pod {} can't be deleted after the recovery: {}", Owned.name(pod), refused.getMessage());
      return false;
    }
  }
}
