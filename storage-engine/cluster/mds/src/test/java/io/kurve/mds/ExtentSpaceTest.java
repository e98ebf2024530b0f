package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each disk has 504 usable slots, and a segment reserves 64 of them. */
class ExtentSpaceTest {
  private static final Duration HEARTBEATS = Duration.ofSeconds(2);

  private TestCluster cluster = TestCluster.started(3, 1);

  private FakeCopyset copyset() {
    return cluster.chunkservers.copysets.values().iterator().next();
  }

  private Volume mapped(String name, int segments) {
    Volume volume = cluster.create(name, segments * GIB);
    AttachmentId attachment = cluster.open(name, "host").attachment();
    for (int i = 0; i < segments; i++) {
      cluster.await(cluster.mds.services().metadata().segment(volume.id(), attachment, i, true));
    }
    return volume;
  }

  private Collection<Integer> spareSlots() {
    cluster.run(HEARTBEATS);
    return cluster.await(cluster.heartbeat(cluster.disk(1))).spareSlots().values();
  }

  private List<Reason> reasons() {
    cluster.run(HEARTBEATS);
    return cluster.await(cluster.mds.services().inspection().status()).reasons();
  }

  @Test
  void aClusterOfFormatOneHasNoSpareSlots() {
    cluster = TestCluster.startedInFormatOne(3, 1);
    assertThat(spareSlots()).isEmpty();
  }

  @Test
  void rule49ExtentsGetOnlySlotsThatNoSegmentHasReserved() {
    mapped("v", 2);
    assertThat(spareSlots()).containsExactly(504 - 128);
    copyset().extentSlots = 300;
    assertThat(spareSlots()).containsExactly(504 - 128 - 300);
    copyset().extentSlots = 380;
    assertThat(spareSlots()).containsExactly(0);
  }

  @Test
  void rule49TheFullestControlAreaLimitsTheCopyset() {
    cluster.disk(3).describableSlots = 50;
    copyset().extentSlots = 20;
    assertThat(spareSlots()).containsExactly(30);
    copyset().extentSlots = 50;
    assertThat(spareSlots()).containsExactly(ChunkserverRegistry.HeartbeatReply.CONTROL_FULL);
  }

  @Test
  void rule49AMemberThatIsDownIsChargedForTheExtentsThatItMisses() {
    cluster.disk(3).describableSlots = 50;
    cluster.run(HEARTBEATS);
    cluster.stop(cluster.disk(3));
    copyset().extentSlots = 20;
    assertThat(spareSlots()).containsExactly(30);
  }

  @Test
  void theExtentsThatALostDiskLastReportedDoNotTakeSpaceForEver() {
    copyset().extentSlots = 400;
    cluster.run(HEARTBEATS);
    cluster.stop(cluster.disk(3));
    var _ = cluster.addDisk(4, "replacement");
    cluster.run(Duration.ofMinutes(15));

    copyset().extentSlots = 0;

    assertThat(spareSlots()).containsExactly(504);
  }

  @Test
  void aMemberThatANewMdsHasNotHeardFromDoesNotStallWrites() {
    copyset().extentSlots = 20;
    cluster.stop(cluster.disk(3));
    cluster.killMdsAndRestart();
    assertThat(spareSlots()).containsExactly(504 - 20);
  }

  @Test
  void rule49ASegmentCannotReserveSlotsThatHoldExtents() {
    mapped("v", 2);
    Volume other = cluster.create("other", GIB);
    AttachmentId attachment = cluster.open("other", "host").attachment();
    MetadataService metadata = cluster.mds.services().metadata();
    copyset().extentSlots = 504 - 128 - 63;
    cluster.run(HEARTBEATS);
    assertThat(cluster.refusal(metadata.segment(other.id(), attachment, 0, true)).code())
        .as("the volume was granted, so its write waits")
        .isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(reasons()).extracting(Reason::code).contains("POOL_OVERCOMMITTED");

    copyset().extentSlots--;
    cluster.run(HEARTBEATS);
    assertThat(cluster.await(metadata.segment(other.id(), attachment, 0, true)).segment())
        .isPresent();
  }

  @Test
  void atEightyPercentSnapshotsAreRefusedAndAtTheLimitHealthSaysThatWritesWait() {
    Volume volume = mapped("v", 1);
    SnapshotUser user = new SnapshotUser(cluster);
    copyset().extentSlots = 351;
    cluster.run(HEARTBEATS);
    Snapshot first = user.snapshot(volume, "first");
    assertThat(reasons()).extracting(Reason::code).doesNotContain("SNAPSHOT_SPACE_LOW");

    copyset().extentSlots = 352; // 80 % of the 440 unreserved slots
    assertThat(reasons()).extracting(Reason::code).contains("SNAPSHOT_SPACE_LOW");
    KurveException refusal = cluster.refusal(user.startSnapshot(volume, "second"));
    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.oneLine()).contains("volume v", "disk-1", "delete snapshots");

    copyset().extentSlots = 440;
    assertThat(reasons())
        .extracting(Reason::code)
        .contains("SNAPSHOT_SPACE_FULL")
        .doesNotContain("SNAPSHOT_SPACE_LOW");

    user.delete(first);
    copyset().extentSlots = 0;
    assertThat(reasons()).noneMatch(reason -> reason.code().startsWith("SNAPSHOT_SPACE"));
    assertThat(user.snapshot(volume, "second").name()).isEqualTo("second");
  }

  @Test
  void aCopysetWarnsNearItsOwnLimitAndRefusesSnapshotsAtTheLimit() {
    Volume volume = mapped("busy", 1);
    Volume plain = mapped("plain", 1);
    SnapshotUser user = new SnapshotUser(cluster);
    copyset().layerPercent = 79;
    cluster.run(HEARTBEATS);
    Snapshot first = user.snapshot(volume, "first");
    assertThat(reasons()).isEmpty();

    copyset().layerPercent = 80;
    assertThat(reasons()).extracting(Reason::code).containsExactly("SNAPSHOT_SPACE_LOW");
    Snapshot next = user.snapshot(volume, "next");

    copyset().layerPercent = 100;
    assertThat(reasons())
        .filteredOn(reason -> reason.code().startsWith("SNAPSHOT_SPACE"))
        .singleElement()
        .satisfies(reason -> {
          assertThat(reason.code()).isEqualTo("SNAPSHOT_SPACE_FULL");
          assertThat(reason.object()).isEqualTo(copyset().key.id().toString());
          assertThat(reason.cure()).contains("snapshots of busy").doesNotContain("plain");
        });
    KurveException refusal = cluster.refusal(user.startSnapshot(plain, "second"));
    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.oneLine()).contains("volume plain", "100 %", "snapshots of busy");

    user.delete(first);
    user.delete(next);
    assertThat(reasons())
        .as("no write needs an extent")
        .noneMatch(reason -> reason.code().startsWith("SNAPSHOT_SPACE"));
    assertThat(cluster.refusal(user.startSnapshot(plain, "second")).cure()).startsWith("wait");
  }

  @Test
  void theLastReportOfAMemberThatIsDownDoesNotKeepACopysetAtItsLimit() {
    new SnapshotUser(cluster).snapshot(mapped("v", 1), "s");
    copyset().layerPercent = 100;
    assertThat(reasons()).extracting(Reason::code).contains("SNAPSHOT_SPACE_FULL");

    cluster.stop(cluster.disk(1));
    copyset().layerPercent = 10;

    assertThat(reasons()).noneMatch(reason -> reason.code().startsWith("SNAPSHOT_SPACE"));
  }

  @Test
  void aFullControlAreaIsNamedWithItsOwnRemedy() {
    new SnapshotUser(cluster).snapshot(mapped("v", 1), "s");
    cluster.disk(2).describableSlots = 10;
    copyset().extentSlots = 10;

    assertThat(reasons())
        .filteredOn(reason -> reason.code().startsWith("SNAPSHOT_SPACE"))
        .singleElement()
        .satisfies(reason -> {
          assertThat(reason.code()).isEqualTo("SNAPSHOT_SPACE_FULL");
          assertThat(reason.text()).contains("disk-2", "control area");
          assertThat(reason.cure()).contains("reformat");
        });
  }

  @Test
  void aSnapshotNeedsAFifthOfItsVolumeInUnreservedSpace() {
    Volume large = mapped("large", 6);
    Volume small = mapped("small", 1);
    SnapshotUser user = new SnapshotUser(cluster);

    assertThat(cluster.refusal(user.startSnapshot(large, "s")).code())
        .isEqualTo(ErrorCode.NO_SPACE);
    assertThat(user.snapshot(small, "s").volume()).isEqualTo(small.id());
  }

  @Test
  void aFullDiskWithoutSnapshotsIsNoShortageOfSnapshotSpace() {
    mapped("v", 1);
    cluster.disk(1).slotsUsed = 504;
    assertThat(reasons())
        .extracting(Reason::code)
        .contains("DISK_FULL")
        .doesNotContain("SNAPSHOT_SPACE_FULL");
  }

  @Test
  void snapshotsCountAgainstThePoolWithTheirExtentsAndTheirReserve() {
    new SnapshotUser(cluster).snapshot(mapped("v", 1), "s");
    Provisioning provisioning = cluster.mds.services().provisioning();
    assertThat(cluster.await(provisioning.room())).isEqualTo((440L - 14) * Geometry.CHUNK_BYTES);

    copyset().extentSlots = 100;
    cluster.run(HEARTBEATS);

    assertThat(cluster.await(provisioning.room()))
        .isEqualTo((440L - 100 - 14) * Geometry.CHUNK_BYTES);
  }

  @Test
  void d11AReplicaMovesOnlyToADiskThatCanHoldItsLayers() {
    mapped("v", 1);
    copyset().layerBytes = 1000;
    TestCluster.Disk target = cluster.addDisk(4, "server-4");
    target.layerBytesLeft = 999;
    cluster.until(() -> target.id.isPresent());
    cluster.run(HEARTBEATS);
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));
    assertThat(reasons())
        .as("the move waits")
        .anyMatch(reason -> reason.code().equals("NO_DISK_TO_MOVE_TO"));

    target.layerBytesLeft = 1000;

    cluster.until(() -> copyset().membership.voters().contains(target.replica()));
  }

  @Test
  void aReplicaMovesOnlyToADiskWithSpaceForItsExtents() {
    mapped("v", 1);
    copyset().extentSlots = 100;
    cluster.addDisk(4, "server-4").describableSlots = 99;
    TestCluster.Disk small = cluster.addDisk(5, "server-5");
    cluster.until(() -> small.id.isPresent());
    small.slots = 128;
    cluster.restart(small);
    cluster.run(HEARTBEATS);
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));
    assertThat(reasons())
        .filteredOn(reason -> reason.code().equals("NO_DISK_TO_MOVE_TO"))
        .singleElement()
        .satisfies(reason -> assertThat(reason.text()).contains("164 chunks"));

    cluster.disk(4).describableSlots = 100;

    cluster.until(() -> copyset().membership.voters().contains(cluster.disk(4).replica()));
  }
}
