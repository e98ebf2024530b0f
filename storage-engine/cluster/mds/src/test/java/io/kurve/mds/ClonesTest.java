package io.kurve.mds;

import static io.kurve.mds.FakeLayers.ZEROS;
import static io.kurve.mds.SnapshotUser.cloneOf;
import static io.kurve.mds.TestCluster.GIB;
import static io.kurve.mds.TestCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Clones and readers, what they keep alive, and flattening. */
class ClonesTest {
  private final TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);

  private long room() {
    return cluster.await(cluster.mds.services().provisioning().room());
  }

  @Test
  void aCloneShowsItsSnapshotAndIsWrittenIndependently() {
    Volume volume = user.volume("db", 3 * GIB, "old", 0, 1, 64);
    Snapshot snapshot = user.snapshot(volume, "s");
    user.write("db", "new", 0, 128);
    Volume clone = user.clone(snapshot, "copy");
    assertThat(clone.mappedBytes())
        .as("without the segment that was mapped later")
        .isEqualTo(2 * GIB);
    user.write("copy", "own", 1);

    assertThat(user.read("copy", 0, 1, 64, 128)).containsExactly("old", "own", "old", ZEROS);
    assertThat(user.read("db", 0, 1)).containsExactly("new", "old");
    assertThat(user.originOf(clone)).contains(new CloneOrigin("db@s", Optional.empty()));
    assertThat(user.originOf(volume)).isEmpty();
    assertThat(cluster.await(cluster.mds.services().snapshots().origins()))
        .containsOnlyKeys(clone.id())
        .containsValue(new CloneOrigin("db@s", Optional.empty()));
    assertThat(user.volumeNames()).containsExactly("db", "copy");
  }

  @Test
  void aCloneInheritsTheFileSystemOfAPublishedVolumeAndMayBeLarger() {
    Provisioning provisioning = cluster.mds.services().provisioning();
    Volume volume = cluster.create("db", GIB);
    cluster.await(provisioning.publish(volume.id(), 0, "node", new Access(false, false), 1));
    Volume.Formatted xfs = new Volume.Formatted("xfs", "0-1");
    cluster.await(
        provisioning.recordFileSystem(
            volume.id(), cluster.open("db", "node").attachment(), xfs, false));
    Snapshot snapshot = user.snapshot(volume, "s");
    Optional<Duration> retention = Optional.of(Duration.ofHours(2));
    NewClone wanted =
        new NewClone(
            "copy",
            new Source.OfSnapshot(snapshot.id()),
            Optional.of(2 * GIB),
            Optional.empty(),
            Optional.of(new NewClone.Provisioned(retention)));

    Provisioned clone =
        cluster.await(
            provisioning.provisioned(cluster.await(user.service().cloneVolume("r", wanted)).id()));
    assertThat(clone.volume().sizeBytes()).isEqualTo(2 * GIB);
    assertThat(clone.volume().formatted()).contains(xfs);
    assertThat(clone.fileSystemBegun()).isTrue();
    assertThat(clone.retention()).isEqualTo(retention);
    assertThat(clone.publications()).isEmpty();
    assertThat(user.read(snapshot, 0)).as("any host may open a reader").containsExactly(ZEROS);
  }

  @Test
  void aRetryGetsItsCloneAfterTheSourceIsGoneAndOtherRequestsAreRefused() {
    Volume volume = user.volume("db", GIB, "x", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    Snapshot other = user.snapshot(volume, "other");
    CompletionStage<Volume> first = user.service().cloneVolume("r", cloneOf(snapshot, "copy"));
    Volume clone = cluster.await(user.service().cloneVolume("r", cloneOf(snapshot, "copy")));
    assertThat(cluster.await(first)).isEqualTo(clone);
    user.delete(snapshot);

    assertThat(cluster.await(user.service().cloneVolume("r", cloneOf(snapshot, "copy"))))
        .isEqualTo(clone);
    assertThat(cluster.refusal(user.service().cloneVolume("r", cloneOf(other, "copy"))).code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    assertThat(cluster.refusal(user.service().cloneVolume("r2", cloneOf(other, "db"))).text())
        .contains("db exists already");
    assertThat(cluster.refusal(user.service().cloneVolume("r3", cloneOf(snapshot, "late"))).code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    NewClone smaller =
        new NewClone(
            "small",
            new Source.OfSnapshot(other.id()),
            Optional.of(16 * MIB),
            Optional.empty(),
            Optional.empty());
    assertThat(cluster.refusal(user.service().cloneVolume("r4", smaller)).text())
        .contains("smaller than its source");
  }

  @Test
  void aCloneWithoutSpaceIsRefusedButAReaderNeedsNone() {
    Volume volume = user.volume("db", 6 * GIB, "x", 0, 64, 128, 192, 256, 320);
    Snapshot snapshot = user.snapshot(volume, "s");
    assertThat(cluster.refusal(user.service().cloneVolume("r", cloneOf(snapshot, "copy"))).text())
        .contains("does not fit");
    cluster.await(
        user.volumes()
            .changePolicy(new VolumeAdmin.PolicyChange(Optional.of(300), Optional.empty())));
    assertThat(cluster.refusal(user.service().cloneVolume("r", cloneOf(snapshot, "copy"))).text())
        .contains("clone copy needs");
    assertThat(user.records("volume")).isOne();

    long room = room();
    Volume reader = user.reader(snapshot);
    assertThat(user.read(reader.name(), 320)).containsExactly("x");
    assertThat(room()).isEqualTo(room);
    user.volume("other", GIB, "the reader has reserved nothing", 0);
    assertThat(user.volumeNames()).containsExactly("db", "other");
  }

  @Test
  void aCloneOfManySegmentsTakesSeveralTransactionsAndUniqueChunkIds() {
    cluster.resizeDisks(40_000);
    long[] chunks = LongStream.range(0, 150).map(segment -> 64 * segment).toArray();
    Volume clone = user.clone(user.volume("db", 150 * GIB, "x", chunks), "copy");
    assertThat(user.read("copy", chunks)).containsOnly("x");

    long lastChunk =
        user.segment(cluster.open("copy", "host"), chunks[149], false)
            .orElseThrow()
            .chunk(63)
            .value();
    cluster.killMdsAndRestart();
    assertThat(cluster.create("next", GIB).id().value())
        .isGreaterThan(lastChunk)
        .isGreaterThan(clone.id().value());
  }

  @Test
  void rule47WhatHasDependantsStaysHiddenAndGoesWithTheLastOne() {
    Volume volume = user.volume("db", GIB, "x", 0, 1, 2, 3);
    Snapshot snapshot = user.snapshot(volume, "s");
    Volume middle = user.clone(snapshot, "middle");
    Volume last = user.clone(middle, "last");
    assertThat(user.originOf(last).map(CloneOrigin::name)).contains("middle");
    user.delete(snapshot);
    user.destroy(volume);
    user.destroy(middle);
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(30));

    assertThat(user.read("last", 0, 1, 2, 3)).containsOnly("x");
    assertThat(user.volumeNames()).containsExactly("last");
    assertThat(user.snapshotNames()).isEmpty();
    assertThat(cluster.refusal(user.volumes().undelete(volume.id(), "db")).code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    user.destroy(last);
    user.awaitEmptyCluster();
  }

  @Test
  void rule48TheSnapshotsOfAVolumeOutliveItsStayInTheRecycleBin() {
    long roomWhenEmpty = room();
    Volume volume = user.volume("db", 2 * GIB, "x", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    cluster.await(user.volumes().delete(volume.id(), Optional.of(Duration.ofSeconds(10))));
    assertThat(user.volumeNames()).as("in the bin").containsExactly("db");
    cluster.run(Duration.ofSeconds(30));

    assertThat(user.volumeNames()).isEmpty();
    assertThat(user.snapshotNames()).containsExactly("db@s");
    assertThat(user.read(snapshot, 0)).containsExactly("x");
    assertThat(room())
        .as("the snapshot's chunk still counts")
        .isLessThan(roomWhenEmpty)
        .isGreaterThan(roomWhenEmpty - GIB);
    user.delete(snapshot);
    user.awaitEmptyCluster();
    assertThat(room()).isEqualTo(roomWhenEmpty);
  }

  @Test
  void aReaderCannotBeChangedAndSkipsTheRecycleBin() {
    Snapshot snapshot = user.snapshot(user.volume("db", 2 * GIB, "x", 0), "s");
    Volume reader = cluster.await(user.service().createReader("r", snapshot.id()));
    assertThat(cluster.await(user.service().createReader("r", snapshot.id()))).isEqualTo(reader);
    Opened opened = cluster.open(reader.name(), "host");
    assertThat(
            cluster
                .refusal(
                    cluster
                        .mds
                        .services()
                        .metadata()
                        .segment(reader.id(), opened.attachment(), 1, true))
                .text())
        .contains("can't be changed");
    assertThat(cluster.refusal(user.volumes().resize(reader.name(), 3 * GIB)).text())
        .contains("can't be changed");
    assertThat(cluster.refusal(user.startSnapshot(reader, "s")).code())
        .isEqualTo(ErrorCode.NOT_FOUND);

    cluster.await(cluster.mds.services().metadata().close("host", opened.attachment()));
    cluster.await(user.volumes().delete(reader.id(), Optional.of(Duration.ofHours(1))));
    cluster.until(() -> user.records("clone") == 0);
    assertThat(cluster.await(user.service().createReader("r", snapshot.id())).id())
        .isNotEqualTo(reader.id());
  }

  @Test
  void aReaderLastsWhileItsLeaseIsRenewedAndThenExpires() {
    Snapshot snapshot = user.snapshot(user.volume("db", GIB, "x", 0), "s");
    Opened opened = cluster.open(user.reader(snapshot).name(), "host");
    user.delete(snapshot);
    List<AttachmentId> held = List.of(opened.attachment());
    for (int seconds = 0; seconds < 700; seconds += 5) {
      assertThat(cluster.await(cluster.mds.services().metadata().renew("host", held))).isEmpty();
      cluster.run(Duration.ofSeconds(5));
    }

    cluster.run(Snapshots.READER_IDLE_LIMIT.minusSeconds(10));
    assertThat(user.records("clone")).isOne();
    assertThat(cluster.await(cluster.mds.services().inspection().status()).reasons()).isEmpty();
    cluster.until(() -> user.records("clone") == 0 && user.records("snapshot") == 0);
    assertThat(cluster.await(cluster.mds.services().metadata().renew("host", held)))
        .isEqualTo(held);
  }

  @Test
  void rule47TheOriginIsReleasedOnlyWhenEveryCopysetHasForgottenIt() {
    Volume volume = user.volume("db", GIB + 16 * MIB, "x", 0, 1, 2, 3, 64);
    Volume clone = user.clone(volume, "copy");
    user.write("copy", "own", 1);
    user.destroy(volume);
    FakeCopyset slow = cluster.chunkservers.copysets.values().iterator().next();
    slow.stepDelay =
        step ->
            step instanceof SnapshotStep.DropOrigin ? Duration.ofHours(1) : Duration.ofMillis(100);

    cluster.await(user.service().flatten(clone.id()));
    cluster.run(Duration.ofMillis(800));
    assertThat(user.originOf(clone).flatMap(CloneOrigin::flattenedPercent).orElseThrow())
        .isBetween(1, 98);
    cluster.killMdsAndRestart();
    cluster.run(Duration.ofSeconds(30));
    assertThat(user.originOf(clone)).contains(new CloneOrigin("db", Optional.of(99)));
    assertThat(user.records("volume")).isEqualTo(2);

    slow.stepDelay = _ -> Duration.ZERO;
    cluster.until(() -> user.records("volume") == 1);
    assertThat(user.originOf(clone)).isEmpty();
    assertThat(user.read("copy", 0, 1, 2, 3, 64)).containsExactly("x", "own", "x", "x", "x");
    cluster.await(user.service().flatten(clone.id()));
  }

  @Test
  void aChainOfMoreThanEightClonesIsFlattenedByItself() {
    List<Volume> chain = new ArrayList<>(List.of(user.volume("v0", 16 * MIB, "x", 0)));
    for (int depth = 1; depth <= 9; depth++) {
      chain.add(user.clone(chain.getLast(), "v" + depth));
    }
    cluster.run(Duration.ofSeconds(5));

    assertThat(chain.subList(1, 9))
        .allSatisfy(clone -> assertThat(user.originOf(clone)).isPresent());
    assertThat(user.originOf(chain.getLast())).isEmpty();
    assertThat(user.read("v9", 0)).containsExactly("x");
  }

  @Test
  void aCloneThatIsDestroyedWhileItIsFlattenedLeavesNothing() {
    Volume volume = user.volume("db", GIB, "x", 0);
    Volume clone = user.clone(volume, "copy");
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> copyset.stepDelay = _ -> Duration.ofMillis(100));
    cluster.await(user.service().flatten(clone.id()));
    cluster.run(Duration.ofSeconds(1));
    user.destroy(clone);
    user.destroy(volume);
    user.awaitEmptyCluster();
  }

  @Test
  void onlyAProvisionedCloneChangesItsBlockSizeToBeShared() {
    Volume volume =
        cluster.await(
            user.volumes().create("source", new VolumeAdmin.NewVolume("db", GIB, 512, false)));
    Source source = new Source.OfVolume(volume.id());
    NewClone plain =
        new NewClone("many", source, Optional.empty(), Optional.of(true), Optional.empty());
    NewClone claimed =
        new NewClone(
            "many",
            source,
            Optional.empty(),
            Optional.of(true),
            Optional.of(new NewClone.Provisioned(Optional.empty())));

    assertThat(cluster.refusal(user.service().cloneVolume("plain", plain)).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(cluster.await(user.service().cloneVolume("claimed", claimed)).logicalBlockBytes())
        .isEqualTo(4096);
  }
}
