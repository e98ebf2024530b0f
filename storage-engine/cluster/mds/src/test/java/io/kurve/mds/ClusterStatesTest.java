package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What the cluster says of itself, and capacity, by virtual time. */
class ClusterStatesTest {
  private final TestCluster cluster = TestCluster.started(3, 16);

  private ClusterStatus status() {
    return cluster.await(cluster.mds.services().inspection().status());
  }

  private List<String> codes() {
    return status().reasons().stream().map(Reason::code).toList();
  }

  private DiskState state(int disk) {
    return cluster.await(cluster.mds.services().inspection().disks()).get(disk - 1).state();
  }

  @Test
  void aHealthyClusterSaysSoAndBalancesItsLeaders() {
    assertThat(status().health()).isEqualTo(Health.OK);
    assertThat(status().reasons()).isEmpty();
    assertThat(status().capacityBytes()).isEqualTo((512L - 8) * (16 << 20));
    assertThat(cluster.await(cluster.mds.services().inspection().copysets())).hasSize(16);
    assertThat(cluster.await(cluster.mds.services().inspection().disks()))
        .allMatch(disk -> disk.copysets() == 16 && disk.leaders() >= 5);
  }

  @Test
  void aSilentDiskIsUnstableThenOfflineThenOnlineAgain() {
    cluster.stop(cluster.disk(1));
    assertThat(state(1)).isEqualTo(DiskState.ONLINE);
    cluster.run(Duration.ofSeconds(4));
    assertThat(state(1)).isEqualTo(DiskState.UNSTABLE);
    assertThat(codes()).containsExactly("DISK_UNSTABLE", "COPYSET_DEGRADED");
    cluster.run(Duration.ofSeconds(8));
    assertThat(state(1)).isEqualTo(DiskState.OFFLINE);
    assertThat(codes()).containsExactly("DISK_OFFLINE", "COPYSET_DEGRADED");
    assertThat(status().health()).isEqualTo(Health.DEGRADED);
    cluster.restart(cluster.disk(1));
    cluster.run(Duration.ofSeconds(3));
    assertThat(status().health()).isEqualTo(Health.OK);
  }

  @Test
  void twoDisksAwayIsAStallWithOneLineForAllCopysets() {
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(12));
    assertThat(status().health()).isEqualTo(Health.STALLED);
    assertThat(codes()).containsExactly("COPYSET_NO_QUORUM", "DISK_OFFLINE", "DISK_OFFLINE");
    assertThat(status().reasons().getFirst().text()).contains("16 of 16", "disk-1", "disk-2");
    Volume volume = cluster.create("v", GIB);
    Opened opened = cluster.open("v", "h");
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .segment(volume.id(), opened.attachment(), 0, true))
                .code())
        .isEqualTo(ErrorCode.UNAVAILABLE);
  }

  /** Else a host's look-ups would take all places there are, and its leases run out. */
  @Test
  void aLookUpDoesNotWaitForACopysetWithoutAQuorum() {
    Volume volume = cluster.create("v", GIB);
    Opened first = cluster.open("v", "h");
    cluster.await(
        cluster.mds.services().metadata().segment(volume.id(), first.attachment(), 0, true));
    cluster.await(cluster.mds.services().metadata().close("h", first.attachment()));
    Opened second = cluster.open("v", "h");
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(4));
    long asked = cluster.loop.nanoTime();
    KurveException refusal =
        cluster.refusal(
            cluster.mds.services().metadata().segment(volume.id(), second.attachment(), 0, false));
    assertThat(refusal.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(cluster.loop.nanoTime() - asked).isLessThan(Duration.ofSeconds(1).toNanos());
  }

  @Test
  void twoDisksThatMissHeartbeatsAreAStallLongBeforeTheyAreOffline() {
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(4));
    assertThat(codes()).containsExactly("COPYSET_NO_QUORUM", "DISK_UNSTABLE", "DISK_UNSTABLE");
    assertThat(status().health()).isEqualTo(Health.STALLED);
    assertThat(status().reasons().getFirst().text()).contains("16 of 16", "disk-1", "disk-2");
    cluster.restart(cluster.disk(2));
    cluster.run(Duration.ofSeconds(3));
    assertThat(status().health()).isEqualTo(Health.DEGRADED);
  }

  @Test
  void aHostThatIsSilentIsNamedWithWhatItHas() {
    cluster.create("v", GIB);
    cluster.create("w", GIB);
    AttachmentId v = cluster.open("v", "h").attachment();
    AttachmentId w = cluster.open("w", "h").attachment();
    cluster.run(Duration.ofSeconds(9));
    assertThat(status().reasons()).isEmpty();
    cluster.run(Duration.ofSeconds(2));
    assertThat(status().health()).isEqualTo(Health.DEGRADED);
    assertThat(codes()).containsExactly("HOST_SILENT");
    assertThat(status().reasons().getFirst().object()).isEqualTo("h");
    assertThat(status().reasons().getFirst().text()).contains("2 volumes", "11 s");
    cluster.await(cluster.mds.services().metadata().renew("h", List.of(v)));
    assertThat(status().reasons().getFirst().text()).contains(" w ").doesNotContain("volumes");
    cluster.await(cluster.mds.services().metadata().close("h", w));
    assertThat(status().reasons()).isEmpty();
  }

  @Test
  void copysetsWhoseOnlyLeaderMissesHeartbeatsHaveNone() {
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = true);
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(4));
    assertThat(codes()).contains("COPYSET_NO_LEADER");
  }

  @Test
  void aDiskThatCanTakeNoChunkIsNamedBeforeAVolumeIsMade() {
    TestCluster small = new TestCluster();
    small.bootstrap(3, 4);
    small.mds.start();
    for (int i = 1; i <= 3; i++) {
      small.addDisk(i, "server-" + i);
    }
    small.disk(2).slots = 2;
    small.until(() -> small.chunkservers.copysets.size() == 4);
    small.run(Duration.ofSeconds(4));
    ClusterStatus status = small.await(small.mds.services().inspection().status());
    assertThat(status.reasons()).extracting(Reason::code).containsExactly("DISK_TOO_SMALL");
    assertThat(status.reasons().getFirst().text()).contains("disk-2").contains("2 chunks");
    assertThat(status.capacityBytes()).isZero();
    assertThat(
            small.refusal(
                small.mds.services().volumes().create("r", VolumeFixture.request("v", 16 << 20))))
        .satisfies(refused -> assertThat(refused.code()).isEqualTo(ErrorCode.NO_SPACE));
  }

  @Test
  void allVolumesTogetherMayHaveWhatThePoolHolds() {
    cluster.create("v", 4 * GIB);
    var create =
        cluster.refusal(
            cluster.mds.services().volumes().create("r", VolumeFixture.request("w", 4 * GIB)));
    assertThat(create.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(create.text()).contains("8 GiB").contains("8064 MiB");
    assertThat(create.cure()).contains("3968MiB");
    cluster.create("w", 3968L << 20);
    var resize = cluster.refusal(cluster.mds.services().volumes().resize("w", 3984L << 20));
    assertThat(resize.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(resize.text()).contains("8080 MiB").contains("8064 MiB");
    assertThat(resize.cure())
        .isEqualTo("delete volumes, purge deleted ones, or add disks"); // it has 3968 MiB
    cluster.await(cluster.mds.services().volumes().delete(volume("v").id(), Optional.empty()));
    assertThat(cluster.create("x", 4 * GIB).sizeBytes()).isEqualTo(4 * GIB);
  }

  private Volume volume(String name) {
    return cluster.await(cluster.mds.services().volumes().info(name)).volume();
  }

  @Test
  void withOvercommitTheyMayHaveSoManyTimesWhatThePoolHolds() {
    TestCluster thin = TestCluster.started(3, 4, new VolumePolicy(150, Duration.ZERO));
    assertThat(
            thin.refusal(
                    thin.mds.services().volumes().create("r", VolumeFixture.request("v", 8 * GIB)))
                .cure())
        .as("though the policy would allow more")
        .startsWith("ask for at most 8064MiB, ");
    thin.create("v", 7 * GIB);
    thin.create("w", 4 * GIB);
    var refusal =
        thin.refusal(thin.mds.services().volumes().create("r", VolumeFixture.request("x", GIB)));
    assertThat(refusal.text()).contains("12 GiB", "8064 MiB", "150 %", "12096 MiB");
    thin.killMdsAndRestart();
    var larger =
        thin.refusal(
            thin.mds.services().volumes().create("r", VolumeFixture.request("y", 8 * GIB)));
    assertThat(larger.text()).contains("larger than the pool");
    assertThat(larger.cure()).startsWith("ask for at most 832MiB, ");
    thin.create("x", 832L << 20);
    assertThat(
            thin.refusal(
                    thin.mds
                        .services()
                        .volumes()
                        .create("s", VolumeFixture.request("y", 16L << 20)))
                .cure())
        .startsWith("delete volumes");
  }

  @Test
  void aVolumeThatThePoolCannotHoldIsRefusedWithBothFigures() {
    cluster.create("v", GIB);
    var create =
        cluster.refusal(
            cluster.mds.services().volumes().create("r", VolumeFixture.request("w", 8 * GIB)));
    var resize = cluster.refusal(cluster.mds.services().volumes().resize("v", 8 * GIB));
    for (var refusal : List.of(create, resize)) {
      assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
      assertThat(refusal.text()).contains("8 GiB").contains("8064 MiB");
    }
    assertThat(create.cure()).startsWith("ask for at most 7040MiB, delete volumes");
    assertThat(resize.cure()).startsWith("ask for at most 8064MiB, delete volumes");
    assertThat(cluster.await(cluster.mds.services().volumes().info("v")).volume().sizeBytes())
        .isEqualTo(GIB);
    assertThat(cluster.await(cluster.mds.services().volumes().resize("v", 504L << 24)).sizeBytes())
        .isEqualTo(504L << 24);
  }

  @Test
  void itWarnsAtThreeMarksAndNamesFullDisks() {
    Volume volume = cluster.create("v", 504L << 24);
    Opened opened = cluster.open("v", "h");
    List<String> marks = new ArrayList<>();
    for (int segment = 0; segment < 8; segment++) {
      cluster.await(
          cluster
              .mds
              .services()
              .metadata()
              .segment(volume.id(), opened.attachment(), segment, true));
      marks.add(String.join(" ", codes()));
    }
    assertThat(marks)
        .containsExactly(
            "",
            "",
            "",
            "",
            "",
            "CAPACITY_75",
            "CAPACITY_85",
            "DISK_FULL DISK_FULL DISK_FULL CAPACITY_95");
    Reason pool = status().reasons().getLast();
    assertThat(pool.object()).isEqualTo("pool default");
    assertThat(pool.text()).contains("100 %", "7.9 GiB of 7.9 GiB");
    assertThat(pool.cure()).contains("delete", "purge", "add disks");
    assertThat(status().reasons().getFirst().text()).contains("disk-1", "512 chunks", "except 8");
  }

  @Test
  void noVolumeIsMadeBeforeThePool() {
    TestCluster young = new TestCluster();
    young.bootstrap(3, 4);
    young.mds.start();
    young.run(Duration.ofSeconds(8));
    assertThat(
            young
                .refusal(
                    young.mds.services().volumes().create("r", VolumeFixture.request("v", GIB)))
                .code())
        .isEqualTo(ErrorCode.UNAVAILABLE);
  }

  @Test
  void aDiskThatReportsErrorsIsFailed() {
    cluster.disk(2).failure = Optional.of("two failed syncs");
    cluster.run(Duration.ofSeconds(2));
    assertThat(state(2)).isEqualTo(DiskState.FAILED);
    assertThat(codes()).contains("DISK_FAILED");
    assertThat(status().reasons().getFirst().text()).contains("two failed syncs");
    assertThat(status().reasons().getFirst().cure()).contains("replace the disk");
    assertThat(codes())
        .as("its replicas go on")
        .containsExactly("DISK_FAILED", "NO_DISK_TO_MOVE_TO");
  }

  @Test
  void aChunkserverThatEndedBecauseOfItsDiskIsFailedAndNotOnlyAway() {
    cluster.disk(2).failure = Optional.of("a write failed");
    cluster.run(Duration.ofSeconds(2));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(12));
    assertThat(codes()).containsExactly("DISK_FAILED", "COPYSET_DEGRADED", "NO_DISK_TO_MOVE_TO");
    cluster.disk(2).failure = Optional.empty();
    cluster.restart(cluster.disk(2));
    cluster.run(Duration.ofSeconds(3));
    assertThat(status().health()).isEqualTo(Health.OK);
  }

  @Test
  void aReplicaThatCannotRunIsNamedAndDoesNotCount() {
    CopysetKey copyset = cluster.chunkservers.copysets.values().iterator().next().key;
    cluster.disk(2).outOfService = List.of(new OutOfService(copyset, "its log is damaged", false));
    cluster.run(Duration.ofSeconds(2));
    assertThat(codes()).containsExactly("REPLICA_FAILED", "COPYSET_DEGRADED");
    assertThat(status().reasons().getFirst().text())
        .contains("its log is damaged", copyset.id().toString(), "disk-2");
    assertThat(status().reasons().getLast().text()).contains("1 of 16");
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(12));
    assertThat(codes()).contains("COPYSET_NO_QUORUM");
  }

  @Test
  void rule09AReplicaThatHasNoRoomForWhatIsCommittedIsNamedAndDoesNotCount() {
    CopysetKey copyset = cluster.chunkservers.copysets.values().iterator().next().key;
    cluster.disk(2).outOfService = List.of(new OutOfService(copyset, "it is full", true));
    cluster.run(Duration.ofSeconds(2));
    assertThat(codes())
        .containsExactly("REPLICA_NEEDS_MOVE", "COPYSET_DEGRADED", "NO_DISK_TO_MOVE_TO");
    assertThat(status().reasons().getFirst().text()).contains("it is full", "disk-2");
    assertThat(status().reasons().getFirst().cure()).contains("delete volumes");
  }

  @Test
  void copysetsWithoutALeaderAreNamed() {
    cluster.chunkservers.copysets.values().iterator().next().mute = true;
    cluster.run(Duration.ofSeconds(2));
    assertThat(codes()).containsExactly("COPYSET_NO_LEADER");
  }

  @Test
  void aNewMdsDoesNotSayThatVolumesWaitBeforeItHasHeardOfTheDisks() {
    List.of(1, 2, 3).forEach(disk -> cluster.stop(cluster.disk(disk)));
    cluster.cutMdsOff();
    cluster.run(Duration.ofSeconds(10));
    cluster.startMds();
    cluster.run(Duration.ofSeconds(1));
    assertThat(status().reasons().getFirst().text()).contains("has just become the leader");
  }

  @Test
  void aPoolWaitsForItsDisksAndSaysForHowMany() {
    TestCluster young = new TestCluster();
    young.bootstrap(3, 4);
    young.mds.start();
    young.addDisk(1, "server-1");
    young.addDisk(2, "server-1");
    young.addDisk(3, "server-2");
    young.run(Duration.ofSeconds(8));
    ClusterStatus status = young.await(young.mds.services().inspection().status());
    assertThat(status.health()).isEqualTo(Health.STALLED);
    assertThat(status.reasons()).extracting(Reason::code).containsExactly("POOL_INCOMPLETE");
    assertThat(status.reasons().getFirst().text()).contains("on 2 of at least 3 servers");
    young.addDisk(4, "server-3");
    young.until(() -> young.chunkservers.copysets.size() == 4);
  }

  @Test
  void aFullDiskGetsNoNewChunks() {
    TestCluster uneven = new TestCluster();
    uneven.bootstrap(4, 8);
    uneven.mds.start();
    for (int i = 1; i <= 4; i++) {
      uneven.addDisk(i, "server-" + i);
    }
    uneven.disk(1).slotsUsed = 512;
    uneven.until(() -> uneven.chunkservers.copysets.size() == 8);
    uneven.run(Duration.ofSeconds(4));
    Volume volume = uneven.create("v", GIB);
    Opened opened = uneven.open("v", "h");
    SegmentMap map =
        uneven
            .await(
                uneven.mds.services().metadata().segment(volume.id(), opened.attachment(), 0, true))
            .segment()
            .orElseThrow();
    for (CopysetId copyset : new HashSet<>(map.copysets())) {
      assertThat(uneven.chunkservers.copyset(copyset).membership.voters())
          .noneMatch(member -> member.chunkserver().equals(uneven.disk(1).id.orElseThrow()));
    }
  }

  @Test
  void aDeleteThatIsGivenAgainTouchesNoNamesake() {
    VolumeId first = cluster.create("v", GIB).id();
    cluster.await(cluster.mds.services().volumes().delete(first, Optional.empty()));
    VolumeId namesake = cluster.create("v", GIB).id();
    for (int again = 0; again < 3; again++) {
      cluster.await(cluster.mds.services().volumes().delete(first, Optional.empty()));
      cluster.run(Duration.ofSeconds(1));
    }
    assertThat(cluster.await(cluster.mds.services().volumes().list()))
        .extracting(use -> use.volume().id())
        .containsExactly(namesake);
    assertThat(cluster.await(cluster.mds.services().volumes().info("v")).volume().state())
        .isEqualTo(Volume.State.ACTIVE);
  }

  @Test
  void volumesAreRefusedForWhatTheyCantBe() {
    assertThat(refused(VolumeFixture.request("v", 0))).contains("a size of 0 B");
    assertThat(refused(VolumeFixture.request("v", -1))).contains("a size of -1 B");
    assertThat(refused(VolumeFixture.request("v", GIB + 1))).contains("1073741825");
    assertThat(refused(new NewVolume("v", GIB, 1024, false))).contains("1024");
    assertThat(refused(VolumeFixture.request("V!", GIB))).contains("V!");
    assertThat(refused(VolumeFixture.request("x".repeat(500), GIB))).hasSizeLessThan(200);
    cluster.create("v", GIB);
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .volumes()
                        .create("other", VolumeFixture.request("v", GIB)))
                .code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(cluster.refusal(cluster.mds.services().volumes().resize("v", GIB / 2)).text())
        .contains("1 GiB", "512 MiB");
    assertThat(cluster.refusal(cluster.mds.services().volumes().info("w")).code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .volumes()
                        .delete(new VolumeId(1L << 40), Optional.empty()))
                .code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(
            cluster
                .refusal(cluster.mds.services().metadata().open("v", "h", "r", AccessMode.SHARED))
                .code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    Opened opened = cluster.open("v", "h");
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .segment(opened.volume().id(), opened.attachment(), 1, true))
                .code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(
            cluster
                .refusal(
                    cluster.mds.services().volumes().delete(opened.volume().id(), Optional.empty()))
                .text())
        .contains("host h has held it since 2026-11-01T");
    assertThat(cluster.await(cluster.mds.services().metadata().volume(opened.volume().id())).name())
        .isEqualTo("v");
    assertThat(cluster.await(cluster.mds.services().metadata().placements(List.of()))).isEmpty();
  }

  private String refused(NewVolume volume) {
    var refusal = cluster.refusal(cluster.mds.services().volumes().create("r", volume));
    assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    return refusal.text();
  }

  @Test
  void rule28AClusterIsBornOnceAndAnotherIsRefused() {
    cluster.bootstrap(3, 16);
    ClusterRecord other =
        new ClusterRecord(
            ClusterId.parse("00000000-0000-0000-0000-00000000ffff"), 3, 3, 16, TestCluster.BIRTH);
    assertThat(
            cluster
                .refusal(ClusterBootstrap.bootstrap(cluster.session, other, cluster.policy))
                .code())
        .isEqualTo(ErrorCode.REFUSED);
  }

  private List<Reason> withWriteLatencies(int... millis) {
    for (int disk = 1; disk <= millis.length; disk++) {
      cluster.disk(disk).writeLatency = Duration.ofMillis(millis[disk - 1]);
    }
    cluster.run(Duration.ofSeconds(2));
    return status().reasons();
  }

  @Test
  void aDiskThatIsFarSlowerThanItsPoolIsNamedWithTheCommandThatReplacesIt() {
    assertThat(withWriteLatencies(2, 250, 3))
        .singleElement()
        .satisfies(slow -> {
          assertThat(slow.code()).isEqualTo("DISK_SLOW");
          assertThat(slow.text()).contains("disk-2", "takes 250 ms, and 2 ms on other disks");
          assertThat(slow.cure())
              .contains("`kurve disk remove " + cluster.disk(2).id.orElseThrow() + "`");
        });
    assertThat(status().health()).isEqualTo(Health.DEGRADED);
    assertThat(withWriteLatencies(300, 250, 3)).hasSize(2);
    assertThat(withWriteLatencies(2, 99, 3)).isEmpty();
  }

  @Test
  void disksThatAreAlikeAreSlowOnlyFromOneSecondAndNoneIsToBeRemoved() {
    assertThat(withWriteLatencies(200, 900, 300)).isEmpty();
    assertThat(withWriteLatencies(0, 900, 0)).as("nothing to compare with").isEmpty();
    assertThat(withWriteLatencies(1000, 1200, 1100))
        .hasSize(3)
        .allMatch(slow -> slow.code().equals("DISK_SLOW") && !slow.cure().contains("remove"));
  }

  @Test
  void aStuckDrainNamesItsDiskAndTheCommandThatCancelsIt() {
    ChunkserverId disk = cluster.disk(3).id.orElseThrow();
    cluster.await(cluster.mds.services().volumes().drain(disk, true));
    Reason stuck = status().reasons().getFirst();
    assertThat(stuck.text()).startsWith("the drain of disk-3");
    assertThat(stuck.cure()).endsWith("`kurve disk undrain " + disk + "`");
  }
}
