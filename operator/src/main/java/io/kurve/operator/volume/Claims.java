package io.kurve.operator.volume;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.Optional;

/** A volume's claim: that of the PersistentVolume with the volume's name. */
final class Claims {

  private Claims() {}

  static Optional<PersistentVolumeClaim> of(KubernetesClient client, String volume) {
    return Optional.ofNullable(client.persistentVolumes().withName(volume).get())
        .flatMap(found -> Bindings.claimOf(client, found));
  }

  /** In an event on the claim, where its user looks, unless the volume's status has it already. */
  static void tellOnce(OperatorContext context, KurveVolume volume, Finding finding) {
    boolean told =
        volume.getStatus() != null
            && volume.getStatus().conditions().stream()
                .anyMatch(one -> one.reason() == finding.reason());
    if (!told) {
      of(context.client(), Owned.name(volume))
          .ifPresent(claim -> context.statuses().tell(claim, finding.reason(), finding.message()));
    }
  }
}
