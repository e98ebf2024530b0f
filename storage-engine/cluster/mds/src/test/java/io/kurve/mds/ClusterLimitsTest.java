package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterLimitsTest {
  private static final long TIB = 1024 * GIB;

  private static SyntheticCluster started(int volumes) {
    SyntheticCluster cluster = new SyntheticCluster(6, volumes, 0);
    cluster.mds.start();
    cluster.await(cluster.mds.inPlace());
    cluster.run(1);
    return cluster;
  }

  private static Volume create(SyntheticCluster cluster, String name, long bytes) {
    return cluster.await(
        cluster.mds.services().volumes().create(name, VolumeFixture.request(name, bytes)));
  }

  @Test
  void theLastVolumeIsCreatedAndTheListFitsOneMessage() {
    SyntheticCluster cluster = started(ClusterLimits.MAX_VOLUMES - 1);
    Volume last = create(cluster, "last", GIB);

    assertThatThrownBy(() -> create(cluster, "more", GIB))
        .hasMessageContaining("volume more would exceed the cluster's limit of 20000 volumes");
    assertThat(create(cluster, "last", GIB)).as("a retry").isEqualTo(last);
    VolumeAdmin volumes = cluster.mds.services().volumes();
    assertThat(cluster.await(volumes.resize("last", 2 * GIB)).sizeBytes()).isEqualTo(2 * GIB);
    int bytes =
        cluster.await(volumes.list()).stream()
            .mapToInt(use -> VolumeMessages.use(use).getSerializedSize())
            .sum();
    // The name appears twice with up to 63 bytes, and the host's with up to 253.
    assertThat(bytes + ClusterLimits.MAX_VOLUMES * (2 * 63 + 253)).isLessThan(16 << 20);
  }

  @Test
  void volumesTotalAtMostTwoPib() {
    SyntheticCluster cluster = started(0);
    VolumeAdmin volumes = cluster.mds.services().volumes();
    cluster.await(
        volumes.changePolicy(new VolumeAdmin.PolicyChange(Optional.of(10_000), Optional.empty())));
    for (int number = 0; number < 128; number++) {
      create(cluster, "v" + number, 16 * TIB);
    }

    assertThatThrownBy(() -> create(cluster, "more", GIB)).hasMessageContaining("2 PiB of volumes");
    assertThatThrownBy(() -> cluster.await(volumes.resize("v0", 17 * TIB)))
        .hasMessageContaining("2 PiB of volumes");
  }

  @Test
  void aDiskBeyondTheLimitIsRefusedUntilAnotherIsRemoved() {
    TestCluster cluster = TestCluster.started(3, 1);
    List<TestCluster.Disk> added =
        IntStream.rangeClosed(4, ClusterLimits.MAX_DISKS + 1)
            .mapToObj(number -> new TestCluster.Disk(new StoreId(new UUID(0, number)), "server-1"))
            .toList();
    added.forEach(cluster::register);
    cluster.run(Duration.ofMillis(100));
    assertThat(added).filteredOn(disk -> disk.id.isEmpty()).containsExactly(added.getLast());
    assertThat(cluster.refusal(cluster.register(added.getLast())).text()).contains("1000 disks");

    cluster.await(
        cluster.mds.services().maintenance().removeDisk(added.getFirst().id.orElseThrow()));
    cluster.await(cluster.register(added.getLast()));
    assertThat(added.getLast().id).isPresent();
  }

  @Test
  void snapshotsAreLimited() {
    ClusterLimits.checkSnapshots("last", ClusterLimits.MAX_SNAPSHOTS);
    assertThatThrownBy(() -> ClusterLimits.checkSnapshots("more", ClusterLimits.MAX_SNAPSHOTS + 1))
        .hasMessageContaining("50000 snapshots");
  }
}
