package io.kurve.mds;

import static io.kurve.mds.FakeLayers.ZEROS;
import static io.kurve.mds.SnapshotUser.cloneOf;
import static io.kurve.mds.TestCluster.GIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Taking, finding, comparing and deleting snapshots. */
class SnapshotsTest {
  private static final long CHUNK = Geometry.CHUNK_BYTES;

  private final TestCluster cluster = TestCluster.spreading();
  private final SnapshotUser user = new SnapshotUser(cluster);

  private FakeCopyset lastCopyset() {
    return List.copyOf(cluster.chunkservers.copysets.values()).getLast();
  }

  private void delayFirstCut(FakeCopyset copyset, Duration delay) {
    Deque<Duration> delays = new ArrayDeque<>(List.of(delay));
    copyset.stepDelay =
        step ->
            step instanceof SnapshotStep.Cut && !delays.isEmpty() ? delays.remove() : Duration.ZERO;
  }

  @Test
  void aSnapshotKeepsWhatTheVolumeHeldAndIsFoundByIdAndName() {
    Volume volume = user.volume("db", 2 * GIB, "old", 0, 1, 2, 3);
    long before = cluster.loop.nanoTime();
    Snapshot snapshot = user.snapshot(volume, "groupsnapshot-5f0c6f0e-8d0b-4c8e-9c55-3d2f1a7b9e10");
    assertThat(Duration.ofNanos(cluster.loop.nanoTime() - before))
        .as("no timer is involved")
        .isLessThan(Duration.ofMillis(50));
    user.write("db", "new", 1, 64);

    assertThat(user.read(snapshot, 0, 1, 64)).containsExactly("old", "old", ZEROS);
    assertThat(user.read("db", 0, 1, 64)).containsExactly("old", "new", "new");
    assertThat(snapshot.sizeBytes()).isEqualTo(2 * GIB);
    cluster.killMdsAndRestart();
    assertThat(cluster.await(user.service().snapshotById(snapshot.id()))).isEqualTo(snapshot);
    assertThat(cluster.await(user.service().snapshotByName("db", snapshot.name())))
        .isEqualTo(snapshot);
    assertThat(cluster.await(user.service().listSnapshots(Optional.of(volume.id()))))
        .containsExactly(snapshot);
    assertThat(cluster.await(user.volumes().info("db")).volume().sequence()).isEqualTo(2);
  }

  @Test
  void aCloneIsNotFormattedAgainIfMkfsEndedBeforeTheCut() {
    Volume volume = user.volume("db", GIB, "mkfs", 0, 1, 2, 3);
    Provisioning provisioning = cluster.mds.services().provisioning();
    AttachmentId attachment = cluster.open("db", "writer").attachment();
    Volume.Formatted ext4 = new Volume.Formatted("ext4", "uuid");
    cluster.await(provisioning.recordFileSystem(volume.id(), attachment, ext4, false));
    Volume unfinished = user.clone(volume, "unfinished");
    delayFirstCut(lastCopyset(), Duration.ofSeconds(1));

    CompletionStage<List<Snapshot>> taking = user.startSnapshot(volume, "s");
    cluster.until(() -> user.records("snapshot") == 2);
    cluster.await(provisioning.recordFileSystem(volume.id(), attachment, ext4, true));
    Volume finished = user.clone(cluster.await(taking).getFirst(), "finished");

    assertThat(cluster.await(provisioning.provisioned(unfinished.id())).fileSystemBegun()).isTrue();
    assertThat(cluster.await(provisioning.provisioned(finished.id())).fileSystemBegun()).isFalse();
    assertThat(finished.formatted()).contains(ext4);
  }

  @Test
  void retriesGetTheSameGroupAndOtherRequestsAreRefused() {
    VolumeId a = user.volume("a", GIB, "a", 0).id();
    VolumeId b = cluster.create("b", GIB).id();
    CompletionStage<List<Snapshot>> first =
        user.service().createSnapshots("r", List.of(b, a), "s", true);
    CompletionStage<List<Snapshot>> retry =
        user.service().createSnapshots("r", List.of(b, a), "s", true);

    List<Snapshot> group = cluster.await(first);
    assertThat(cluster.await(retry)).isEqualTo(group);
    assertThat(group).extracting(Snapshot::fullName).containsExactly("b@s", "a@s");
    assertThat(group)
        .allSatisfy(one ->
            assertThat(one.group()).contains(new Snapshot.Group(group.getFirst().id(), "s")));
    assertThat(cluster.refusal(user.service().createSnapshots("r", List.of(a), "s", true)).code())
        .isEqualTo(ErrorCode.ALREADY_EXISTS);
    VolumeId c = cluster.create("c", GIB).id();
    assertThat(
            cluster
                .refusal(user.service().createSnapshots("other", List.of(c, a), "s", true))
                .text())
        .contains("a@s exists already");
    assertThat(user.snapshotNames()).containsExactly("b@s", "a@s");
  }

  @Test
  void invalidRequestsAreRefused() {
    VolumeId a = cluster.create("a", GIB).id();
    VolumeId b = cluster.create("b", GIB).id();
    assertThat(
            List.of(
                user.service().createSnapshots("r", List.of(a), "No@Name", false),
                user.service().createSnapshots("", List.of(a), "s", false),
                user.service().createSnapshots("r", List.of(), "s", true),
                user.service().createSnapshots("r", List.of(a, b), "s", false),
                user.service().createSnapshots("r", List.of(a, a), "s", true)))
        .allSatisfy(stage ->
            assertThat(cluster.refusal(stage).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT));
    assertThat(
            cluster
                .refusal(
                    user.service().createSnapshots("r", List.of(new VolumeId(999_999)), "s", false))
                .code())
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(cluster.refusal(user.service().snapshotByName("a", "s")).text())
        .contains("a@s does not exist");
    assertThat(user.records("snapshot")).isZero();
  }

  @Test
  void theLargestGroupFitsIntoOneTransaction() {
    List<VolumeId> volumes =
        IntStream.range(0, Snapshots.MOST_PER_GROUP)
            .mapToObj(i -> user.volume("v" + i, CHUNK, "x", 0).id())
            .toList();
    assertThat(cluster.await(user.service().createSnapshots("r", volumes, "s", true)))
        .extracting(Snapshot::volume)
        .isEqualTo(volumes);
  }

  @Test
  void aVolumeHasAtMost256Snapshots() {
    Volume volume = user.volume("db", GIB, "x", 0);
    List<Snapshot> all =
        IntStream.range(0, Snapshots.MOST_PER_VOLUME)
            .mapToObj(i -> user.snapshot(volume, "s" + i))
            .toList();
    assertThat(cluster.refusal(user.startSnapshot(volume, "more")).text())
        .contains("limit of 256 snapshots");
    user.delete(all.get(100));
    assertThat(user.snapshot(volume, "more").name()).isEqualTo("more");
  }

  @Test
  void rule50FormatOneRefusesSnapshotsAndSendsNoLineage() {
    TestCluster old = TestCluster.startedInFormatOne(4, 4);
    SnapshotUser oldUser = new SnapshotUser(old);
    Volume volume = old.create("db", GIB);
    assertThat(oldUser.segment(old.open("db", "host"), 0, true)).isPresent();

    assertThat(
            List.of(
                oldUser.startSnapshot(volume, "s"),
                oldUser.service().cloneVolume("r", cloneOf(new Source.OfVolume(volume.id()), "c"))))
        .allSatisfy(stage -> {
          KurveException refusal = old.refusal(stage);
          assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED);
          assertThat(refusal.cure()).contains("`kurve cluster upgrade`", "`spec.formatVersion`");
        });
    assertThat(oldUser.lineages(volume.id())).isEmpty();

    old.await(old.mds.services().formatUpgrade().upgradeFormat(2));
    oldUser.snapshot(volume, "s");
    assertThat(oldUser.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 2, List.of(1L), Optional.empty()));
  }

  @Test
  void rule40ASnapshotIsAPrefixOfDependentWritesEvenIfAHoldExpires() {
    Volume a = user.volume("a", GIB, "0", 0);
    Volume b = user.volume("b", GIB, "0", 0, 1, 2, 3);
    Opened openA = cluster.open("a", "host");
    Opened openB = cluster.open("b", "host");
    FakeCopyset early = user.copyset(user.segment(openA, 0, false).orElseThrow(), 0);
    SegmentMap mapB = user.segment(openB, 0, false).orElseThrow();
    long chunkB =
        LongStream.range(0, 4)
            .filter(chunk -> user.copyset(mapB, chunk) != early)
            .findFirst()
            .orElseThrow();
    // The early copyset's hold ends, as after a change of its leader, before the late one is cut.
    FakeCopyset late = user.copyset(mapB, chunkB);
    late.stepDelay = _ -> Duration.ofSeconds(1);

    CompletionStage<List<Snapshot>> taking =
        user.service().createSnapshots("r", List.of(a.id(), b.id()), "s", true);
    cluster.run(Duration.ofMillis(100));
    assertThat(user.write(openA, 0, "1")).as("held").isFalse();
    early.layers.endHolds();
    assertThat(user.write(openA, 0, "1")).isTrue();
    assertThat(user.write(openB, chunkB, "1")).isTrue();
    late.stepDelay = _ -> Duration.ZERO;

    List<Snapshot> group = cluster.await(taking);
    assertThat(user.read(group.getLast(), chunkB)).containsExactly("1");
    assertThat(user.read(group.getFirst(), 0)).containsExactly("1");
  }

  @Test
  void rule43ACutThatArrivesAfterItsDropChangesNothing() {
    Volume volume = user.volume("db", GIB, "x", 0);
    delayFirstCut(lastCopyset(), Duration.ofSeconds(8));
    user.snapshot(volume, "s");
    cluster.run(Duration.ofSeconds(7));

    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 3, List.of(2L), Optional.empty()));
    assertThat(lastCopyset().layers.isHeld(volume.id(), cluster.loop.nanoTime())).isFalse();
    assertThat(user.records("snapshot")).isOne();
  }

  @Test
  void rule41NoSegmentIsMappedDuringACut() {
    Volume volume = user.volume("db", 2 * GIB, "x", 0);
    Opened opened = cluster.open("db", "host");
    delayFirstCut(lastCopyset(), Duration.ofSeconds(1));
    CompletionStage<List<Snapshot>> taking = user.startSnapshot(volume, "s");
    cluster.run(Duration.ofMillis(100));

    CompletionStage<SegmentMapping> mapping =
        cluster.mds.services().metadata().segment(volume.id(), opened.attachment(), 1, true);
    cluster.run(Duration.ofMillis(500));
    assertThat(user.records("segment")).isOne();
    assertThat(cluster.await(mapping).segment()).isPresent();
    assertThat(taking).isCompleted();
  }

  @Test
  void aGrantDuringACutDoesNotEndTheEpochWithoutAHold() {
    Volume volume = user.volume("db", GIB, "x", 0);
    delayFirstCut(lastCopyset(), Duration.ofSeconds(1));
    CompletionStage<List<Snapshot>> taking = user.startSnapshot(volume, "s");
    cluster.run(Duration.ofMillis(100));
    assertThat(user.read("db", 0)).containsExactly("x");

    cluster.await(taking);
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 2, List.of(1L), Optional.empty()));
  }

  @Test
  void aCopysetWithoutAQuorumRefusesTheSnapshotBeforeAnyCut() {
    Volume volume = user.volume("db", GIB, "x", 0);
    cluster.stop(cluster.disk(1));
    cluster.stop(cluster.disk(2));
    cluster.run(Duration.ofSeconds(4));

    KurveException refusal = cluster.refusal(user.startSnapshot(volume, "s"));
    assertThat(refusal.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(refusal.text()).contains("volume db", "has no quorum");
    assertThat(user.lineages(volume.id())).extracting(Lineage::epoch).containsExactly(1L);
  }

  @Test
  void aCopysetThatNeverAnswersFailsTheSnapshotAndLeavesNothing() {
    Volume volume = user.volume("db", GIB, "x", 0);
    lastCopyset().mute = true;
    assertThat(cluster.refusal(user.startSnapshot(volume, "s")).text())
        .contains("3 attempts", lastCopyset().key.id().toString());
    assertThat(user.snapshotNames()).isEmpty();

    lastCopyset().mute = false;
    cluster.until(() -> user.records("snapshot") == 0);
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 4, List.of(), Optional.empty()));
  }

  @Test
  void rule43ANewLeaderDropsASnapshotThatWasBeingTakenAndNeverRepeatsItsEpoch() {
    Volume volume = user.volume("db", GIB, "x", 0);
    delayFirstCut(lastCopyset(), Duration.ofSeconds(30));
    var _ = user.startSnapshot(volume, "s");
    cluster.run(Duration.ofMillis(100));
    cluster.killMdsAndRestart();
    cluster.until(() -> user.records("snapshot") == 0);

    user.snapshot(volume, "s");
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 3, List.of(2L), Optional.empty()));
  }

  @Test
  void aDeleteFreesTheNameAtOnceAndANewLeaderFinishesTheDrop() {
    Volume volume = user.volume("db", GIB, "x", 0);
    Snapshot first = user.snapshot(volume, "s");
    lastCopyset().stepDelay =
        step -> step instanceof SnapshotStep.Drop ? Duration.ofHours(1) : Duration.ZERO;
    user.delete(first);
    user.delete(first);
    Snapshot second = user.snapshot(volume, "s");
    assertThat(second.id()).isNotEqualTo(first.id());
    assertThat(user.records("snapshot")).isEqualTo(2);

    cluster.cutMdsOff();
    lastCopyset().stepDelay = _ -> Duration.ZERO;
    cluster.killMdsAndRestart();
    cluster.until(() -> user.records("snapshot") == 1);
    assertThat(user.lineages(volume.id()))
        .containsExactly(new Lineage(volume.id(), 3, List.of(2L), Optional.empty()));
  }

  @Test
  void aNameMeansTheActiveVolumeAndIsNeverGuessed() {
    Volume first = cluster.create("db", GIB);
    Snapshot ofFirst = user.snapshot(first, "s");
    cluster.await(user.volumes().delete(first.id(), Optional.of(Duration.ofHours(1))));
    Volume second = cluster.create("db", GIB);
    assertThat(cluster.refusal(user.service().snapshotByName("db", "s")).text())
        .contains("only for a deleted volume");
    Snapshot ofSecond = user.snapshot(second, "s");
    assertThat(cluster.await(user.service().snapshotByName("db", "s"))).isEqualTo(ofSecond);
    user.destroy(second);
    assertThat(cluster.refusal(user.service().snapshotByName("db", "s")).text())
        .contains("2 deleted volumes");

    cluster.await(user.volumes().undelete(first.id(), "db"));
    assertThat(cluster.await(user.service().snapshotByName("db", "s"))).isEqualTo(ofFirst);
  }

  private List<ByteRange> changed(Snapshot snapshot, Optional<Snapshot> since, long segment) {
    return cluster.await(
        user.service().changedBlocks(snapshot.id(), since.map(Snapshot::id), segment));
  }

  @Test
  void changedBlocksMergesTheAnswersOfAllCopysets() {
    Volume volume = user.volume("db", 3 * GIB, "one", 0, 9);
    Snapshot one = user.snapshot(volume, "one");
    user.write("db", "two", 1, 2, 3, 5, 65);
    Snapshot two = user.snapshot(volume, "two");

    assertThat(changed(two, Optional.of(one), 0))
        .containsExactly(new ByteRange(CHUNK, 3 * CHUNK), new ByteRange(5 * CHUNK, CHUNK));
    assertThat(changed(two, Optional.of(one), 1)).containsExactly(new ByteRange(65 * CHUNK, CHUNK));
    assertThat(changed(two, Optional.of(one), 2)).isEmpty();
    assertThat(changed(one, Optional.empty(), 0))
        .containsExactly(new ByteRange(0, CHUNK), new ByteRange(9 * CHUNK, CHUNK));
    assertThat(changed(one, Optional.empty(), 1)).isEmpty();
    assertThat(cluster.refusal(user.service().changedBlocks(two.id(), Optional.empty(), 3)).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(
            cluster
                .refusal(user.service().changedBlocks(one.id(), Optional.of(two.id()), 0))
                .text())
        .contains("db@one does not descend from db@two");
  }

  @Test
  void changedBlocksFollowsARollbackButDoesNotCrossBranches() {
    Volume volume = user.volume("db", GIB, "one", 0);
    Snapshot one = user.snapshot(volume, "one");
    Snapshot abandoned = user.snapshot(volume, "abandoned");
    user.rollBack(one);
    user.write("db", "three", 7);
    Snapshot three = user.snapshot(volume, "three");

    assertThat(changed(three, Optional.of(one), 0))
        .containsExactly(new ByteRange(7 * CHUNK, CHUNK));
    assertThat(
            cluster
                .refusal(user.service().changedBlocks(three.id(), Optional.of(abandoned.id()), 0))
                .code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }
}
