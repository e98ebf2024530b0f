package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ClaimProgressTest {
  @Test
  void d14OnlyRefusalsForSpaceExpireSnapshotsAndNeverTheNewest() {
    PersistentVolumeClaim object = new PersistentVolumeClaim();
    object.setMetadata(new ObjectMetaBuilder().withNamespace("shop").withName("data").build());
    ClaimProgress claim =
        ClaimProgress.due(object, new VolumeHandle(new ClusterId(new UUID(0, 1)), new VolumeId(7)));
    List<Integer> kept = new ArrayList<>();

    for (boolean forSpace : new boolean[] {false, true, true, true}) {
      claim.startRun();
      claim.failRun("2030-01-01T00:00:00Z", "refused", forSpace);
      kept.add(new ClaimProgress(claim.status()).snapshotsToKeep(3));
    }

    assertThat(kept).as("the snapshots to keep").containsExactly(3, 2, 1, 1);
  }
}
