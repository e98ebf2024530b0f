package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.ClusterRecovery.Losses;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.TestCluster.Disk;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.recovery.DiskRecoveryOrder;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.testkit.metastore.InMemoryMetaStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The only disk of a pool with one replica is lost. The default pool has three replicas. */
final class DeadCopysetsTest {
  private static final String SCRATCH = "scratch";
  private static final Pattern COPYSET_ID = Pattern.compile("\\bcopyset-(\\d+)");

  private final TestCluster cluster = TestCluster.started(3, 4);
  private final PoolAdmin admin = new PoolAdmin(cluster);
  private final SnapshotUser user = new SnapshotUser(cluster);
  private final Disk disk = addScratchPool();
  private final Volume damaged = admin.create("damaged", 2 * GIB, SCRATCH);

  private Disk addScratchPool() {
    cluster.await(admin.pools().createPool(SCRATCH, 1, FailureDomain.SERVER));
    Disk added = admin.addDisk(SCRATCH, "", 4096);
    admin.awaitCopysets();
    return added;
  }

  @BeforeEach
  void write() {
    user.volume("intact", 2 * GIB, "data", 0);
    user.write("damaged", "data", 0);
    cluster.awaitCurrentCopies();
  }

  @Test
  void rule67ARecoveryFromTheDisksEndsAndServesTheIntactPool() {
    recoverFromDisks();

    assertThat(admin.codes()).doesNotContain("METASTORE_RECOVERING", "COPYSET_NO_QUORUM");
    assertThat(user.read("intact", 0, 64)).containsExactly("data", FakeLayers.ZEROS);
    assertThat(damageReport()).contains("damaged").doesNotContain("intact");
    assertIsLost(cluster.open("damaged", "host"), 0);
  }

  @Test
  void rule67ASegmentThatWasMappedAfterTheCopyNeverReadsAsZeros() {
    user.write("damaged", "late", 64);

    recoverFromDisks();

    assertIsLost(cluster.open("damaged", "host"), 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void rule67TheLossIsRememberedIfTheMdsIsKilledDuringTheRecovery(int transaction) {
    user.write("damaged", "late", 64);
    loseDiskAndStore();
    AtomicInteger left = new AtomicInteger(transaction);
    cluster.store.failNext(
        InMemoryMetaStore.CommitFault.UNKNOWN_APPLIED,
        commit -> {
          if (commit.toString().contains("kurve/recovery") && left.decrementAndGet() == 0) {
            cluster.cutMdsOff();
          }
          return false;
        });
    startFromDisks();

    startFromDisks();

    assertIsLost(cluster.open("damaged", "host"), 1);
  }

  @Test
  void rule67ARecoveryFromAnExportNeedsItsOwnAcceptance() {
    MetadataCopy copy = cluster.exportMetadata();
    user.write("damaged", "late", 64);
    cluster.run(Duration.ofSeconds(3));
    cluster.stop(disk);
    cluster.importMetadata(copy);
    cluster.run(Duration.ofSeconds(12));
    var _ = cluster.mds.services().recovery().recover(Set.of(disk.id.orElseThrow()), true);
    cluster.run(Duration.ofSeconds(30));
    assertThat(admin.reasons()).singleElement().matches(r -> r.cure().contains("copyset recover"));

    giveUpCopysets();

    assertThat(cluster.recoverMetadata().findings()).anyMatch(line -> line.contains(SCRATCH));
    assertIsLost(cluster.open("damaged", "host"), 1);
  }

  @Test
  void rule67ACopysetLivesUntilItsDisksAreDeclaredLostAndTheLossIsAccepted() {
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    KurveException undeclared = cluster.refusal(recoverCopysets(true));
    assertThat(undeclared.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(undeclared.cure()).contains("kurve disk remove " + disk.id.orElseThrow());

    removeDisk();
    assertThat(cluster.await(recoverCopysets(false)).volumes()).containsExactly("damaged");
    cluster.restart(disk);
    cluster.run(Duration.ofSeconds(5));

    assertThat(cluster.await(recoverCopysets(true)).copysets()).isEmpty();
    assertThat(user.read("damaged", 0)).containsExactly("data");
  }

  @Test
  void rule67ACopysetLivesWhileAnyDiskReportsAReplica() {
    FakeChunkservers.FakeCopyset copyset = cluster.chunkservers.copyset(copysetOfDamaged());
    cluster.disk(1).outOfService = List.of(new OutOfService(copyset.key, "damaged", false));
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    removeDisk();

    assertThat(cluster.refusal(recoverCopysets(true)).text()).contains("disk-1");
  }

  @Test
  void rule67ADiskOfADeadCopysetNeverReturns() {
    acceptLoss();

    cluster.restart(disk);

    cluster.until(() -> disk.unconfirmed.isPresent());
  }

  @Test
  void rule67AnOrderMustNameAllCopysetsOfARemovedDisk() {
    Set<CopysetId> one = Set.of(copysetOfDamaged());
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    removeDisk();

    assertThat(
            List.of(recoverCopysets(true), recoverCopysets(one, false), recoverCopysets(one, true)))
        .map(cluster::refusal)
        .allSatisfy(refusal -> {
          assertThat(refusal.code()).isEqualTo(ErrorCode.REFUSED);
          assertThat(copysetsIn(refusal.cure())).containsAll(one).hasSizeGreaterThan(1);
        });

    cluster.restart(disk);
    cluster.run(Duration.ofSeconds(5));
    assertThat(user.read("damaged", 0)).containsExactly("data");
  }

  @Test
  void rule67ADiskThatIsSuspendedForOlderDataIsNotDeclaredLost() {
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    disk.seen = Disk.seen(0, 0, 0, 1);
    cluster.restart(disk);
    cluster.until(() -> disk.unconfirmed.isPresent());
    cluster.awaitCurrentCopies();
    recoverFromDisks();

    assertThat(cluster.refusal(recoverCopysets(true)).cure()).contains("kurve disk remove");

    removeDisk();
    giveUpCopysets();
    cluster.run(Duration.ofSeconds(30));
    assertIsLost(cluster.open("damaged", "host"), 0);
  }

  @Test
  void rule67ALeftoverDiskNameGivesNoCopysetUp() {
    loseDiskAndStore();

    startFromDisks("disk-4");

    assertThat(admin.reasons()).anyMatch(r -> r.cure().endsWith("--lost " + disk.id.orElseThrow()));
    cluster.restart(disk);
    cluster.run(Duration.ofSeconds(40));
    assertThat(user.read("damaged", 0)).containsExactly("data");
  }

  @Test
  void rule67ACompletelyMappedVolumeMayHaveGrownAfterTheCopy() {
    Disk survivor = admin.addDisk(SCRATCH, "", 8192);
    admin.awaitCopysets();
    cluster.run(Duration.ofMinutes(2));
    Volume full = admin.create("full", 16 * MIB, SCRATCH);
    user.write("full", "data", 0);
    CopysetId copyset = admin.chunks(volume -> volume.id().equals(full.id())).getFirst();
    assertThat(admin.votersOf(copyset)).containsExactly(survivor);
    cluster.awaitCurrentCopies();

    recoverFromDisks();

    assertThat(damageReport()).contains("full");
    assertThat(user.read("full", 0)).containsExactly("data");
  }

  @Test
  void rule67AnOriginThatNoCopysetKnowsIsMarkedInThePoolOfItsClone() {
    admin.addDisk(SCRATCH, "", 8192);
    admin.awaitCopysets();
    cluster.run(Duration.ofMinutes(2));
    MetadataCopy copy = cluster.exportMetadata();
    Volume origin = admin.create("origin", GIB, SCRATCH);
    user.clone(user.snapshot(origin, "s"), "clone");
    user.write("clone", "data", 0, 1, 2, 3);
    cluster.run(Duration.ofSeconds(3));
    cluster.stop(disk);
    cluster.importMetadata(copy);
    cluster.run(Duration.ofSeconds(12));
    var _ = cluster.mds.services().recovery().recover(Set.of(disk.id.orElseThrow()), true);
    cluster.run(Duration.ofSeconds(30));

    giveUpCopysets();
    cluster.run(Duration.ofSeconds(30));

    String name = VolumeRecord.recoveredName(origin.id());
    assertThat(cluster.await(user.volumes().info(name)).volume().pool()).isEqualTo(SCRATCH);
    assertIsLost(cluster.open(name, "host"), 0);
  }

  @Test
  void aWaitingFenceAndAWaitingPurgeEnd() {
    Volume deleted = admin.create("deleted", 16 * MIB, SCRATCH);
    user.write("deleted", "data", 0);
    Opened opened = cluster.open("damaged", "host");
    cluster.stop(disk);
    user.destroy(deleted);
    cluster.refusal(metadata().close("host", opened.attachment()));

    acceptLoss();

    cluster.until(() -> user.records("volume") == 2);
    assertThat(cluster.await(user.volumes().info("damaged")).attachments()).isEmpty();
  }

  @Test
  void rule67OnlyTheHoldersOfDamagedVolumesAreFenced() {
    CopysetId copyset = copysetOfDamaged();
    Opened opened = cluster.open("damaged", "host");
    Opened intact = cluster.open("intact", "host");

    acceptLoss();

    assertThat(
            cluster.await(
                metadata().renew("host", List.of(opened.attachment(), intact.attachment()))))
        .containsExactly(opened.attachment());
    cluster.run(Duration.ofSeconds(10));
    assertThat(cluster.await(user.volumes().info("damaged")).attachments()).isEmpty();
    assertIsLost(cluster.open("damaged", "host"), 0);
    assertThat(cluster.await(metadata().placements(List.of(copyset))))
        .singleElement()
        .matches(placement -> placement.members().isEmpty());
  }

  @Test
  void withCurrentMetadataAnUnwrittenVolumeIsIntactAndUsesANewDisk() {
    admin.create("unwritten", GIB, SCRATCH);

    acceptLoss();
    admin.addDisk(SCRATCH, "", 4096);
    admin.awaitCopysets();

    assertThat(damageReport()).doesNotContain("unwritten");
    user.write("unwritten", "data", 0);
    assertThat(user.read("unwritten", 0, 1)).containsExactly("data", FakeLayers.ZEROS);
    cluster.run(Duration.ofMinutes(1));
    assertIsLost(cluster.open("damaged", "host"), 0);
  }

  @Test
  void damageIsNeitherSnapshottedNorCloned() {
    Snapshot snapshot = user.snapshot(damaged, "before");

    acceptLoss();

    assertThat(
            List.<CompletionStage<?>>of(
                user.startSnapshot(damaged, "after"),
                user.service().createReader("reader", snapshot.id()),
                user.service().cloneVolume("clone", SnapshotUser.cloneOf(snapshot, "clone"))))
        .allMatch(call -> cluster.refusal(call).code() == ErrorCode.DATA_LOST);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theDamagedVolumesAndTheirPoolCanBeDeleted(boolean losesMetadata) {
    Snapshot snapshot = user.snapshot(damaged, "s");
    Volume clone = user.clone(snapshot, "clone");
    cluster.awaitCurrentCopies();
    if (losesMetadata) {
      recoverFromDisks();
      cluster.await(user.volumes().confirmClock());
    } else {
      acceptLoss();
    }

    user.delete(snapshot);
    user.destroy(damaged);
    cluster.await(user.service().flatten(clone.id()));
    cluster.until(() -> user.records("volume") == 2);
    user.destroy(clone);
    cluster.until(() -> user.records("volume") == 1);
    cluster.await(admin.pools().removePool(SCRATCH));

    assertThat(admin.reasons()).isEmpty();
  }

  @Test
  void aDamagedFileSystemIsNamedAndCanBeDeleted() {
    var _ = new FakeMetaserver(cluster, "m-1");
    cluster.run(Duration.ofSeconds(3));
    FileSystems files = cluster.mds.services().fileSystems();
    long id =
        cluster
            .await(files.createFileSystem("r", FileSystemFixture.wanted("files", Optional.empty())))
            .id();
    for (int number = 1; number <= 3; number++) {
      cluster.stop(cluster.disk(number));
      ChunkserverId lost = cluster.disk(number).id.orElseThrow();
      cluster.await(cluster.mds.services().maintenance().removeDisk(lost));
    }
    cluster.run(Duration.ofSeconds(12));
    giveUpCopysets();
    assertThat(damageReport()).contains("file system files");

    cluster.await(files.deleteFileSystem(id, Optional.of(Duration.ZERO), true));

    cluster.until(() -> user.records("volume") == 2);
  }

  @Test
  void rule67TheOrderEndsOnlyWhenTheHoldersAreFenced() {
    Opened opened = cluster.open("damaged", "host");
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    removeDisk();
    // A lease for "not mapped" makes the fence take a moment.
    assertThat(user.segment(opened, 64, false)).isEmpty();
    Set<CopysetId> named = copysetsIn(cluster.refusal(recoverCopysets(true)).cure());

    cluster.await(recoverCopysets(named, true));

    assertThat(cluster.await(user.volumes().info("damaged")).attachments()).isEmpty();
    assertThat(cluster.await(recoverCopysets(named, true)).volumes()).containsExactly("damaged");
  }

  @Test
  void rule67ThePreviewHasTheCommandThatIsTooLongForAnError() {
    TestCluster large = TestCluster.started(3, 150);
    for (Disk lost : large.disks.values()) {
      large.stop(lost);
      large.await(large.mds.services().maintenance().removeDisk(lost.id.orElseThrow()));
    }
    large.run(Duration.ofSeconds(12));
    ClusterRecovery recovery = large.mds.services().recovery();
    assertThat(large.refusal(recovery.recoverCopysets(Set.of(), true)).cure())
        .hasSizeLessThan(1500)
        .contains("the command that `kurve copyset recover` prints");

    String first = large.await(recovery.recoverCopysets(Set.of(), false)).copysets().getFirst();
    large.await(recovery.recoverCopysets(copysetsIn(first), true));

    assertThat(copysetsIn(first)).hasSize(150);
    assertThat(large.await(recovery.recoverCopysets(Set.of(), false)).copysets()).isEmpty();
  }

  private void loseDiskAndStore() {
    cluster.stop(disk);
    cluster.cutMdsOff();
    cluster.store = new InMemoryMetaStore(cluster.loop);
  }

  private void startFromDisks() {
    startFromDisks(disk.id.orElseThrow().toString());
  }

  private void startFromDisks(String lost) {
    cluster.cutMdsOff();
    cluster
        .replaceMds()
        .startFromDisks(new DiskRecoveryOrder(TestCluster.CLUSTER, Set.of(lost), true));
    cluster.run(Duration.ofSeconds(40));
  }

  private void recoverFromDisks() {
    loseDiskAndStore();
    startFromDisks();
  }

  private void acceptLoss() {
    cluster.stop(disk);
    cluster.run(Duration.ofSeconds(12));
    removeDisk();
    giveUpCopysets();
  }

  private void removeDisk() {
    cluster.await(cluster.mds.services().maintenance().removeDisk(disk.id.orElseThrow()));
  }

  private CompletionStage<Losses> recoverCopysets(boolean confirmed) {
    return recoverCopysets(Set.of(), confirmed);
  }

  private CompletionStage<Losses> recoverCopysets(Set<CopysetId> named, boolean confirmed) {
    return cluster.mds.services().recovery().recoverCopysets(named, confirmed);
  }

  private void giveUpCopysets() {
    String remedy = cluster.refusal(recoverCopysets(true)).cure();
    cluster.await(recoverCopysets(copysetsIn(remedy), true));
  }

  static Set<CopysetId> copysetsIn(String text) {
    return COPYSET_ID
        .matcher(text)
        .results()
        .map(match -> new CopysetId(Long.parseLong(match.group(1))))
        .collect(Collectors.toSet());
  }

  private CopysetId copysetOfDamaged() {
    return admin.chunks(volume -> volume.id().equals(damaged.id())).getFirst();
  }

  private String damageReport() {
    return admin.reasons().stream()
        .filter(reason -> reason.code().equals("VOLUMES_DAMAGED"))
        .map(Reason::text)
        .findFirst()
        .orElseThrow();
  }

  private void assertIsLost(Opened opened, long segment) {
    for (boolean allocate : List.of(false, true)) {
      CompletionStage<?> mapping =
          metadata().segment(opened.volume().id(), opened.attachment(), segment, allocate);
      assertThat(cluster.refusal(mapping).code()).isEqualTo(ErrorCode.DATA_LOST);
    }
  }

  private MetadataService metadata() {
    return cluster.mds.services().metadata();
  }
}
