package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.IoLoad.Flow;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.control.MdsServices;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The load and the claims of volumes, and the progress of a rebuild, as the MDS shows them. */
class ActivityTest {
  private static final long GIB = 1L << 30;
  private static final IoLoad LOAD =
      new IoLoad(new Flow(100, 4096, 0.25), Flow.NONE, Duration.ofSeconds(1));

  private final TestCluster cluster = TestCluster.started(4, 8);

  private MdsServices mds() {
    return cluster.mds.services();
  }

  private Activity activity() {
    return cluster.await(mds().inspection().activity());
  }

  private void report(String host, Opened opened, IoLoad load) {
    cluster.await(
        mds()
            .metadata()
            .renew(host, List.of(opened.attachment()), Map.of(opened.attachment(), load)));
  }

  @Test
  void theLoadsOfASharedVolumesHostsAddUp() {
    cluster.await(mds().volumes().create("r", new NewVolume("v", GIB, 4096, true)));
    Opened first = cluster.await(mds().metadata().open("v", "a", "r1", AccessMode.SHARED));
    Opened second = cluster.await(mds().metadata().open("v", "b", "r2", AccessMode.SHARED));
    report("a", first, LOAD);
    report("b", second, new IoLoad(new Flow(300, 4096, 1.25), Flow.NONE, Duration.ofSeconds(7)));

    assertThat(activity().loads())
        .containsOnly(
            entry(
                first.volume().id(),
                new IoLoad(new Flow(400, 8192, 1), Flow.NONE, Duration.ofSeconds(7))));
  }

  @Test
  void aLoadIsUnknownAfterTheLeaseAfterARenewalWithoutOneAndAfterClosing() {
    cluster.create("v", GIB);
    Opened opened = cluster.open("v", "h");
    report("h", opened, LOAD);
    cluster.run(Duration.ofSeconds(9));
    assertThat(activity().loads()).containsOnly(entry(opened.volume().id(), LOAD));
    cluster.run(Duration.ofSeconds(2));
    assertThat(activity().loads()).isEmpty();

    cluster.await(mds().metadata().renew("h", List.of(opened.attachment())));
    assertThat(activity().loads()).isEmpty();

    report("h", opened, LOAD);
    cluster.await(mds().metadata().close("h", opened.attachment()));
    report("h", opened, LOAD);
    assertThat(activity().loads()).isEmpty();
  }

  @Test
  void aClaimFollowsARollbackAndIsForgottenByTheNextLeader() {
    VolumeId first = cluster.create("v", GIB).id();
    assertThat(cluster.await(mds().provisioning().claims()).age()).isEmpty();
    cluster.await(
        mds().provisioning().announceClaims(List.of(new Claim(first, "shop", "data", List.of()))));
    Snapshot snapshot =
        cluster
            .await(mds().snapshots().createSnapshots("r1", List.of(first), "s", false))
            .getFirst();
    VolumeId current = cluster.await(mds().snapshots().rollback("r2", snapshot.id())).id();
    cluster.run(Duration.ofMinutes(1));

    Claim.Listing listing = cluster.await(mds().provisioning().claims());
    assertThat(current).isNotEqualTo(first);
    assertThat(listing.claims()).containsExactly(new Claim(current, "shop", "data", List.of()));
    assertThat(listing.age().orElseThrow()).isGreaterThanOrEqualTo(Duration.ofMinutes(1));

    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(10));
    assertThat(cluster.await(mds().provisioning().claims()))
        .isEqualTo(new Claim.Listing(List.of(), Optional.empty()));
  }

  @Test
  void aMappedSegmentIsReservedBeforeItIsWritten() {
    VolumeId volume = cluster.create("v", 2 * GIB).id();
    assertThat(activity().reservedBytes()).containsOnly(entry("default", 0L));

    cluster.await(mds().metadata().segment(volume, cluster.open("v", "h").attachment(), 0, true));

    assertThat(activity().reservedBytes()).containsOnly(entry("default", GIB));
  }

  @Test
  void aRebuildCountsItsReplicasFromLeftToDone() {
    assertThat(activity().rebuild().left()).isZero();
    ChunkserverId drained = cluster.disk(1).id.orElseThrow();
    int replicas = cluster.await(mds().inspection().disks()).getFirst().copysets();
    cluster.await(mds().volumes().drain(drained, true));
    assertThat(activity().rebuild().left()).isEqualTo(replicas);
    assertThat(activity().rebuild().timeLeft()).isEmpty();

    cluster.until(
        () -> activity().rebuild().done() > 0 && !activity().rebuild().running().isEmpty());

    Rebuild rebuild = activity().rebuild();
    assertThat(rebuild.done() + rebuild.left()).isEqualTo(replicas);
    assertThat(rebuild.timeLeft()).isPresent();
    assertThat(rebuild.running())
        .allMatch(move -> move.from().equals(drained) && move.why().contains("drained"));
    cluster.until(() -> activity().rebuild().left() == 0);
    assertThat(activity().rebuild().running()).isEmpty();
  }
}
