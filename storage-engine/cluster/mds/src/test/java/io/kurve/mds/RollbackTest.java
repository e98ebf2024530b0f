package io.kurve.mds;

import static io.kurve.mds.FakeLayers.ZEROS;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** A rollback replaces a volume with a clone, and nobody outside the MDS needs to know. */
class RollbackTest {
  private final TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);

  private Provisioning provisioning() {
    return cluster.mds.services().provisioning();
  }

  @Test
  void theVolumeKeepsItsNameItsSizeAndItsLaterSnapshots() {
    Volume volume = user.volume("db", GIB, "one", 0);
    Snapshot one = user.snapshot(volume, "one");
    cluster.await(user.volumes().resize("db", 2 * GIB));
    user.write("db", "two", 0, 64);
    Snapshot two = user.snapshot(volume, "two");

    Volume back = user.rollBack(one);
    cluster.killMdsAndRestart();
    assertThat(back.sizeBytes()).isEqualTo(2 * GIB);
    assertThat(back.created()).isEqualTo(volume.created());
    assertThat(user.read("db", 0, 64)).containsExactly("one", ZEROS);
    assertThat(user.volumeNames()).containsExactly("db");
    assertThat(cluster.await(user.service().listSnapshots(Optional.of(volume.id()))))
        .extracting(Snapshot::volume)
        .containsExactly(back.id(), back.id());
    assertThat(cluster.refusal(user.startSnapshot(back, "two")).code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    user.rollBack(two);
    assertThat(user.read("db", 0, 64)).containsExactly("two", "two");
  }

  @Test
  void theFirstIdKeepsWorkingInEveryCall() {
    Optional<Duration> retention = Optional.of(Duration.ofHours(1));
    NewVolume wanted = VolumeFixture.request("pvc", GIB);
    Volume volume = cluster.await(provisioning().provision("csi", wanted, retention));
    VolumeId handle = volume.id();
    Snapshot snapshot = user.snapshot(volume, "s");
    cluster.await(provisioning().publish(handle, 0, "node", new Access(false, false), 1));
    assertThat(cluster.refusal(user.service().rollback("r", snapshot.id())).code())
        .isEqualTo(ErrorCode.IN_USE);
    cluster.await(provisioning().unpublish(handle, 1, Optional.empty()));
    user.rollBack(snapshot);
    Volume current = user.rollBack(snapshot);

    assertThat(cluster.await(provisioning().provision("csi", wanted, retention)))
        .isEqualTo(current);
    Provisioned provisioned = cluster.await(provisioning().provisioned(handle));
    assertThat(provisioned.retention()).isEqualTo(retention);
    assertThat(provisioned.firstId()).isEqualTo(handle);
    assertThat(provisioned.epoch()).isEqualTo(2);
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .open("pvc", "stranger", "o", AccessMode.EXCLUSIVE))
                .text())
        .contains("managed by Kubernetes");
    cluster.await(provisioning().publish(handle, 2, "node", new Access(false, false), 1));
    AttachmentId attachment = cluster.open("pvc", "node").attachment();
    cluster.await(
        provisioning()
            .recordFileSystem(handle, attachment, new Volume.Formatted("ext4", "0-1"), true));
    cluster.await(provisioning().reportFileSystem(handle, attachment, Optional.empty()));
    assertThat(
            cluster
                .await(cluster.mds.services().metadata().segment(handle, attachment, 0, true))
                .segment()
                .map(SegmentMap::volume))
        .contains(current.id());
    assertThat(cluster.await(cluster.mds.services().metadata().volume(handle)).id())
        .isEqualTo(current.id());
    cluster.await(provisioning().unpublish(handle, 3, Optional.empty()));

    cluster.await(user.volumes().delete(handle, Optional.empty()));
    assertThat(cluster.await(user.volumes().list()))
        .singleElement()
        .satisfies(use -> assertThat(use.bin()).isPresent());
    assertThat(cluster.await(user.volumes().undelete(handle, "renamed")).id())
        .isEqualTo(current.id());
    assertThat(user.snapshotNames()).containsExactly("renamed@s");
    cluster.await(user.volumes().delete(handle, Optional.empty()));
    cluster.await(user.volumes().purge(handle));
    user.delete(snapshot);
    user.awaitEmptyCluster();
  }

  @Test
  void anAttachedOrDeletedVolumeIsNotRolledBack() {
    Volume volume = user.volume("db", GIB, "x", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    Opened opened = cluster.open("db", "host");
    assertThat(cluster.refusal(user.service().rollback("r", snapshot.id())).text())
        .contains("db is attached");
    cluster.await(cluster.mds.services().metadata().close("host", opened.attachment()));
    user.destroy(volume);
    assertThat(cluster.refusal(user.service().rollback("r", snapshot.id())).cure())
        .contains("--from db@s");
  }

  @Test
  void anAttachDuringTheRollbackWins() {
    Volume volume = user.volume("db", GIB, "old", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    FakeCopyset slow = cluster.chunkservers.copysets.values().iterator().next();
    slow.mute = true;
    CompletionStage<Volume> rollback = user.service().rollback("r", snapshot.id());
    cluster.until(() -> user.records("clone") == 1);
    Opened opened = cluster.open("db", "host");
    slow.mute = false;

    assertThat(cluster.refusal(rollback).code()).isEqualTo(ErrorCode.IN_USE);
    assertThat(user.write(opened, 0, "new")).isTrue();
    cluster.until(() -> user.records("volume") == 1);
  }

  @Test
  void aRetryDoesNotDiscardWhatWasWrittenSince() {
    Snapshot snapshot = user.snapshot(user.volume("db", GIB, "old", 0), "s");
    Volume back = cluster.await(user.service().rollback("r", snapshot.id()));
    user.write("db", "new", 0);
    assertThat(cluster.await(user.service().rollback("r", snapshot.id()))).isEqualTo(back);
    assertThat(user.read("db", 0)).containsExactly("new");
  }

  @Test
  void repeatedRollbacksFitWhereTheFirstOneDid() {
    Volume volume = user.volume("db", 4 * GIB, "old", 0, 64, 128, 192);
    Snapshot snapshot = user.snapshot(volume, "s");
    for (int round = 0; round < 40; round++) {
      user.rollBack(snapshot);
      assertThat(user.read("db", 0)).containsExactly("old");
      user.write("db", "new", 0);
    }
    assertThat(user.records("volume")).isEqualTo(2);
    assertThat(user.records("segment")).isEqualTo(8);
  }

  @Test
  void theReplacedVolumeGoesWithItsLastSnapshot() {
    Volume volume = user.volume("db", GIB, "x", 0, 1);
    for (int round = 0; round < 3; round++) {
      Snapshot snapshot = user.snapshot(volume, "s");
      user.write("db", "mistake", 0);
      user.rollBack(snapshot);
      user.delete(snapshot);
    }
    cluster.until(() -> user.records("volume") == 1);
    assertThat(user.records("segment")).isOne();
    assertThat(user.read("db", 0, 1)).containsOnly("x");
  }
}
