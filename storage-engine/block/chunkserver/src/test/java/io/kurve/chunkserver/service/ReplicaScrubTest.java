package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.layer.ExtentSlots;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.DataRequest;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** A leader and two followers, each in a service world of its own. No client reads anything. */
class ReplicaScrubTest {
  private static final Authority MDS = new Authority(Samples.TERM, 1, 1);

  private final ServiceWorld leader = new ServiceWorld().ready(10);
  private final ServiceWorld follower = new ServiceWorld();
  private final ServiceWorld third = new ServiceWorld();
  private final List<ServiceWorld> all = List.of(leader, follower, third);
  private long requests;

  ReplicaScrubTest() {
    leader.store.format = ClusterFormat.NEWEST;
    follower.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
    follower.peers.put(ServiceWorld.THIRD, new SynchronousReplica(third));
    for (int block = 0; block < 4; block++) {
      write(101, block, block + 1);
    }
    write(102, 7, 9);
  }

  private void write(long chunk, int block, int value) {
    var _ = leader.write(++requests, chunk, block, value);
    replicate();
  }

  private void replicate() {
    leader.log.applyAll();
    follower.log.replicate(leader.log);
    third.log.replicate(leader.log);
  }

  private static <T> CompletableFuture<T> ended(ServiceWorld world, CompletionStage<T> stage) {
    world.loop.runUntilIdle();
    return stage.toCompletableFuture();
  }

  private static CompletableFuture<Verified> verify(ServiceWorld world, Position from, long bytes) {
    return ended(
        world,
        world.commands.verify(
            ServiceWorld.SELF, Samples.COPYSET, new Verify(from, ScrubSteps.END, bytes)));
  }

  private Verified verifyFollower() {
    return verify(follower, Position.START, 1 << 30).resultNow();
  }

  private static void damage(ServiceWorld world, int block) {
    world.store.damage(world.store.slotOf(101), block);
  }

  private static ByteBuffer stored(ServiceWorld world, int block) {
    ByteBuffer data = ByteBuffer.allocate(Geometry.BLOCK_BYTES);
    assertThat(world.store.read(world.store.slotOf(101), block, 1, data, new int[1]).isEmpty())
        .isTrue();
    return data.flip();
  }

  private void snapshotStep(Lineage lineage, SnapshotStep step) {
    var _ = leader.commands.snapshotStep(ServiceWorld.SELF, MDS, Samples.COPYSET, lineage, step);
    replicate();
  }

  private void takeSnapshot() {
    Lineage lineage = new Lineage(Samples.VOLUME, 2, List.of(1L), Optional.empty());
    snapshotStep(lineage, new SnapshotStep.Cut(1));
    snapshotStep(lineage, new SnapshotStep.Release(1));
  }

  private static Slot extents(ServiceWorld world) {
    return world.replica.machine().slots().stream()
        .filter(slot -> ExtentSlots.isOne(slot.address()))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aFollowersDamagedBlocksAndChecksumsAreRepaired() {
    damage(follower, 1);
    follower.store.damageEntry(follower.store.slotOf(101), 3);

    Verified verified = verifyFollower();

    assertThat(verified.repairedBlocks()).isEqualTo(2);
    assertThat(verified.damage()).isEmpty();
    assertThat(verified.slots()).isEqualTo(2);
    assertThat(verified.next().chunk()).isEqualTo(ScrubSteps.END);
    assertThat(stored(follower, 1)).isEqualTo(Samples.filled(1, 2));
    assertThat(stored(follower, 3)).isEqualTo(Samples.filled(1, 4));
    assertThat(follower.metric("kurve_chunkserver_repaired_blocks_total", "disk", "disk-1"))
        .isEqualTo(2);
    assertThat(verifyFollower().repairedBlocks()).isZero();
  }

  @Test
  void aBlockThatOnlyTheCacheHasIntactIsWrittenToTheDeviceAgain() {
    follower.peers.clear();
    follower.store.damageBehindTheCache(follower.store.slotOf(101), 2);

    assertThat(verifyFollower().repairedBlocks()).isEqualTo(1);
    assertThat(follower.store.checkDevice(follower.store.slotOf(101), 2, 1).suspects().isEmpty())
        .isTrue();
    assertThat(stored(follower, 2)).isEqualTo(Samples.filled(1, 3));
  }

  @Test
  void whatCannotBeRepairedIsReportedAsLostOrWaiting() {
    all.forEach(world -> damage(world, 0));
    assertThat(verifyFollower().damage()).containsExactly(new Damage(Samples.chunk(101), 1, 0));

    follower.peers.remove(ServiceWorld.THIRD);
    assertThat(verifyFollower().damage()).containsExactly(new Damage(Samples.chunk(101), 0, 1));
    assertThat(follower.replica.damagedBlocks()).isEqualTo(1);

    write(101, 0, 5);
    assertThat(follower.replica.damagedBlocks()).isZero();
  }

  @Test
  void heartbeatsReportABoundedNumberOfUnrepairedBlocks() {
    for (int block = 0; block < 20; block++) {
      write(101, block, 1);
      for (ServiceWorld world : all) {
        damage(world, block);
      }
    }

    assertThat(verifyFollower().damage()).containsExactly(new Damage(Samples.chunk(101), 20, 0));
    assertThat(follower.replica.damagedBlocks()).isEqualTo(16);
  }

  @Test
  void aStepEndsWhenItsBytesAreReadAndTheNextOneContinues() {
    Verified first = verify(follower, Position.START, 1).resultNow();
    Verified second = verify(follower, first.next(), 1).resultNow();

    assertThat(first.next()).isEqualTo(new Position(102, 0));
    assertThat(List.of(first.slots(), second.slots())).containsExactly(1, 1);
    assertThat(second.next().chunk()).isEqualTo(ScrubSteps.END);
  }

  @Test
  void extentsAreRepairedAndBlocksThatNothingCanReadAreNoFinding() {
    takeSnapshot();
    write(101, 0, 20);
    write(101, 1, 21);
    write(101, 2, 22);
    var _ =
        leader.send(
            ServiceWorld.id(++requests), 101, new DataRequest.Discard(0, Geometry.BLOCK_BYTES));
    replicate();
    follower.store.damage(extents(follower), 2);
    for (ServiceWorld world : all) {
      world.store.damage(extents(world), 0);
      world.store.damage(extents(world), 1);
    }

    Verified verified = verifyFollower();

    assertThat(verified.repairedBlocks()).isEqualTo(1);
    assertThat(verified.damage()).containsExactly(new Damage(extents(follower).address(), 1, 0));
  }

  @Test
  void rule52ABlockThatIsOverwrittenAfterTheSurveyIsNeitherAFindingNorRepaired() {
    damage(follower, 1);
    CompletionStage<Verified> step =
        follower.commands.verify(
            ServiceWorld.SELF,
            Samples.COPYSET,
            new Verify(Position.START, ScrubSteps.END, 1 << 30));
    follower.loop.execute(() -> write(101, 1, 50));

    Verified verified = ended(follower, step).resultNow();

    assertThat(verified.repairedBlocks()).as("repaired blocks").isZero();
    assertThat(verified.damage()).isEmpty();
    assertThat(stored(follower, 1)).isEqualTo(Samples.filled(1, 50));
  }

  @Test
  void rule52AReplicaThatReplaysItsLogIsNotJudged() {
    ServiceWorld replaying = new ServiceWorld(ServiceLimits.defaults(), 100);
    replaying.log.replicate(leader.log);
    damage(replaying, 1);

    assertThat(verify(replaying, Position.START, 1).exceptionNow())
        .hasMessageContaining("catching up");
  }

  private static long prepare(ServiceWorld world, long id) {
    return ended(world, world.commands.prepareComparison(ServiceWorld.SELF, Samples.COPYSET, id, 0))
        .resultNow()
        .ticket();
  }

  private void mark(long id) {
    var _ = leader.commands.mark(ServiceWorld.SELF, MDS, Samples.COPYSET, OptionalLong.of(id));
  }

  private static CompletableFuture<Digests> digests(ServiceWorld world, long id, long ticket) {
    return world
        .commands
        .digests(ServiceWorld.SELF, Samples.COPYSET, id, ticket)
        .toCompletableFuture();
  }

  @Test
  void rule52DigestsAreThoseOfOneLogIndexWhileWritesGoOn() {
    takeSnapshot();
    long leaders = prepare(leader, 1);
    write(101, 0, 30);
    long followers = prepare(follower, 1);
    mark(1);
    var _ = leader.write(++requests, 101, 0, 31);
    leader.log.applyAll();
    assertThat(digests(follower, 1, followers)).isNotDone();

    follower.log.replicate(leader.log);

    Digests digests = digests(leader, 1, leaders).resultNow();
    assertThat(digests.chunks()).hasSize(3);
    assertThat(digests(follower, 1, followers).resultNow()).isEqualTo(digests);
  }

  @Test
  void aWrongBlockWithAValidChecksumChangesTheDigestAndADamagedChecksumVoidsIt() {
    ByteBuffer wrong = Samples.filled(1, 99);
    follower.store.write(
        follower.store.slotOf(101), 0, wrong.duplicate(), BlockChecksum.ofBlocks(wrong));
    third.store.damageEntry(third.store.slotOf(101), 0);
    List<Long> tickets = all.stream().map(world -> prepare(world, 1)).toList();
    mark(1);
    replicate();

    List<ChunkDigest> right = digests(leader, 1, tickets.get(0)).resultNow().chunks();
    List<ChunkDigest> differing = digests(follower, 1, tickets.get(1)).resultNow().chunks();
    assertThat(differing.getFirst()).isNotEqualTo(right.getFirst());
    assertThat(differing.getLast()).isEqualTo(right.getLast());
    assertThat(digests(third, 1, tickets.get(2)).resultNow().chunks().getFirst().digest())
        .isEmpty();
  }

  @Test
  void rule52AMarkThatIsReplayedAfterARestartGivesNoDigests() {
    long ticket = prepare(follower, 1);
    mark(1);
    replicate();
    ServiceWorld restarted = new ServiceWorld();
    restarted.loop.advance(Duration.ofSeconds(1));

    assertThat(prepare(restarted, 1)).as("a late copy of the request").isNotEqualTo(ticket);
    restarted.log.replicate(leader.log);

    assertThat(digests(restarted, 1, ticket)).isCompletedExceptionally();
  }

  @Test
  void aStoreOfFormat1LogsNoComparison() {
    leader.store.format = ClusterFormat.FIRST;

    CompletionStage<Void> mark =
        leader.commands.mark(ServiceWorld.SELF, MDS, Samples.COPYSET, OptionalLong.of(1));
    replicate();

    assertThat(ended(leader, mark).exceptionNow()).hasMessageContaining("has format 1");
  }
}
