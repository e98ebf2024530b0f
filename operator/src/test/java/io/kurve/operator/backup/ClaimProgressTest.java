package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveSchedule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ClaimProgressTest {
  private static ClaimProgress due() {
    PersistentVolumeClaim object = new PersistentVolumeClaim();
    object.setMetadata(new ObjectMetaBuilder().withNamespace("shop").withName("data").build());
    return ClaimProgress.due(
        object, new VolumeHandle(new ClusterId(new UUID(0, 1)), new VolumeId(7)));
  }

  @Test
  void r2RetentionKeepsTheNewestCompleteGroup() {
    ClaimProgress claim = due();
    List<Integer> kept = new ArrayList<>(List.of(claim.backupsToKeep(1)));
    for (boolean followsCompleteGroup : new boolean[] {true, false}) {
      claim.group = Optional.of(new KurveSchedule.ClaimGroup(2, followsCompleteGroup));
      kept.add(new ClaimProgress(claim.status()).backupsToKeep(1));
    }

    assertThat(kept).as("the backups to keep").containsExactly(1, 2, Integer.MAX_VALUE);
  }

  @Test
  void d14OnlyRefusalsForSpaceExpireSnapshotsAndNeverTheNewest() {
    ClaimProgress claim = due();
    List<Integer> kept = new ArrayList<>();

    for (boolean forSpace : new boolean[] {false, true, true, true}) {
      claim.startRun();
      claim.failRun("2030-01-01T00:00:00Z", "refused", forSpace);
      kept.add(new ClaimProgress(claim.status()).snapshotsToKeep(3));
    }

    assertThat(kept).as("the snapshots to keep").containsExactly(3, 2, 1, 1);
  }
}
