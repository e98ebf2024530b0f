package io.kurve.diagnosis.why;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Writes that wait for space which snapshots hold. */
class WhySpaceTest extends KubernetesFixture {
  private static final String DELETE = "`kurve snapshot delete pvc-2@snapshot-a-1 --id 9`";

  private void writesWaitIn(String pool) {
    mdsReports(
        "WRITES_WAIT_FOR_SPACE",
        "pool " + pool,
        "writes wait on volume pvc-1; space is held by snapshot pvc-2@snapshot-a-1 (1 GiB)",
        DELETE);
  }

  @Test
  void claimsAndVolumeSnapshotsAreNamed() throws IOException {
    writesWaitIn("default");
    assertThat(why().problems().getFirst().cure()).isEqualTo(DELETE);

    add("VolumeSnapshot", "monday", "{metadata: {namespace: bank}}");
    change("VolumeSnapshot/monday", "{metadata: {uid: a-1}}");
    Reason problem = why("pvc/data").problems().getFirst();

    assertThat(problem.text())
        .contains("pvc-1 [PersistentVolumeClaim shop/data]", "a-1 [VolumeSnapshot bank/monday]");
    assertThat(problem.cure())
        .startsWith("`kubectl --namespace bank delete volumesnapshot monday`");
  }

  @Test
  void aClaimOfAnotherPoolIsNotAffected() throws IOException {
    writesWaitIn("hdd");

    assertThat(codes(why())).containsExactly("WRITES_WAIT_FOR_SPACE");
    assertThat(codes(why("pvc/data"))).isEmpty();
  }
}
