package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import java.util.List;
import java.util.Optional;

/** Records in a backup which other claims use its file system, for a restore to name (ADR 222). */
final class SharedClaims {
  private SharedClaims() {}

  /** The value of {@link BackupLabelKeys#SHARED_WITH}, with as many claims as fit. */
  static Optional<String> label(
      KubernetesClient client, StorageHandle handle, PersistentVolumeClaim own) {
    List<String> others =
        Pages.matching(
                client.persistentVolumes(),
                volume -> SelectedClaims.handleOf(volume).equals(Optional.of(handle.toString())))
            .stream()
            .filter(volume -> !Bindings.isBound(own, volume))
            .flatMap(volume -> Bindings.claimOf(client, volume).stream())
            .map(claim -> claim.getMetadata().getNamespace() + "/" + Owned.name(claim))
            .sorted()
            .toList();
    return others.stream()
        .reduce((fitting, next) -> {
          String longer = fitting + BackupLabelKeys.CLAIM_SEPARATOR + next;
          return longer.length() <= ManifestLabels.MAX_VALUE_CHARS ? longer : fitting;
        });
  }
}
