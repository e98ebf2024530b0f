package io.kurve.operator.volume;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.Optional;

/**
 * Follows a volume that has grown until its claim has. When a node can't grow the file system while
 * it is mounted, the kubelet notes that in the claim's status and tells nobody: here it gets an
 * event. A mirror's spec has the size that is known to have arrived, so other claims are never
 * read.
 */
final class Growth {

  private Growth() {}

  /** Empty unless somebody must do something. */
  static Optional<Finding> follow(OperatorContext context, KurveVolume mirror, long sizeBytes) {
    KurveVolume.Spec spec = mirror.getSpec();
    if (Quantities.bytes(spec.size()) >= sizeBytes) {
      return Optional.empty();
    }
    KubernetesClient client = context.client();
    Optional<PersistentVolumeClaim> growing = growingClaim(client, Owned.name(mirror));
    if (growing.isEmpty()) {
      mirror.setSpec(
          new KurveVolume.Spec(
              spec.pool(),
              Quantities.of(sizeBytes),
              spec.shared(),
              spec.deletionPolicy(),
              spec.masterKey()));
      mirror.setMetadata(client.resource(mirror).update().getMetadata());
      return Optional.empty();
    }
    Optional<Finding> waits =
        growing.get().getStatus().getConditions().stream()
            .filter(condition -> condition.getType().equals("NodeResizeError"))
            .map(condition ->
                new Finding(
                    true,
                    Reason.GrowthWaits,
                    condition.getMessage().replaceFirst(".* desc = ", "")))
            .findFirst();
    waits.ifPresent(finding -> Claims.tellOnce(context, mirror, finding));
    return waits;
  }

  /** For a new mirror: its volume may have grown before it was first seen. */
  static long arrivedBytes(KubernetesClient client, VolumeView volume) {
    return growingClaim(client, volume.name())
        .map(claim -> claim.getStatus().getCapacity().get("storage"))
        .map(size -> Math.min(size.getNumericalAmount().longValue(), volume.sizeBytes()))
        .map(Quantities::volumeSize)
        .orElse(volume.sizeBytes());
  }

  private static Optional<PersistentVolumeClaim> growingClaim(
      KubernetesClient client, String volume) {
    return Claims.of(client, volume)
        .filter(claim ->
            claim.getStatus().getConditions().stream()
                .anyMatch(condition -> condition.getType().contains("Resiz")));
  }
}
