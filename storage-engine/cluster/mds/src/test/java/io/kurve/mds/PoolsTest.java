package io.kurve.mds;

import static io.kurve.core.metadata.Pool.DEFAULT;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.volume.VolumeRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A default pool on disks 1 to 3, beside other pools. */
@Tag("slow")
class PoolsTest {
  private static final long SMALL_DISK_BYTES = 252L * Geometry.CHUNK_BYTES;

  private final TestCluster cluster = TestCluster.started(3, 4);
  private final PoolAdmin admin = new PoolAdmin(cluster);
  private final SnapshotUser user = new SnapshotUser(cluster);

  /** With two replicas, on disks 4 and 5. */
  private void createSsd() {
    cluster.await(admin.pools().createPool("ssd", 2, FailureDomain.SERVER));
    admin.addDisk("server-1", "ssd", "", 256);
    admin.addDisk("server-2", "ssd", "", 256);
    admin.awaitCopysets();
  }

  private ErrorCode code(CompletionStage<?> call) {
    return cluster.refusal(call).code();
  }

  private void drain(int disk) {
    cluster.await(user.volumes().drain(cluster.disk(disk).replica().chunkserver(), true));
  }

  private List<Reason> reasons(String code) {
    return admin.reasons().stream().filter(reason -> reason.code().equals(code)).toList();
  }

  private void assertDataStaysInItsPool() {
    for (String pool : List.of(DEFAULT, "ssd")) {
      assertThat(Set.copyOf(admin.chunks(volume -> volume.pool().equals(pool))))
          .isNotEmpty()
          .allSatisfy(copyset ->
              assertThat(admin.votersOf(copyset))
                  .extracting(disk -> disk.labels.pool())
                  .containsOnly(pool)
                  .hasSize(admin.pool(pool).replicas()));
    }
  }

  @Test
  void eachPoolHasItsOwnReplicasCapacityAndHealth() {
    createSsd();
    admin.fill(admin.create("fast", SMALL_DISK_BYTES, "ssd"));
    admin.fill(admin.create("slow", GIB, DEFAULT));
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(2));

    assertThat(admin.pool("ssd"))
        .isEqualTo(
            new Pool(
                "ssd",
                2,
                FailureDomain.SERVER,
                2,
                2,
                16,
                1,
                Health.DEGRADED,
                SMALL_DISK_BYTES,
                0,
                0,
                Optional.of(20)));
    assertThat(admin.pool(DEFAULT).health()).isEqualTo(Health.OK);
    assertThat(cluster.await(cluster.mds.services().inspection().status()).capacityBytes())
        .isEqualTo(3 * SMALL_DISK_BYTES);
    assertThat(cluster.refusal(user.volumes().resize("fast", 4 * GIB)).text())
        .contains("larger than pool ssd");
    assertDataStaysInItsPool();

    cluster.stop(cluster.disk(4));
    cluster.run(Duration.ofSeconds(5));
    assertThat(admin.pool("ssd").health()).isEqualTo(Health.STALLED);
    assertThat(admin.pool(DEFAULT).health()).isEqualTo(Health.OK);
    admin.fill(admin.create("unaffected", GIB, DEFAULT));
  }

  @Test
  void rule54AReplicaMovesOnlyToADiskOfItsPool() {
    createSsd();
    admin.fill(admin.create("fast", GIB, "ssd"));
    admin.fill(admin.create("slow", GIB, DEFAULT));
    admin.addDisk("ssd", "", 4096);
    drain(1);
    cluster.run(Duration.ofSeconds(10));
    assertThat(admin.codes()).containsExactly("NO_DISK_TO_MOVE_TO");

    admin.addDisk(DEFAULT, "", 512);
    cluster.until(() -> admin.codes().isEmpty());

    assertDataStaysInItsPool();
  }

  @Test
  void eachPoolReportsItsOwnStuckDrainAtOnce() {
    createSsd();
    drain(1);
    drain(4);

    assertThat(admin.codes()).containsExactly("NO_DISK_TO_MOVE_TO");
    assertThat(admin.reasons())
        .satisfiesExactly(
            reason -> assertStuckDrain(reason, DEFAULT, 1, "4 of 4 copysets"),
            reason -> assertStuckDrain(reason, "ssd", 4, "16 of 16 copysets"));
  }

  private void assertStuckDrain(Reason reason, String pool, int disk, String copysets) {
    assertThat(reason.text()).startsWith("the drain of disk-" + disk).contains(copysets);
    assertThat(reason.cure())
        .startsWith("add a disk to pool " + pool + ", on a server that")
        .endsWith("`kurve disk undrain " + cluster.disk(disk).replica().chunkserver() + "`");
  }

  @Test
  void reasonsAboutOneCopysetAreInTheSingular() {
    PoolAdmin small = new PoolAdmin(TestCluster.started(3, 1));
    small.cluster.stop(small.cluster.disk(3));
    small.cluster.run(Duration.ofSeconds(10));
    assertThat(small.reasons())
        .anyMatch(reason -> reason.text().startsWith("1 of 1 copyset is missing a replica"));

    small.cluster.stop(small.cluster.disk(2));
    small.cluster.run(Duration.ofSeconds(10));
    assertThat(small.reasons())
        .anyMatch(
            reason -> reason.text().startsWith("1 of 1 copyset has no majority of its disks"));
  }

  @Test
  void movingReplicasAreReportedWithTheirPools() {
    createSsd();
    admin.addDisk("ssd", "", 256);
    admin.addDisk(DEFAULT, "", 512);
    admin.awaitCopysets();

    drain(4);
    assertThat(reasons("REPLICAS_MOVING")).extracting(Reason::object).containsExactly("pool ssd");
    drain(1);
    assertThat(reasons("REPLICAS_MOVING"))
        .extracting(Reason::object)
        .containsExactly("pools default, ssd");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aDiskIsDrainedInAPoolWithFewerThanThreeReplicas(int replicas) {
    cluster.await(admin.pools().createPool("ssd", replicas, FailureDomain.SERVER));
    IntStream.range(0, 3).forEach(_ -> admin.addDisk("ssd", "", 256));
    admin.awaitCopysets();
    admin.fill(admin.create("fast", GIB, "ssd"));
    ReplicaId drained = cluster.disk(4).replica();

    drain(4);

    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .noneMatch(copyset -> copyset.replicas.contains(drained)));
    assertThat(Set.copyOf(admin.chunks(_ -> true)))
        .allSatisfy(copyset -> assertThat(admin.votersOf(copyset)).hasSize(replicas));
  }

  @Test
  void aMoveWhoseOnlyReplicaIsDownHoldsUpNoOtherMove() {
    cluster.await(admin.pools().createPool("ssd", 1, FailureDomain.SERVER));
    IntStream.range(0, 3).forEach(_ -> admin.addDisk("ssd", "", 256));
    admin.awaitCopysets();
    ReplicaId drained = cluster.disk(5).replica();
    drain(4);
    cluster.stop(cluster.disk(4));
    cluster.run(Duration.ofSeconds(15));

    drain(5);

    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .noneMatch(copyset -> copyset.membership.voters().contains(drained)));
    assertThat(cluster.chunkservers.copysets.values())
        .anyMatch(copyset -> copyset.membership.voters().contains(cluster.disk(4).replica()));
  }

  @Test
  void clonesReadersAndRollbacksStayInTheirSourcesPool() {
    createSsd();
    user.volume("slow", GIB, "text", 0);
    Volume volume = admin.create("v", GIB / 2, "ssd");
    user.write("v", "old", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    Function<String, NewClone> into =
        pool ->
            new NewClone(
                "c",
                new Snapshots.Source.OfSnapshot(snapshot.id()),
                Optional.of(GIB + GIB / 2),
                Optional.empty(),
                Optional.empty(),
                Optional.of(pool));

    KurveException refusal = cluster.refusal(user.service().cloneVolume("r", into.apply(DEFAULT)));
    assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(refusal.text()).contains("can't be in pool default", "which is in pool ssd");

    assertThat(
            List.of(
                cluster.await(user.service().cloneVolume("r", into.apply("ssd"))),
                user.clone(volume, "d"),
                user.reader(snapshot),
                user.rollBack(snapshot)))
        .extracting(Volume::pool)
        .containsOnly("ssd");
    user.write("c", "new", 64);
    assertDataStaysInItsPool();
  }

  @Test
  void aFileSystemHasItsVolumesInItsPool() {
    createSsd();
    var unserved =
        cluster
            .mds
            .services()
            .fileSystems()
            .createFileSystem(
                "r",
                new FileSystems.NewFileSystem(
                    "home",
                    GIB,
                    Optional.empty(),
                    SharedFileSystem.CacheMode.THROUGH,
                    Optional.empty(),
                    "ssd"));

    assertThat(cluster.refusal(unserved).text()).startsWith("the MDS is waiting for a metaserver");
    assertThat(cluster.await(cluster.mds.services().fileSystems().fileSystemByName("home")).pool())
        .isEqualTo("ssd");
    assertThat(admin.pool("ssd").volumes()).isEqualTo(2);
    assertThat(admin.pool(DEFAULT).volumes()).isZero();
  }

  @Test
  void aPoolWithoutDisksDegradesTheClusterAndTakesNoVolume() {
    Pool created = cluster.await(admin.pools().createPool("hdd", 3, FailureDomain.SERVER));

    assertThat(cluster.await(admin.pools().createPool("hdd", 3, FailureDomain.SERVER)))
        .isEqualTo(created);
    assertThat(admin.codes()).containsExactly("POOL_NEEDS_DISKS");
    assertThat(code(admin.startCreate("v", GIB, "hdd"))).isEqualTo(ErrorCode.UNAVAILABLE);
  }

  @Test
  void theDefaultPoolMayStayWithoutDisks() {
    PoolAdmin other = PoolAdmin.bootstrapped(3, 3, FailureDomain.SERVER);
    other.cluster.await(other.pools().createPool("ssd", 3, FailureDomain.SERVER));
    IntStream.range(0, 3).forEach(_ -> other.addDisk("ssd", "", 512));
    other.awaitCopysets();

    other.fill(other.create("v", GIB, "ssd"));
    assertThat(other.codes()).isEmpty();
  }

  @Test
  void badRequestsAreRefused() {
    createSsd();
    admin.create("v", GIB, "ssd");

    for (String name : List.of("", "SSD", "a/b", "-a", "a".repeat(64))) {
      assertThat(code(admin.pools().createPool(name, 3, FailureDomain.SERVER)))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);
      assertThat(code(admin.startCreate("w", GIB, name))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
    assertThat(code(admin.pools().createPool("a", 0, FailureDomain.SERVER)))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(code(admin.pools().createPool("a", 8, FailureDomain.SERVER)))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(code(admin.pools().createPool("ssd", 3, FailureDomain.SERVER)))
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(code(admin.startCreate("v", GIB, DEFAULT)))
        .as("the same request id")
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(code(admin.startCreate("w", GIB, "nvme"))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(code(admin.pools().setFailureDomain("nvme", FailureDomain.ZONE)))
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(code(admin.pools().removePool("nvme"))).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(code(admin.pools().removePool(DEFAULT))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    IntStream.range(2, Pools.MOST_POOLS)
        .forEach(i -> cluster.await(admin.pools().createPool("p" + i, 1, FailureDomain.SERVER)));
    assertThat(cluster.refusal(admin.pools().createPool("more", 1, FailureDomain.SERVER)).text())
        .contains("at most 32 pools");
  }

  @Test
  void aClusterOfFormat1HasOnlyTheDefaultPool() {
    PoolAdmin old = new PoolAdmin(TestCluster.startedInFormatOne(3, 4));

    assertThat(old.cluster.refusal(old.pools().createPool("ssd", 3, FailureDomain.SERVER)).cure())
        .contains("kurve cluster upgrade");
    assertThat(old.cluster.await(old.pools().listPools()))
        .extracting(Pool::name)
        .containsExactly(DEFAULT);
  }

  @Test
  void rule54ADiskJoinsOnlyAKnownPoolAndKeepsItWhileItHoldsReplicas() {
    createSsd();
    Disk stranger = admin.addDisk("nvme", "", 512);
    cluster.disk(4).labels = DiskLabels.DEFAULT;
    cluster.restart(cluster.disk(4));
    cluster.run(Duration.ofSeconds(2));

    assertThat(stranger.unconfirmed.orElseThrow()).contains("pool nvme does not exist");
    assertThat(cluster.disk(4).unconfirmed.orElseThrow()).contains("start it with --pool ssd");

    cluster.disk(4).labels = new DiskLabels("ssd", Optional.empty());
    cluster.disk(4).unconfirmed = Optional.empty();
    cluster.until(() -> admin.codes().isEmpty());
  }

  @Test
  void aPoolIsRemovedOnlyWithoutVolumesAndDisksAndItsDisksCanJoinAnother() {
    createSsd();
    Volume volume = admin.create("v", GIB, "ssd");
    cluster.await(user.volumes().delete(volume.id(), Optional.of(Duration.ofHours(1))));
    assertThat(cluster.refusal(admin.pools().removePool("ssd")).text())
        .contains("still has 1 volume: v");
    user.destroy(volume);
    cluster.run(Duration.ofSeconds(2));
    drain(4);
    assertThat(cluster.refusal(admin.pools().removePool("ssd")).text())
        .contains("still has 1 disk: disk-5");
    drain(5);

    cluster.await(admin.pools().removePool("ssd"));

    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
                .filter(copyset -> !copyset.replicas.isEmpty())
                .count()
            == 4);
    assertThat(cluster.await(admin.pools().listPools()))
        .extracting(Pool::name)
        .containsExactly(DEFAULT);
    assertThat(admin.disks())
        .filteredOn(disk -> disk.pool().isEmpty())
        .extracting(disk -> disk.diskName())
        .containsExactly("disk-4", "disk-5");
    cluster.disk(4).labels = DiskLabels.DEFAULT;
    cluster.restart(cluster.disk(4));
    cluster.run(Duration.ofSeconds(3));
    assertThat(admin.pool(DEFAULT).disks()).isEqualTo(4);
    assertThat(admin.codes()).isEmpty();
  }

  @Test
  void aRecoveryFindsAPoolItsDisksAndItsVolumesThatAreNewerThanTheCopy() {
    MetadataCopy copy = cluster.exportMetadata();
    createSsd();
    Volume volume = admin.create("v", GIB, "ssd");
    user.write("v", "text", 0);
    cluster.run(Duration.ofSeconds(10));
    cluster.importMetadata(copy);

    cluster.recoverMetadata();

    String name = VolumeRecord.recoveredName(volume.id());
    assertThat(admin.pool("ssd"))
        .extracting(Pool::replicas, Pool::disks, Pool::copysets)
        .containsExactly(2, 2, 16);
    assertThat(cluster.await(user.volumes().info(name)).volume().pool()).isEqualTo("ssd");
    assertThat(user.read(name, 0)).containsExactly("text");
  }

  @Test
  void rule54ARecoveryAcceptsNeitherAWrongPoolNorANewDiskOfAnUnknownPool() {
    createSsd();
    MetadataCopy copy = cluster.exportMetadata();
    user.volume("v", GIB, "text", 0);
    cluster.run(Duration.ofSeconds(10));
    cluster.importMetadata(copy);
    // The MDS first raises its term above those that the disks have seen, and is elected again.
    assertThat(cluster.refusal(cluster.mds.services().recovery().recover(Set.of(), true)).code())
        .isEqualTo(ErrorCode.NOT_LEADER);
    // Without this disk the copysets of its pool have no leader, so the recovery waits.
    Disk disk = cluster.disk(4);
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(5));

    disk.labels = DiskLabels.DEFAULT;
    cluster.restart(disk);
    Disk stranger = admin.addDisk("nvme", "", 512);
    cluster.run(Duration.ofSeconds(2));

    assertThat(cluster.await(cluster.mds.services().recovery().recover(Set.of(), true)).waitsFor())
        .isPresent();
    assertThat(disk.unconfirmed.orElseThrow()).contains("start it with --pool ssd");
    assertThat(stranger.unconfirmed.orElseThrow()).contains("pool nvme does not exist");

    disk.labels = new DiskLabels("ssd", Optional.empty());
    disk.unconfirmed = Optional.empty();
    cluster.recoverMetadata();
    assertThat(admin.pool("ssd")).extracting(Pool::disks, Pool::copysets).containsExactly(2, 16);
  }

  @Test
  void rule54ARecoveryWaitsForADiskThatIsNewerThanTheCopyAndNamesAWrongPool() {
    MetadataCopy copy = cluster.exportMetadata();
    createSsd();
    admin.create("v", GIB, "ssd");
    user.write("v", "text", 0);
    cluster.run(Duration.ofSeconds(10));
    Disk disk = cluster.disk(4);
    cluster.stop(disk);
    cluster.importMetadata(copy);
    disk.labels = DiskLabels.DEFAULT;
    cluster.restart(disk);
    assertThat(code(cluster.mds.services().recovery().recover(Set.of(), true)))
        .isEqualTo(ErrorCode.NOT_LEADER);
    cluster.run(Duration.ofSeconds(20));

    assertThat(cluster.await(cluster.mds.services().recovery().recover(Set.of(), true)).waitsFor())
        .get(STRING)
        .contains("--pool", "disk-4", "(pool default)", "disk-5", "(pool ssd)");

    disk.labels = new DiskLabels("ssd", Optional.empty());
    cluster.restart(disk);
    cluster.recoverMetadata();
    assertThat(admin.pool("ssd")).extracting(Pool::disks, Pool::copysets).containsExactly(2, 16);
    assertThat(admin.pool(DEFAULT)).extracting(Pool::disks, Pool::copysets).containsExactly(3, 4);
  }
}
