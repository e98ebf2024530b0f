package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimSpec;
import java.time.Instant;

/**
 * Tells a cluster's own claims from those that a user has brought back from an earlier cluster.
 * Both kinds have the same names and labels, and a wipe must spare the second (rule 59).
 */
public final class ClaimOrigins {
  private ClaimOrigins() {}

  /** Whether the claim has no volume, or one that was provisioned empty for this very object. */
  public static boolean beganEmpty(PersistentVolumeClaim claim) {
    PersistentVolumeClaimSpec spec = claim.getSpec();
    String volume = spec.getVolumeName();
    // Provisioners name a volume after its claim's UID.
    return volume == null
        || (volume.endsWith(claim.getMetadata().getUid())
            && spec.getDataSource() == null
            && spec.getDataSourceRef() == null);
  }

  /** Whether another volume may have taken the place of the one that the KurveDisk describes. */
  public static boolean mayBeSwapped(PersistentVolumeClaim claim, HasMetadata disk) {
    return creation(claim).isAfter(creation(disk)) && !beganEmpty(claim);
  }

  private static Instant creation(HasMetadata object) {
    return Instant.parse(object.getMetadata().getCreationTimestamp());
  }
}
