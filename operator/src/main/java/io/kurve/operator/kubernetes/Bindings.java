package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.Optional;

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
}
