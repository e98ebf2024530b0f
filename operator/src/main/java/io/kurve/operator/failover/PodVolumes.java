package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.ObjectNames;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A pod that has Kurve volumes on an unresponsive node.
 *
 * @param obstacle why the pod must stay; empty if it may be moved
 */
record PodVolumes(Pod pod, List<StorageHandle> volumes, Optional<String> obstacle) {

  private static final String ANNOTATION = "kurve.io/failover";
  private static final Set<String> OFF = Set.of("false", "off", "no", "disabled", "0");

  /** The scheduler may still place a pod shortly after the taint, and the clocks may differ. */
  private static final Duration SCHEDULING_DELAY = Duration.ofSeconds(10);

  /**
   * @param tainted when the node got failover's taint
   */
  static List<PodVolumes> on(KubernetesClient client, String node, Optional<Instant> tainted) {
    return among(
        client,
        Pages.stream(client.pods().inAnyNamespace().withField("spec.nodeName", node)),
        tainted);
  }

  static List<PodVolumes> among(
      KubernetesClient client, Stream<Pod> pods, Optional<Instant> tainted) {
    return pods.filter(pod -> !List.of("Succeeded", "Failed").contains(pod.getStatus().getPhase()))
        // A pod that was force-deleted remains only for its finalizers.
        .filter(pod -> !Objects.equals(pod.getMetadata().getDeletionGracePeriodSeconds(), 0L))
        .map(pod -> of(client, pod, tainted))
        .filter(pod -> !pod.volumes().isEmpty())
        .toList();
  }

  /** Whether the pod runs on this node, and has the volumes that a plan says it has. */
  static boolean isAsPlanned(KubernetesClient client, Pod pod, String node, Plan.Move move) {
    return node.equals(pod.getSpec().getNodeName())
        && of(client, pod, Optional.empty()).move().equals(move);
  }

  private static PodVolumes of(KubernetesClient client, Pod pod, Optional<Instant> tainted) {
    List<StorageHandle> volumes = new ArrayList<>();
    Optional<String> obstacle = obstacle(pod, tainted);
    for (Volume volume : pod.getSpec().getVolumes()) {
      Optional<String> claim = claim(pod, volume);
      Optional<StorageHandle> handle = claim.flatMap(name -> handle(client, pod, name));
      handle.ifPresent(volumes::add);
      if (obstacle.isEmpty() && handle.isEmpty()) {
        obstacle = claim.map(name -> "its claim " + name + " is not bound to a Kurve volume");
      }
    }
    return new PodVolumes(pod, List.copyOf(volumes), obstacle);
  }

  private static Optional<String> obstacle(Pod pod, Optional<Instant> tainted) {
    String setting = pod.getMetadata().getAnnotations().getOrDefault(ANNOTATION, "");
    if (OFF.contains(setting.strip().toLowerCase(Locale.ROOT))) {
      return Optional.of("its annotation " + ANNOTATION + " turns failover off");
    }
    if (controllerKind(pod)
        .filter(kind -> !List.of("DaemonSet", "Node").contains(kind))
        .isEmpty()) {
      return Optional.of("no controller would create it on another node");
    }
    // Deleting such a pod would only bring the next one to the same node.
    Instant created = Instant.parse(pod.getMetadata().getCreationTimestamp());
    return tainted
        .filter(time -> created.isAfter(time.plus(SCHEDULING_DELAY)))
        .filter(_ -> "Pending".equals(pod.getStatus().getPhase()))
        .map(_ -> "it was placed on the node despite the taint");
  }

  static Optional<String> controllerKind(Pod pod) {
    return pod.getMetadata().getOwnerReferences().stream()
        .filter(owner -> Boolean.TRUE.equals(owner.getController()))
        .map(OwnerReference::getKind)
        .findFirst();
  }

  private static Optional<String> claim(Pod pod, Volume volume) {
    return volume.getEphemeral() != null
        ? Optional.of(Owned.name(pod) + "-" + volume.getName())
        : Optional.ofNullable(volume.getPersistentVolumeClaim()).map(one -> one.getClaimName());
  }

  private static Optional<StorageHandle> handle(KubernetesClient client, Pod pod, String claim) {
    return Optional.of(claim)
        .filter(ObjectNames::isValid)
        .map(name ->
            client
                .persistentVolumeClaims()
                .inNamespace(pod.getMetadata().getNamespace())
                .withName(name)
                .get())
        .flatMap(found -> Bindings.volumeOf(client, found))
        .flatMap(PodVolumes::handle);
  }

  /** Empty for another driver's volume. */
  static Optional<StorageHandle> handle(PersistentVolume volume) {
    return Optional.ofNullable(volume.getSpec().getCsi())
        .filter(csi -> csi.getDriver().equals(VolumeHandle.CSI_DRIVER))
        .flatMap(csi -> StorageHandle.parse(csi.getVolumeHandle()));
  }

  PodVolumes staying(String reason) {
    return new PodVolumes(pod, volumes, obstacle.or(() -> Optional.of(reason)));
  }

  Plan.Move move() {
    return new Plan.Move(
        pod.getMetadata().getNamespace(),
        Owned.name(pod),
        pod.getMetadata().getUid(),
        volumes.stream().map(StorageHandle::toString).toList());
  }
}
