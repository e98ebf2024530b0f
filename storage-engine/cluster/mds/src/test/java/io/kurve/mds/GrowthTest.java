package io.kurve.mds;

import static io.kurve.core.metadata.Pool.DEFAULT;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.record.Keys;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Copysets are added as disks are. */
@Tag("slow")
class GrowthTest {
  private static void addDisks(PoolAdmin admin, int count, int slots) {
    IntStream.range(0, count).forEach(_ -> admin.addDisk(DEFAULT, "", slots));
    admin.awaitCopysets();
  }

  @Test
  void upToSevenDisksKeepTheirCopysets() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(3, 16));

    addDisks(admin, 4, 512);
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(16);

    addDisks(admin, 1, 512);
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(21);
  }

  @Test
  void copysetsThatElectTheirFirstLeaderDoNotStallTheCluster() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(7, 16));
    admin.addDisk(DEFAULT, "", 512);

    admin.cluster.until(() -> admin.cluster.chunkservers.copysets.size() > 16);

    assertThat(admin.codes()).isEmpty();
    assertThat(admin.pool(DEFAULT).health()).isEqualTo(ClusterInspection.Health.OK);
  }

  @Test
  void anExplicitNumberHoldsUntilTheClusterGrows() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(9, 6));
    admin.awaitCopysets();
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(6);

    addDisks(admin, 1, 512);
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(33);
  }

  @Test
  void anExplicitNumberHoldsEvenIfItLeavesDisksEmpty() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(6, 1));
    admin.awaitCopysets();
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(1);

    addDisks(admin, 1, 512);
    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(3);
  }

  @Test
  void theFortyNinthDiskGetsCopysetsAndData() {
    PoolAdmin admin = PoolAdmin.bootstrapped(48, 3, FailureDomain.SERVER);
    addDisks(admin, 48, 512);
    assertThat(admin.disks()).extracting(DiskInfo::copysets).containsOnly(30);
    assertThat(admin.disks()).allMatch(disk -> disk.leaders() > 0);

    addDisks(admin, 1, 512);
    admin.fill(admin.create("v", 4 * GIB, DEFAULT));

    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(490);
    assertThat(admin.disks().getLast().copysets()).isGreaterThanOrEqualTo(10);
    assertThat(admin.fillPercent().getMin()).isPositive();
  }

  @Test
  void growthGivesNoDiskMoreThanAHundredReplicas() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(3, 16));

    IntStream.range(0, 18)
        .forEach(disk -> admin.addDisk("server-" + (disk % 2 + 1), DEFAULT, "", 512));
    admin.awaitCopysets();

    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(100);
  }

  @Test
  void aClusterOfFormat1GrowsWithRecordsThatTheReleaseCanRead() {
    PoolAdmin admin = new PoolAdmin(TestCluster.startedInFormatOne(3, 16));

    IntStream.range(0, 6).forEach(disk -> admin.addDisk(DEFAULT, "zone-" + disk, 512));
    admin.awaitCopysets();
    admin.fill(admin.create("v", GIB, DEFAULT));

    assertThat(admin.pool(DEFAULT).copysets()).isEqualTo(27);
    assertThat(admin.cluster.store.contents())
        .filteredOn(entry -> entry.key().startsWith(Keys.ALL) && !entry.key().equals(Keys.GATE))
        .allSatisfy(entry -> {
          byte[] record = entry.value().toArray();
          assertThat((int) record[1]).as("the kind of %s", entry.key()).isLessThanOrEqualTo(17);
          assertThat((int) record[2]).as("the version of %s", entry.key()).isLessThanOrEqualTo(2);
        });
  }

  @Test
  void anAttachedVolumeTakesItsGrantItsSnapshotsAndItsFenceToNewCopysets() {
    PoolAdmin admin = new PoolAdmin(TestCluster.started(3, 16));
    TestCluster cluster = admin.cluster;
    SnapshotUser user = new SnapshotUser(cluster);
    Set<CopysetId> old = Set.copyOf(cluster.chunkservers.copysets.keySet());
    Volume volume = user.volume("v", 2 * GIB, "first", 0);
    Snapshot before = user.snapshot(volume, "before");
    Opened opened = cluster.open("v", "host");
    addDisks(admin, 9, 512);

    assertThat(user.write(opened, 64, "second")).isTrue();
    Snapshot after = user.snapshot(volume, "after");
    assertThat(user.write(opened, 64, "third")).isTrue();
    assertThat(user.segment(opened, 64, false).orElseThrow().copysets().getFirst()).isNotIn(old);
    cluster.await(user.volumes().fence(opened.attachment()));

    assertThat(cluster.chunkservers.copysets.values())
        .noneMatch(copyset -> copyset.admits(volume.id(), opened.attachment()));
    assertThat(user.read(before, 0, 64)).containsExactly("first", FakeLayers.ZEROS);
    assertThat(user.read(after, 0, 64)).containsExactly("first", "second");
    assertThat(user.read("v", 0, 64)).containsExactly("first", "third");
  }
}
