package io.kurve.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimSpec;
import io.fabric8.kubernetes.api.model.TypedLocalObjectReference;
import io.kurve.operator.api.KurveDisk;
import org.junit.jupiter.api.Test;

final class ClaimOriginsTest {
  @Test
  void rule59AClaimThatBringsDataUnderADisksNameIsNotThatDisk() {
    KurveDisk disk = new KurveDisk();
    disk.setMetadata(createdIn(2021));
    PersistentVolumeClaim restored = claim(2022, "pvc-own");
    restored.getSpec().setDataSource(new TypedLocalObjectReference("", "VolumeSnapshot", "old"));

    assertThat(ClaimOrigins.mayBeSwapped(claim(2022, "pvc-earlier"), disk)).isTrue();
    assertThat(ClaimOrigins.mayBeSwapped(restored, disk)).isTrue();
    assertThat(ClaimOrigins.mayBeSwapped(claim(2022, "pvc-own"), disk)).isFalse();
    assertThat(ClaimOrigins.mayBeSwapped(claim(2020, "pvc-earlier"), disk)).isFalse();
  }

  private static PersistentVolumeClaim claim(int year, String volume) {
    PersistentVolumeClaim claim = new PersistentVolumeClaim();
    claim.setMetadata(createdIn(year));
    claim.setSpec(new PersistentVolumeClaimSpec());
    claim.getSpec().setVolumeName(volume);
    return claim;
  }

  private static ObjectMeta createdIn(int year) {
    ObjectMeta metadata = new ObjectMeta();
    metadata.setUid("own");
    metadata.setCreationTimestamp(year + "-01-01T00:00:00Z");
    return metadata;
  }
}
