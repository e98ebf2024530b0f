package io.kurve.mds;

import static io.kurve.mds.SnapshotUser.cloneOf;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.volume.VolumeRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Snapshots and clones after an import of older metadata, and after the loss of a majority. */
class SnapshotRecoveryTest {
  private TestCluster cluster = TestCluster.spreading();
  private SnapshotUser user = new SnapshotUser(cluster);

  private List<String> recoverFrom(MetadataCopy copy) {
    // One heartbeat, so that the disks have seen newer metadata than the copy.
    cluster.run(Duration.ofSeconds(1));
    cluster.importMetadata(copy);
    List<String> findings = cluster.recoverMetadata().findings();
    // Long enough for any drop or purge that should not happen.
    cluster.run(Duration.ofSeconds(15));
    return findings;
  }

  private List<Snapshot> snapshots() {
    return cluster.await(user.service().listSnapshots(Optional.empty()));
  }

  private static String recovered(Volume volume) {
    return VolumeRecord.recoveredName(volume.id());
  }

  @Test
  void aCurrentCopyHasSnapshotsClonesAndOldIds() {
    Volume volume = user.volume("db", GIB, "x", 0);
    Snapshot snapshot = user.snapshot(volume, "s");
    Volume back = user.rollBack(snapshot);
    user.clone(volume, "copy");
    cluster.cutMdsOff();
    cluster.importMetadata(cluster.exportMetadata());

    assertThat(user.snapshotNames()).containsExactly("db@s");
    assertThat(cluster.await(cluster.mds.services().metadata().volume(volume.id())).id())
        .isEqualTo(back.id());
    assertThat(user.read("copy", 0)).containsExactly("x");
  }

  @Test
  void rule48NewerSnapshotsAndClonesReturnAndNoEpochRepeats() {
    Volume volume = user.volume("db", 2 * GIB, "one", 0, 1, 2, 3);
    MetadataCopy copy = cluster.exportMetadata();
    user.write("db", "one", 65, 66, 67);
    Snapshot one = user.snapshot(volume, "one");
    user.write("db", "two", 1);
    user.delete(user.snapshot(volume, "deleted"));
    Volume middle = user.clone(one, "never-attached");
    Volume last = user.clone(middle, "last");
    user.write("last", "own", 2);

    assertThat(recoverFrom(copy))
        .anyMatch(line -> line.startsWith("snapshot db@recovered-"))
        .anyMatch(
            line -> line.contains(recovered(middle) + " was created after the backup as a clone"));
    assertThat(user.read(recovered(last), 0, 1, 2, 3, 65, 66, 67))
        .containsExactly("one", "one", "own", "one", "one", "one", "one");
    assertThat(user.read(recovered(middle), 1, 2, 67)).containsOnly("one");
    assertThat(snapshots())
        .extracting(Snapshot::volumeName)
        .containsExactly("db", recovered(middle));
    assertThat(user.read(snapshots().getFirst(), 1, 65)).containsOnly("one");

    Snapshot next = user.snapshot(volume, "next");
    user.write("db", "three", 1);
    assertThat(user.read(next, 1)).containsExactly("two");
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 4, List.of(1L, 3L), Optional.empty()));
  }

  @Test
  void rule48ADeletedVolumeThatANewerCloneNeedsIsNotDestroyed() {
    Volume volume = user.volume("db", GIB, "x", 0, 1);
    Snapshot snapshot = user.snapshot(volume, "s");
    user.destroy(volume);
    MetadataCopy copy = cluster.exportMetadata();
    Volume clone = user.clone(snapshot, "copy");
    user.delete(snapshot);

    recoverFrom(copy);
    user.delete(snapshot);
    cluster.run(Duration.ofSeconds(5));
    assertThat(user.read(recovered(clone), 0, 1)).containsOnly("x");
    user.destroy(clone);
    user.awaitEmptyCluster();
  }

  @Test
  void rule48WhatWasUnfinishedInTheCopyIsKeptIfItWasFinishedSince() {
    Volume volume = user.volume("db", GIB, "x", 0, 1);
    FakeCopyset slow = cluster.chunkservers.copysets.values().iterator().next();
    slow.stepDelay = _ -> Duration.ofMillis(500);
    CompletionStage<Volume> cloning =
        user.service().cloneVolume("r", cloneOf(new Source.OfVolume(volume.id()), "copy"));
    cluster.run(Duration.ofMillis(100));
    MetadataCopy duringCut = cluster.exportMetadata();
    Volume clone = cluster.await(cloning);

    recoverFrom(duringCut);
    assertThat(user.read(recovered(clone), 0, 1)).containsOnly("x");

    Snapshot snapshot = user.snapshot(volume, "s");
    slow.mute = true;
    cloning = user.service().cloneVolume("r2", cloneOf(snapshot, "second"));
    cluster.run(Duration.ofMillis(100));
    MetadataCopy duringClone = cluster.exportMetadata();
    slow.mute = false;
    Volume second = cluster.await(cloning);
    user.write("second", "own", 1);

    recoverFrom(duringClone);
    assertThat(user.read(recovered(second), 0, 1)).containsExactly("x", "own");
  }

  @Test
  void whatWasFlattenedDroppedAndPurgedSinceStaysSo() {
    Volume volume = user.volume("db", GIB, "x", 0, 1);
    Snapshot snapshot = user.snapshot(volume, "s");
    Volume clone = user.clone(snapshot, "copy");
    Snapshot ofClone = user.snapshot(clone, "t");
    Volume reader = user.reader(snapshot);
    MetadataCopy copy = cluster.exportMetadata();
    cluster.await(user.service().flatten(clone.id()));
    user.destroy(reader);
    user.delete(snapshot);
    user.delete(ofClone);
    user.destroy(volume);
    cluster.until(() -> user.records("volume") == 1);

    assertThat(recoverFrom(copy)).anyMatch(line -> line.startsWith("snapshot copy@t was deleted"));
    assertThat(user.originOf(clone)).isEmpty();
    assertThat(user.read("copy", 0, 1)).containsOnly("x");
    user.destroy(clone);
    user.awaitEmptyCluster();
  }

  @Test
  void aCloneThatWasNeverAttachedIsNotTakenForAForgottenDeletedVolume() {
    user.clone(user.volume("db", GIB, "x", 0), "copy");
    MetadataCopy copy = cluster.exportMetadata();
    cluster.create("newer", GIB);
    cluster.chunkservers.copysets.values().forEach(copyset -> copyset.forgotPurged = true);

    recoverFrom(copy);
    assertThat(user.read("copy", 0)).containsExactly("x");
  }

  @Test
  void aSnapshotWhoseCutReachedOnlySomeCopysetsReturnsAsDamaged() {
    Volume volume = user.volume("db", GIB, "x", 0, 1, 2, 3);
    FakeCopyset slow =
        user.copyset(user.segment(cluster.open("db", "host"), 0, false).orElseThrow(), 0);
    MetadataCopy copy = cluster.exportMetadata();
    slow.stepDelay = _ -> Duration.ofHours(1);
    var _ = user.startSnapshot(volume, "s");
    cluster.run(Duration.ofMillis(100));

    assertThat(recoverFrom(copy)).anyMatch(line -> line.contains("is incomplete"));
    assertThat(
            cluster.refusal(user.service().createReader("r", snapshots().getFirst().id())).code())
        .isEqualTo(ErrorCode.DATA_LOST);
  }

  private Map<CopysetId, FakeLayers> layersNow() {
    Map<CopysetId, FakeLayers> layers = new TreeMap<>();
    cluster.chunkservers.copysets.forEach((id, copyset) -> layers.put(id, copyset.layers.copy()));
    return layers;
  }

  /** Two disks are lost, and each last replica has only these layers. */
  private void continueFromLastReplicas(Map<CopysetId, FakeLayers> stale) {
    loseMajorities(stale);
    cluster.killMdsAndRestart();
    // A client that asks for the placements makes the MDS send grants, and so lineages.
    List<CopysetId> all = List.copyOf(cluster.chunkservers.copysets.keySet());
    cluster.until(() ->
        cluster.await(cluster.mds.services().metadata().placements(all)).size() == all.size());
    awaitAudits();
  }

  private void awaitAudits() {
    cluster.until(() -> user.records("snapshot-audit") == 0);
  }

  private void loseMajorities(Map<CopysetId, FakeLayers> stale) {
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(12));
    List<FakeCopyset> lost =
        cluster.chunkservers.copysets.values().stream()
            .filter(copyset -> cluster.chunkservers.leader(copyset).isEmpty())
            .toList();
    assertThat(lost).isNotEmpty();
    for (FakeCopyset copyset : lost) {
      copyset.layers = Objects.requireNonNull(stale.get(copyset.key.id()));
      copyset.layers.lineages().forEach(lineage -> copyset.purged.remove(lineage.volume()));
    }
    cluster.await(cluster.mds.services().recovery().recoverCopysets(Set.of(), true));
  }

  @Test
  void rule48ASnapshotWhoseCutTheLastReplicaMissedIsNeverRead() {
    Volume volume = user.volume("db", GIB, "one", 0, 1, 2, 3);
    Snapshot intact = user.snapshot(volume, "intact");
    Map<CopysetId, FakeLayers> stale = layersNow();
    user.write("db", "two", 0, 1, 2, 3);
    Snapshot missed = user.snapshot(volume, "missed");
    Opened reading = cluster.open(user.reader(missed).name(), "backup");
    assertThat(user.segment(reading, 0, false)).isPresent();
    continueFromLastReplicas(stale);

    assertThat(
            List.of(
                user.service().cloneVolume("r", cloneOf(missed, "copy")),
                user.service().createReader("r", missed.id()),
                user.service().rollback("r", missed.id()),
                user.service().changedBlocks(missed.id(), Optional.of(intact.id()), 0),
                cluster
                    .mds
                    .services()
                    .metadata()
                    .open(reading.volume().name(), "other", "o", AccessMode.EXCLUSIVE)))
        .allSatisfy(stage -> {
          KurveException refusal = cluster.refusal(stage);
          assertThat(refusal.code()).isEqualTo(ErrorCode.DATA_LOST);
          assertThat(refusal.text()).contains("missed is damaged", "was recovered from a replica");
        });
    cluster.until(() ->
        cluster.chunkservers.copysets.values().stream()
            .noneMatch(copyset -> copyset.admits(reading.volume().id(), reading.attachment())));
    assertThat(user.read(intact, 0, 1, 2, 3)).containsOnly("one");
  }

  @Test
  void theDropAndTheFlattenThatTheLastReplicaMissedAreRepeated() {
    Volume volume = user.volume("db", GIB, "x", 0, 1, 2, 3);
    Snapshot deleted = user.snapshot(volume, "deleted");
    Snapshot origin = user.snapshot(volume, "origin");
    Volume clone = user.clone(origin, "copy");
    Map<CopysetId, FakeLayers> stale = layersNow();
    user.delete(deleted);
    cluster.await(user.service().flatten(clone.id()));
    cluster.until(() -> user.records("clone") == 0);
    continueFromLastReplicas(stale);

    user.delete(origin);
    cluster.until(() -> user.records("snapshot") == 0);
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 3, List.of(), Optional.empty()));
    assertThat(user.read("copy", 0, 1, 2, 3)).containsOnly("x");
  }

  private void flatten(Volume clone) {
    cluster.await(user.service().flatten(clone.id()));
    cluster.until(() -> user.originOf(clone).isEmpty());
  }

  @Test
  void aMissedFlattenIsRepeatedAfterItsOriginWasDropped() {
    Volume volume = user.volume("db", GIB, "x", 0, 1, 2, 3);
    Snapshot origin = user.snapshot(volume, "origin");
    Volume clone = user.clone(origin, "copy");
    Volume sibling = user.clone(origin, "sibling");
    Snapshot ofClone = user.snapshot(clone, "t");
    Map<CopysetId, FakeLayers> stale = layersNow();
    flatten(clone);
    flatten(sibling);
    user.delete(origin);
    cluster.until(() -> user.records("snapshot") == 1);
    continueFromLastReplicas(stale);

    assertThat(user.snapshotNames()).containsExactly("copy@t");
    user.destroy(volume);
    cluster.until(() -> user.records("volume") == 2);
    assertThat(user.read("copy", 0, 1, 2, 3)).containsOnly("x");
    assertThat(user.read("sibling", 0, 1, 2, 3)).containsOnly("x");
    assertThat(user.read(ofClone, 0, 1, 2, 3)).containsOnly("x");
  }

  @Test
  void aPendingDropWaitsForAMissedFlatten() {
    Snapshot origin = user.snapshot(user.volume("db", GIB, "x", 0, 1, 2, 3), "origin");
    Volume clone = user.clone(origin, "copy");
    Map<CopysetId, FakeLayers> stale = layersNow();
    flatten(clone);
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    user.delete(origin);
    loseMajorities(stale);

    cluster.until(() -> user.records("snapshot") == 0);
    assertThat(user.read("copy", 0, 1, 2, 3)).containsOnly("x");
  }

  @Test
  void aPurgeThatHasBegunWaitsForAMissedFlatten() {
    Volume volume = user.volume("db", GIB, "x", 0, 1, 2, 3);
    Snapshot origin = user.snapshot(volume, "origin");
    Volume clone = user.clone(origin, "copy");
    Map<CopysetId, FakeLayers> stale = layersNow();
    flatten(clone);
    user.delete(origin);
    cluster.until(() -> user.records("snapshot") == 0);
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    user.destroy(volume);
    loseMajorities(stale);

    cluster.until(() -> user.records("volume") == 1);
    assertThat(user.read("copy", 0, 1, 2, 3)).containsOnly("x");
    user.destroy(clone);
    user.awaitEmptyCluster();
  }

  @Test
  void aCopysetThatIsNewToACloneIsNotToldItsDroppedOrigin() {
    cluster = TestCluster.started(4, 8);
    user = new SnapshotUser(cluster);
    Volume volume = user.volume("db", 2 * GIB, "x", 0);
    Snapshot origin = user.snapshot(volume, "origin");
    Volume clone = user.clone(origin, "copy");
    user.write("db", "later", 64);
    Map<CopysetId, FakeLayers> stale = layersNow();
    flatten(clone);
    user.delete(origin);
    cluster.until(() -> user.records("snapshot") == 0);
    cluster
        .chunkservers
        .copysets
        .values()
        .forEach(copyset -> copyset.stepDelay = _ -> Duration.ofHours(1));
    loseMajorities(stale);
    awaitAudits();
    assertThat(user.originOf(clone)).isPresent();

    user.write("copy", "own", 64);
    assertThat(user.read("copy", LongStream.range(65, 128).toArray()))
        .containsOnly(FakeLayers.ZEROS);
  }

  /** The last replicas know the first snapshot, and neither rollback. */
  private Volume missTwoRollbacks() {
    Snapshot first = user.snapshot(user.volume("db", GIB, "x", 0, 1, 2, 3), "first");
    Map<CopysetId, FakeLayers> stale = layersNow();
    Volume last = user.rollBack(user.snapshot(user.rollBack(first), "second"));
    loseMajorities(stale);
    awaitAudits();
    return last;
  }

  @Test
  void aLastReplicaLearnsTheReplacedVolumesBeforeARead() {
    missTwoRollbacks();

    assertThat(user.read("db", 0, 1, 2, 3)).containsOnly("x");
  }

  @Test
  void aLastReplicaLearnsTheReplacedVolumesBeforeAFlatten() {
    flatten(missTwoRollbacks());

    assertThat(user.read("db", 0, 1, 2, 3)).containsOnly("x");
  }

  @Test
  void aRecoveryRemembersCopysetsThatKnowAVolumeButHoldNoChunkOfIt() {
    Volume volume = cluster.create("db", GIB);
    Snapshot origin = user.snapshot(volume, "origin");
    Volume clone = user.clone(origin, "copy");
    user.write("db", "x", 0, 1, 2, 3);
    MetadataCopy copy = cluster.exportMetadata();
    assertThat(user.segment(cluster.open("copy", "host"), 0, true)).isPresent();
    cluster.create("newer", GIB);
    recoverFrom(copy);

    flatten(clone);
    user.delete(origin);
    cluster.until(() -> user.records("snapshot") == 0);
    user.write("copy", "own", 4);
    assertThat(user.read("copy", 0, 1, 2, 3)).containsOnly(FakeLayers.ZEROS);
  }
}
