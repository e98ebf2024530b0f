package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.storage.VolumeAttachment;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.VolumeHandle;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Anyone can write another's volume into a claim. Only the volume says whose it is. */
public final class Bindings {
  private Bindings() {}

  public static boolean isBound(PersistentVolumeClaim claim, PersistentVolume volume) {
    return volume.getSpec().getClaimRef() != null
        && claim.getMetadata().getUid().equals(volume.getSpec().getClaimRef().getUid());
  }

  /** Empty also if another claim has taken the name of the volume's claim. */
  public static Optional<PersistentVolumeClaim> claimOf(
      KubernetesClient client, PersistentVolume volume) {
    return Optional.ofNullable(volume.getSpec().getClaimRef())
        .map(to ->
            client
                .persistentVolumeClaims()
                .inNamespace(to.getNamespace())
                .withName(to.getName())
                .get())
        .filter(claim -> isBound(claim, volume));
  }

  /** Empty unless the claim and the volume name each other. */
  public static Optional<PersistentVolume> volumeOf(
      KubernetesClient client, PersistentVolumeClaim claim) {
    return Optional.ofNullable(claim.getSpec().getVolumeName())
        .filter(ObjectNames::isValid)
        .map(name -> client.persistentVolumes().withName(name).get())
        .filter(volume -> isBound(claim, volume));
  }

  /**
   * Kurve's volumes that a claim has, a node has, or the driver has yet to delete; each as "name
   * (claim)".
   */
  public static List<String> boundVolumes(KubernetesClient client, Predicate<String> handle) {
    // Kubernetes detaches a volume seconds after its claim is gone, and that needs the cluster.
    Set<String> attached =
        Set.copyOf(
            Pages.extract(
                client.resources(VolumeAttachment.class),
                attachment ->
                    Optional.ofNullable(
                        attachment.getSpec().getSource().getPersistentVolumeName())));
    return Pages.stream(client.persistentVolumes())
        .filter(volume ->
            volume.getSpec().getCsi() != null
                && VolumeHandle.CSI_DRIVER.equals(volume.getSpec().getCsi().getDriver()))
        .filter(volume -> handle.test(volume.getSpec().getCsi().getVolumeHandle()))
        .filter(volume -> isInUse(volume) || attached.contains(Owned.name(volume)))
        .map(volume -> {
          ObjectReference claim = volume.getSpec().getClaimRef();
          return Owned.name(volume)
              + (claim == null ? "" : " (" + claim.getNamespace() + "/" + claim.getName() + ")");
        })
        .toList();
  }

  private static boolean isInUse(PersistentVolume volume) {
    String phase = volume.getStatus().getPhase();
    return "Bound".equals(phase)
        || ("Released".equals(phase)
            && "Delete".equals(volume.getSpec().getPersistentVolumeReclaimPolicy()));
  }
}
