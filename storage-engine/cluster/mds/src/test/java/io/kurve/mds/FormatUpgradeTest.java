package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FormatUpgrade;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FormatUpgradeTest {
  private TestCluster cluster = TestCluster.startedInFormatOne(3, 4);

  private FormatUpgrade formats() {
    return cluster.mds.services().formatUpgrade();
  }

  private List<Reason> reasons() {
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  private void restartWithFormat(TestCluster.Disk disk, int format) {
    disk.format = format;
    disk.unconfirmed = Optional.empty();
    cluster.restart(disk);
    cluster.run(Duration.ofSeconds(6));
  }

  @Test
  void aNewClusterHasTheNewestFormat() {
    cluster = TestCluster.started(3, 4);
    assertThat(cluster.await(formats().format()).version()).isEqualTo(ClusterFormat.NEWEST);
  }

  @Test
  void theFormatRisesOnlyOnRequestAndReachesTheChunkservers() {
    cluster.bootstrap(3, 4); // As an MDS does that is always started with --bootstrap.
    assertThat(cluster.await(formats().format())).isEqualTo(new ClusterFormat(1, 4));
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(1))).format()).isEqualTo(1);

    assertThat(cluster.await(formats().upgradeFormat(4))).isEqualTo(new ClusterFormat(4, 4));
    cluster.stop(cluster.disk(3));
    cluster.killMdsAndRestart();

    assertThat(cluster.await(formats().upgradeFormat(4))).isEqualTo(new ClusterFormat(4, 4));
    assertThat(cluster.await(cluster.heartbeat(cluster.disk(1))).format()).isEqualTo(4);
  }

  @Test
  void aLowerOrUnknownFormatIsRefused() {
    assertThat(cluster.refusal(formats().upgradeFormat(5)).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    cluster.await(formats().upgradeFormat(4));
    assertThat(cluster.refusal(formats().upgradeFormat(1)).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void rule50ADiskWithOlderSoftwarePreventsTheUpgrade() {
    restartWithFormat(cluster.disk(2), 1);

    KurveException refusal = cluster.refusal(formats().upgradeFormat(4));

    assertThat(refusal.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(refusal.text()).contains("disk-2", "older software");
    assertThat(cluster.await(formats().format())).isEqualTo(new ClusterFormat(1, 1));
    assertThat(reasons()).isEmpty();
  }

  @Test
  void rule50AReportFromAnEarlierStartDoesNotCount() {
    TestCluster.Disk disk = cluster.disk(2);
    disk.format = 1;
    cluster.restart(disk);
    cluster.stop(disk);
    cluster.await(cluster.register(disk));

    assertThat(cluster.refusal(formats().upgradeFormat(4)).text())
        .contains("disk-2", "not reported");
  }

  @Test
  void anAbsentDiskMustReturnOrBeRemoved() {
    cluster.stop(cluster.disk(3));
    cluster.killMdsAndRestart();
    assertThat(cluster.refusal(formats().upgradeFormat(4)).cure())
        .contains("kurve disk remove disk-3");

    cluster.await(
        cluster.mds.services().maintenance().removeDisk(cluster.disk(3).id.orElseThrow()));

    assertThat(cluster.await(formats().upgradeFormat(4)).version()).isEqualTo(4);
  }

  @Test
  void rule50OlderSoftwareIsKeptOutAfterTheUpgradeUntilItIsReplaced() {
    cluster.await(formats().upgradeFormat(4));
    TestCluster.Disk disk = cluster.disk(2);

    restartWithFormat(disk, 1);

    assertThat(disk.unconfirmed.orElseThrow()).contains("only format 1", "upgrade");
    assertThat(reasons())
        .filteredOn(reason -> reason.object().contains("disk-2"))
        .extracting(Reason::code)
        .containsExactly("SOFTWARE_OUTDATED");

    restartWithFormat(disk, 4);

    assertThat(disk.unconfirmed).isEmpty();
    assertThat(reasons()).isEmpty();
  }

  @Test
  void aNewClusterNamesTheDisksWithOlderSoftwareThatItWaitsFor() {
    cluster = new TestCluster();
    cluster.bootstrap(3, 4);
    cluster.mds.start();
    cluster.addDisk(1, "server-1");
    cluster.addDisk(2, "server-2");
    cluster.addDisk(3, "server-3").format = 1;
    cluster.run(Duration.ofSeconds(6));

    assertThat(reasons())
        .extracting(Reason::code)
        .containsExactly("POOL_INCOMPLETE", "SOFTWARE_OUTDATED");
    assertThat(reasons().getLast().text()).contains("disk-3 on server-3");
  }

  @Test
  void anUpgradeToFormat2SucceedsAndLowersNothing() {
    assertThat(cluster.await(formats().upgradeFormat(2)).version()).isEqualTo(2);
    cluster.await(formats().upgradeFormat(4));
    assertThat(cluster.await(formats().upgradeFormat(2)).version()).isEqualTo(4);
  }
}
