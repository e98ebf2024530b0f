package io.kurve.mds;

import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ClusterRecovery.Progress;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DurableRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** A cluster goes on from a copy that is not the newest. */
class RecoveryTest {
  private static final Duration UNTIL_OFFLINE = Duration.ofSeconds(10);

  private TestCluster cluster = TestCluster.started(3, 4);

  private void goBackTo(MetadataCopy copy) {
    cluster.run(Duration.ofSeconds(10));
    cluster.importMetadata(copy);
    assertThat(codes()).containsExactly("METASTORE_BEHIND");
  }

  private Set<String> codes() {
    return Set.copyOf(
        cluster.await(cluster.mds.services().inspection().status()).reasons().stream()
            .map(Reason::code)
            .toList());
  }

  /** By a fourth one, which gets all that it had. */
  private TestCluster.Disk replaceDiskOne() {
    TestCluster.Disk joined = cluster.addDisk(4, "server-4");
    cluster.until(() -> joined.id.isPresent());
    cluster.await(cluster.mds.services().volumes().drain(cluster.disk(1).id.orElseThrow(), true));
    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .allMatch(copyset ->
                copyset.replicas.contains(joined.replica())
                    && !copyset.replicas.contains(cluster.disk(1).replica())));
    return joined;
  }

  @Test
  void whatAnOlderCopyHasPublishedOrBegunCountsNoMore() {
    Volume volume = cluster.create("v", TestCluster.GIB);
    cluster.await(
        cluster
            .mds
            .services()
            .provisioning()
            .publish(volume.id(), 0, "a", new Access(false, false), 1));
    AttachmentId holder = cluster.open("v", "a").attachment();
    cluster.await(
        cluster
            .mds
            .services()
            .provisioning()
            .recordFileSystem(volume.id(), holder, new Volume.Formatted("ext4", "0-1"), false));
    MetadataCopy copy = cluster.exportMetadata();
    cluster.await(
        cluster.mds.services().provisioning().unpublish(volume.id(), 1, Optional.empty()));
    goBackTo(copy);

    cluster.recoverMetadata();
    Provisioned now = cluster.await(cluster.mds.services().provisioning().provisioned(volume.id()));
    assertThat(now.publications()).isEmpty();
    assertThat(now.fileSystemBegun()).isFalse();
  }

  @Test
  void rule50TheFormatComesBackWithTheLineagesOfTheCopysets() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    Volume volume = cluster.create("v", GIB);
    MetadataCopy copy = cluster.exportMetadata();
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(2));
    write(volume, cluster.open("v", "host"), 0);
    goBackTo(copy);

    cluster.recoverMetadata();

    assertThat(cluster.await(cluster.mds.services().formatUpgrade().format()).version())
        .isEqualTo(2);
  }

  @Test
  void format3ComesBackFromTheCopysets() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(2));
    Volume volume = cluster.create("v", GIB);
    MetadataCopy copy = cluster.exportMetadata();
    cluster.await(cluster.mds.services().formatUpgrade().upgradeFormat(3));
    cluster.chunkservers.formatInContents = 3;
    write(volume, cluster.open("v", "host"), 0);
    goBackTo(copy);

    cluster.recoverMetadata();

    assertThat(cluster.await(cluster.mds.services().formatUpgrade().format()).version())
        .isEqualTo(3);
  }

  @Test
  void rule50ARecoveryDoesNotUpgradeAClusterOfFormatOne() {
    cluster = TestCluster.startedInFormatOne(3, 4);
    Volume volume = cluster.create("v", GIB);
    MetadataCopy copy = cluster.exportMetadata();
    write(volume, cluster.open("v", "host"), 0);
    goBackTo(copy);

    cluster.recoverMetadata();

    assertThat(cluster.await(cluster.mds.services().formatUpgrade().format()).version())
        .isEqualTo(1);
  }

  @Test
  void rule23ASegmentThatWasReturnedAndMappedAgainAfterTheCopyIsFound() {
    SnapshotUser user = new SnapshotUser(cluster);
    Volume volume = user.volume("v", GIB, "old", 0);
    MetadataCopy copy = cluster.exportMetadata();
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.chunks.clear());
    cluster.until(() -> user.records("segment") == 0);
    SegmentMap remapped = write(volume, cluster.open("v", "host"), 0);
    goBackTo(copy);

    cluster.recoverMetadata();

    assertSameWhereWritten(
        user.segment(cluster.open("v", "host"), 0, false).orElseThrow(), remapped);
  }

  /** Begins a recovery that has to wait for something. */
  private void order(ChunkserverId... lost) {
    CompletableFuture<Progress> order =
        cluster.mds.services().recovery().recover(Set.of(lost), true).toCompletableFuture();
    cluster.until(order::isDone);
    cluster.run(Duration.ofSeconds(10));
    assertThat(codes()).containsExactly("METASTORE_RECOVERING");
  }

  /** Maps a segment and writes to some of its chunks. */
  private SegmentMap write(Volume volume, Opened opened, long index) {
    SegmentMap map =
        cluster
            .await(
                cluster
                    .mds
                    .services()
                    .metadata()
                    .segment(volume.id(), opened.attachment(), index, true))
            .segment()
            .orElseThrow();
    for (int i = 3; i < 64; i += 7) {
      cluster
          .chunkservers
          .copyset(map.copysets().get(i))
          .chunks
          .add(new ChunkAddress(volume.id(), index * 64 + i, map.chunk(i)));
    }
    return map;
  }

  private void assertSameWhereWritten(SegmentMap found, SegmentMap before) {
    assertThat(found.firstChunk()).isEqualTo(before.firstChunk());
    for (int i = 3; i < 64; i += 7) {
      assertThat(found.copysets().get(i)).isEqualTo(before.copysets().get(i));
    }
  }

  @Test
  void rule23WhatWasWrittenAfterTheCopyIsFoundAgainAndNothingIsDeleted() {
    cluster = TestCluster.spreading();
    Volume kept = cluster.create("kept", 3 * GIB);
    Opened holder = cluster.open("kept", "host-1");
    SegmentMap first = write(kept, holder, 0);
    Volume doomed = cluster.create("doomed", GIB);
    Opened other = cluster.open("doomed", "host-1");
    write(doomed, other, 0);
    cluster.await(cluster.mds.services().metadata().close("host-1", other.attachment()));
    MetadataCopy copy = cluster.exportMetadata();

    SegmentMap second = write(kept, holder, 2);
    cluster.await(cluster.mds.services().volumes().delete(doomed.id(), Optional.of(Duration.ZERO)));
    Volume later = cluster.create("later", 2 * GIB);
    Opened writer = cluster.open("later", "host-2");
    SegmentMap third = write(later, writer, 1);
    goBackTo(copy);
    int before = cluster.chunkservers.log.size();

    Progress progress = cluster.recoverMetadata();
    String name = "recovered-" + later.id().value();
    assertThat(progress.findings())
        .hasSize(3)
        .anySatisfy(line -> assertThat(line).contains("kept").contains("found again"))
        .anySatisfy(line -> assertThat(line).contains("doomed").contains("cannot be restored"))
        .anySatisfy(line -> assertThat(line).contains(name));
    assertThat(cluster.recoverMetadata()).isEqualTo(progress);
    cluster.run(Duration.ofSeconds(5));
    assertThat(codes()).isEmpty();
    assertThat(cluster.chunkservers.log.subList(before, cluster.chunkservers.log.size()))
        .filteredOn(line -> line.startsWith("purge"))
        .allSatisfy(line -> assertThat(line).endsWith(" " + doomed.id()));
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> {
          assertThat(copyset.admits(kept.id(), holder.attachment())).isFalse();
          assertThat(copyset.admits(later.id(), writer.attachment())).isFalse();
        });

    assertThat(cluster.await(cluster.mds.services().volumes().list()))
        .extracting(use -> use.volume().name())
        .containsExactlyInAnyOrder("kept", name);
    Opened again = cluster.open("kept", "host-1");
    assertThat(again.attachment().value()).isGreaterThan(writer.attachment().value());
    assertThat(write(kept, again, 0)).isEqualTo(first);
    assertSameWhereWritten(write(kept, again, 2), second);
    Opened found = cluster.open(name, "host-1");
    assertThat(found.volume().id()).isEqualTo(later.id());
    assertSameWhereWritten(write(later, found, 1), third);
    VolumeId fresh = cluster.create("fresh", GIB).id();
    assertThat(fresh.value()).isGreaterThan(third.chunk(63).value());
  }

  /** Nobody has decided yet to go on from the copy, in which its time ends. */
  @Test
  void rule23AVolumeThatWasHadBackSinceIsNotDestroyed() {
    Volume volume = cluster.create("v", GIB);
    Opened holder = cluster.open("v", "host-1");
    write(volume, holder, 0);
    cluster.await(cluster.mds.services().metadata().close("host-1", holder.attachment()));
    cluster.await(
        cluster.mds.services().volumes().delete(volume.id(), Optional.of(Duration.ofMinutes(10))));
    MetadataCopy copy = cluster.exportMetadata();
    cluster.await(cluster.mds.services().volumes().undelete(volume.id(), "v"));
    goBackTo(copy);
    cluster.run(Duration.ofMinutes(15));
    cluster.recoverMetadata();
    cluster.run(Duration.ofMinutes(15));
    assertThat(cluster.chunkservers.log).noneMatch(line -> line.startsWith("purge"));
    cluster.await(cluster.mds.services().volumes().undelete(volume.id(), "v"));
    assertThat(cluster.open("v", "host-1").volume().mappedBytes()).isEqualTo(GIB);
  }

  /** The copy knows of a fence that has ended, and not of who has the volume now. */
  @Test
  void rule23WhoHasAVolumeKeepsItUntilSomebodyRecovers() {
    Volume volume = cluster.create("v", GIB);
    Opened first = cluster.open("v", "host-1");
    SegmentMap map = write(volume, first, 0);
    FakeChunkservers.FakeCopyset held = cluster.chunkservers.copyset(map.copysets().getFirst());
    held.mute = true;
    CompletionStage<Void> closing =
        cluster.mds.services().metadata().close("host-1", first.attachment());
    cluster.run(Duration.ofSeconds(2));
    MetadataCopy copy = cluster.exportMetadata();
    held.mute = false;
    cluster.await(closing);
    Opened second = cluster.open("v", "host-2");
    write(volume, second, 0);
    assertThat(held.admits(volume.id(), second.attachment())).isTrue();
    goBackTo(copy);
    cluster.run(Duration.ofSeconds(30));
    assertThat(held.admits(volume.id(), second.attachment())).isTrue();
  }

  /** It is restarted before the recovery has heard who the members are. */
  @Test
  void rule23ADiskThatGaveItsReplicasAwaySinceStaysAMember() {
    MetadataCopy copy = cluster.exportMetadata();
    var _ = replaceDiskOne();
    TestCluster.Disk left = cluster.disk(1);
    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .noneMatch(copyset -> copyset.replicas.contains(left.replica())));
    left.durable.clear();
    goBackTo(copy);
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = true);
    order();
    cluster.restart(left);
    cluster.run(Duration.ofSeconds(5));
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.mute = false);
    cluster.recoverMetadata();
    assertThat(left.unconfirmed).isEmpty();
  }

  @Test
  void rule23ADiskThatIsSecondsLateIsNeitherCalledLostNorGivenUp() {
    MetadataCopy copy = cluster.exportMetadata();
    TestCluster.Disk late = cluster.disk(3);
    cluster.run(Duration.ofSeconds(10));
    cluster.stop(late);
    goBackTo(copy);

    assertThat(cluster.refusal(cluster.mds.services().recovery().recover(Set.of(), true)).code())
        .isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(
            cluster
                .refusal(
                    cluster.mds.services().recovery().recover(Set.of(late.id.orElseThrow()), true))
                .code())
        .isEqualTo(ErrorCode.UNAVAILABLE);

    cluster.restart(late);
    cluster.recoverMetadata();
    cluster.until(() -> codes().isEmpty());
  }

  @Test
  void rule23ADiskThatWasNotHeardOfMayHaveSeenMoreUnlessItIsLost() {
    MetadataCopy copy = cluster.exportMetadata();
    TestCluster.Disk silent = cluster.disk(3);
    cluster.run(Duration.ofSeconds(10));
    cluster.stop(silent);
    goBackTo(copy);
    cluster.run(UNTIL_OFFLINE);
    assertThat(cluster.refusal(cluster.mds.services().recovery().recover(Set.of(), true)).text())
        .contains("disk-3");
    ChunkserverId lost = silent.id.orElseThrow();
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .recovery()
                        .recover(Set.of(lost, cluster.disk(1).id.orElseThrow()), true))
                .text())
        .contains("disk-1")
        .contains("is not lost");
    cluster.recoverMetadata(lost);
    cluster.restart(silent);
    cluster.run(Duration.ofSeconds(5));
    assertThat(silent.unconfirmed.orElseThrow()).contains("permanently lost");
    assertThat(cluster.create("v", GIB).id()).isNotNull();
  }

  @Test
  void rule23ADiskThatWasRemovedBeforeTheCopyIsNotWaitedFor() {
    cluster.addDisk(4, "server-4");
    ChunkserverId removed = cluster.disk(1).id.orElseThrow();
    cluster.stop(cluster.disk(1));
    cluster.run(Duration.ofSeconds(15));
    cluster.await(cluster.mds.services().maintenance().removeDisk(removed));
    cluster.until(() -> cluster.await(cluster.mds.services().inspection().disks()).size() == 3);
    goBackTo(cluster.exportMetadata());
    cluster.recoverMetadata();
    assertThat(cluster.create("v", GIB).id()).isNotNull();
  }

  /** Neither can be done first: each would wait for the other. */
  @Test
  void rule23CopysetsThatLostTheirMajorityTooAreHelpedOnTheWay() {
    Volume volume = cluster.create("v", 2 * GIB);
    MetadataCopy copy = cluster.exportMetadata();
    write(volume, cluster.open("v", "host-1"), 1);
    ChunkserverId second = cluster.disk(2).id.orElseThrow();
    ChunkserverId third = cluster.disk(3).id.orElseThrow();
    cluster.run(Duration.ofSeconds(10));
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    goBackTo(copy);
    cluster.run(UNTIL_OFFLINE);
    order(second, third);
    assertThat(
            cluster
                .await(cluster.mds.services().recovery().recoverCopysets(Set.of(), true))
                .copysets())
        .hasSize(4);
    assertThat(cluster.recoverMetadata().findings()).hasSize(1);
    assertThat(
            cluster
                .await(cluster.mds.services().volumes().list())
                .getFirst()
                .volume()
                .mappedBytes())
        .isEqualTo(GIB);
  }

  /** They led a moment ago, and what they said last is older than the order. */
  @Test
  void rule23WhatLeadersSaidBeforeTheyDiedDoesNotUndoIt() {
    MetadataCopy copy = cluster.exportMetadata();
    goBackTo(copy);
    FakeChunkservers.FakeCopyset held = cluster.chunkservers.copysets.values().iterator().next();
    held.mute = true;
    order();
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    cluster.run(Duration.ofSeconds(12));
    held.mute = false;
    // Nobody can tell it the order for a while.
    cluster.chunkservers.down.add(cluster.disk(1).id.orElseThrow());
    assertThat(
            cluster
                .await(cluster.mds.services().recovery().recoverCopysets(Set.of(), true))
                .copysets())
        .hasSize(4);
    cluster.run(Duration.ofSeconds(3));
    cluster.chunkservers.down.remove(cluster.disk(1).id.orElseThrow());
    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .allMatch(copyset -> copyset.key.generation().value() == 2));
    cluster.recoverMetadata();
  }

  /** The copy does not know the disk that has all: it was added later. */
  @Test
  void rule23AMemberThatTheCopyDoesNotKnowIsWaitedForToo() {
    MetadataCopy copy = cluster.exportMetadata();
    TestCluster.Disk joined = replaceDiskOne();
    ChunkserverId lost = cluster.disk(3).id.orElseThrow();
    cluster.run(Duration.ofSeconds(10));
    cluster.stop(cluster.disk(3));
    cluster.stop(joined);
    goBackTo(copy);
    cluster.run(UNTIL_OFFLINE);
    order(lost);
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(4));
    assertThat(
            cluster
                .refusal(cluster.mds.services().recovery().recoverCopysets(Set.of(), true))
                .text())
        .startsWith(joined.id.orElseThrow() + " may come back");
    cluster.restart(joined);
    cluster.recoverMetadata();
    assertThat(cluster.chunkservers.copysets.values())
        .allSatisfy(copyset -> assertThat(copyset.key.generation().value()).isEqualTo(1));
  }

  /** It knows of no disk and no copyset: a second pool would be founded beside the first. */
  @Test
  void rule23ACopyFromBeforeThePoolWaitsForAllOfIt() {
    MetadataCopy whole = cluster.exportMetadata();
    MetadataCopy copy =
        new MetadataCopy(
            whole.revision(),
            whole.made(),
            whole.records().stream()
                .filter(record ->
                    !(record instanceof CopysetRecord
                        || record instanceof ChunkserverRecord
                        || record instanceof DurableRecord))
                .toList());
    Volume volume = cluster.create("v", 2 * GIB);
    write(volume, cluster.open("v", "host-1"), 1);
    cluster.run(Duration.ofSeconds(10));
    cluster.stop(cluster.disk(2));
    cluster.stop(cluster.disk(3));
    goBackTo(copy);
    order();
    cluster.restart(cluster.disk(2));
    cluster.restart(cluster.disk(3));
    cluster.recoverMetadata();
    cluster.run(Duration.ofSeconds(5));
    assertThat(cluster.chunkservers.copysets).hasSize(4);
    assertThat(cluster.await(cluster.mds.services().volumes().list())).hasSize(1);
  }

  @Test
  void rule23AVolumeThatHostsSharedIsFoundAsOne() {
    MetadataCopy copy = cluster.exportMetadata();
    Volume later =
        cluster.await(
            cluster
                .mds
                .services()
                .volumes()
                .create("later", new NewVolume("later", GIB, 4096, true)));
    write(
        later,
        cluster.await(cluster.mds.services().metadata().open("later", "a", "a", AccessMode.SHARED)),
        0);
    goBackTo(copy);
    cluster.recoverMetadata();
    List<VolumeUse> found = cluster.await(cluster.mds.services().volumes().list());
    assertThat(found).hasSize(1);
    assertThat(found.getFirst().volume().shared()).isTrue();
  }

  @Test
  void rule23DisksAndMembersThatCameAfterTheCopyAreTakenIn() {
    MetadataCopy copy = cluster.exportMetadata();
    var _ = replaceDiskOne();
    goBackTo(copy);
    cluster.recoverMetadata();
    cluster.run(Duration.ofSeconds(5));
    assertThat(codes()).isEmpty();
    assertThat(cluster.await(cluster.mds.services().inspection().disks()))
        .hasSize(4)
        .allSatisfy(disk -> {
          assertThat(disk.state()).isEqualTo(DiskState.ONLINE);
          boolean first = disk.replica().equals(cluster.disk(1).replica());
          assertThat(disk.copysets()).isEqualTo(first ? 0 : 4);
        });
  }

  @Test
  void aRecoveryGoesOnWithTheNextLeaderAndServesNoVolumeBefore() {
    Volume volume = cluster.create("v", 2 * GIB);
    MetadataCopy copy = cluster.exportMetadata();
    Opened opened = cluster.open("v", "host-1");
    write(volume, opened, 1);
    goBackTo(copy);
    FakeChunkservers.FakeCopyset held = cluster.chunkservers.copysets.values().iterator().next();
    held.mute = true;
    order();
    for (int leaders = 0; leaders < 2; leaders++) {
      assertThat(codes()).containsExactly("METASTORE_RECOVERING");
      assertThat(cluster.refusal(cluster.mds.services().volumes().list()).text())
          .contains(held.key.id().toString());
      cluster.killMdsAndRestart();
      cluster.run(Duration.ofSeconds(4));
    }
    held.mute = false;
    assertThat(cluster.recoverMetadata().findings()).hasSize(1);
    List<VolumeUse> volumes = cluster.await(cluster.mds.services().volumes().list());
    assertThat(volumes).hasSize(1);
    assertThat(volumes.getFirst().volume().mappedBytes()).isEqualTo(GIB);
  }
}
