package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;

/** Which chunks an install reads in format 2, and which it skips. */
class ChangedChunksTest {
  private static final int SLOTS = 1100;
  private static final int CHUNKS = 20;
  private static final int BLOCKS = 4;

  private final RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(26);
  private final LocalPeer peer = new LocalPeer();
  private final Replica leader = inFormat2();
  private final Replica follower = inFormat2();
  private long nextRequest = 1;

  private Replica inFormat2() {
    Replica replica = new Replica(SLOTS, peer);
    replica.store.format = ClusterFormat.NEWEST;
    return replica;
  }

  private Command.Origin origin() {
    Command.Origin origin = Samples.origin(10, nextRequest);
    return new Command.Origin(origin.id(), nextRequest++, 1);
  }

  private void write(long chunk, int block, ByteBuffer data) {
    assertThat(leader.apply(Samples.write(origin(), Samples.chunk(chunk), block, data)))
        .isEqualTo(new CommandReply.Done());
  }

  private void write(long chunk, int block, int value) {
    write(chunk, block, Samples.filled(1, value));
  }

  private void discard(long chunk, int firstBlock, int count) {
    leader.apply(new Command.Discard(origin(), Samples.chunk(chunk), firstBlock, count));
  }

  /** Both have the chunks from 101 on, and a checkpoint. */
  private void startAlike() throws IOException {
    leader.apply(Samples.grant(1, 10));
    for (int chunk = 101; chunk < 101 + CHUNKS; chunk++) {
      write(chunk, 0, Samples.filled(BLOCKS, chunk));
    }
    follower.follow(leader);
    follower.checkpoint();
    leader.checkpoint();
  }

  private void install() throws IOException, InterruptedException {
    leader.checkpoint();
    installFrom(leader);
  }

  private void installFrom(Replica source) throws IOException, InterruptedException {
    peer.source = () -> source.machine.blocks();
    peer.calls = 0;
    peer.tablesAsked.clear();
    for (Replica side : List.of(source, follower)) {
      side.store.blocksRead = 0;
      side.store.tablesRead = 0;
    }
    follower.machine.install(Replica.SOURCE, source.machine.restored());
  }

  private void installUntilCall(int last) {
    peer.callsUntilFailure = last;
    assertThatThrownBy(this::install).hasMessage("the source is gone");
    peer.callsUntilFailure = Integer.MAX_VALUE;
  }

  private void assertAlike() throws IOException {
    follower.follow(leader);
    assertThat(follower.machine.digest()).isEqualTo(leader.machine.digest());
    for (Slot slot : leader.store.control().slots()) {
      long chunk = slot.address().chunk().value();
      assertThat(follower.read(chunk, 0, BLOCKS)).isEqualTo(leader.read(chunk, 0, BLOCKS));
    }
  }

  @Test
  void rule12BothSidesReadOnlyTheChangedChunksAlsoIfBothRestarted() throws Exception {
    startAlike();
    write(103, 1, 7);
    leader.checkpoint();
    discard(105, 2, 1);
    leader.crashAndReplay(random);
    follower.restartAfterPowerLoss(random);

    install();

    assertThat(peer.tablesAsked).containsExactly(103L, 105L);
    assertThat(follower.store.tablesRead).isEqualTo(2);
    assertThat(follower.store.blocksRead).isEqualTo(2 * (BLOCKS - 1));
    assertThat(leader.store.tablesRead).isEqualTo(2);
    assertThat(leader.store.blocksRead).isEqualTo(2 * BLOCKS);
    assertAlike();
  }

  @Test
  void rule12AnInstalledReplicaKnowsTheChangesThatItDidNotApply() throws Exception {
    startAlike();
    Replica third = inFormat2();
    third.follow(leader);
    write(103, 1, 7);
    install();
    follower.restartAfterPowerLoss(random);

    peer.tablesAsked.clear();
    peer.source = () -> follower.machine.blocks();
    third.machine.install(Replica.SOURCE, follower.machine.restored());

    assertThat(peer.tablesAsked).containsExactly(103L);
    assertThat(third.machine.digest()).isEqualTo(leader.machine.digest());
  }

  @Test
  void rule12WhatWasAppliedAfterTheCheckpointIsNotTrustedAfterAPowerLoss() throws Exception {
    startAlike();
    write(104, 0, Samples.filled(BLOCKS, 9));
    follower.follow(leader);
    follower.restartAfterPowerLoss(random);

    install();

    assertThat(peer.tablesAsked).containsExactly(104L);
    assertAlike();
  }

  @Test
  void rule12AChunkThatWasDiscardedAndWrittenAgainIsNotSkipped() throws Exception {
    startAlike();
    discard(102, 0, Geometry.BLOCKS_PER_CHUNK);
    write(102, 1, 7);
    discard(103, 0, Geometry.BLOCKS_PER_CHUNK);

    install();

    assertThat(peer.tablesAsked).containsExactly(102L);
    assertAlike();
  }

  @Test
  void rule12APurgeLeavesTheOtherChunksTheirLastChanges() throws Exception {
    LayeredReplica layers = new LayeredReplica(leader);
    long purged = layers.create();
    long kept = layers.create();
    layers.write(purged, 0, 0, 1, 1);
    layers.write(kept, 0, 0, 1, 2);
    layers.write(kept, 1, 0, 1, 3);
    follower.follow(leader);
    layers.write(kept, 0, 0, 1, 4);
    layers.purge(purged);

    install();

    assertThat(peer.tablesAsked).containsExactly(200L);
    assertThat(follower.machine.chunksOf(new VolumeId(purged))).isEmpty();
    assertAlike();
  }

  @Test
  void rule12AFoldChangesTheBaseAndAWriteAfterASnapshotOnlyTheExtents() throws Exception {
    LayeredReplica layers = new LayeredReplica(leader);
    long volume = layers.create();
    layers.write(volume, 0, 0, 2, 1);
    layers.write(volume, 1, 0, 2, 3);
    follower.follow(leader);
    long snapshot = layers.snapshot(volume);
    layers.write(volume, 0, 1, 1, 9);
    install();
    assertThat(peer.tablesAsked).containsExactly(1L << 62);

    layers.drop(volume, snapshot);
    layers.foldAll();
    install();

    assertThat(peer.tablesAsked).containsExactly(100L);
    assertThat(LayeredReplica.read(follower, volume, 0, 0, 2)).containsExactly(1, 9);
  }

  @Test
  void rule12PowerFailsAtEachStepWhileTheSourceFoldsAndWrites() throws Exception {
    int steps = 0;
    while (!installsWithPowerFor(steps)) {
      steps++;
    }
    assertThat(steps).as("calls, writes and syncs").isEqualTo(12);
  }

  /** Whether the first install succeeded. If not, a second one must. */
  private boolean installsWithPowerFor(int steps) throws Exception {
    LocalPeer link = new LocalPeer();
    Replica source = new Replica(16);
    Replica target = new Replica(16, link);
    source.store.format = ClusterFormat.NEWEST;
    target.store.format = ClusterFormat.NEWEST;
    link.source = () -> source.machine.blocks();
    LayeredReplica layers = new LayeredReplica(source);
    long volume = layers.create();
    long purged = layers.create();
    layers.write(purged, 0, 0, 1, 1);
    for (int index = 0; index < 4; index++) {
      layers.write(volume, index, 0, 2, 10);
    }
    target.follow(source);
    layers.purge(purged);
    layers.write(volume, 0, 0, 1, 20);
    long snapshot = layers.snapshot(volume);
    layers.write(volume, 1, 1, 1, 30);
    layers.write(volume, 4, 0, 1, 40);
    layers.drop(volume, snapshot);
    source.checkpoint();
    List<Command> meanwhile = new ArrayList<>(layers.folds(9));
    meanwhile.addFirst(layers.newWrite(volume, 0, 1, 1, 50));
    meanwhile.add(layers.newWrite(volume, 2, 0, 1, 60));
    PowerSupply power = new PowerSupply(target);
    link.beforeEachCall =
        () -> {
          power.step();
          if (link.calls % 3 == 1 && !meanwhile.isEmpty()) {
            layers.done(meanwhile.removeFirst());
          }
        };

    boolean succeeded = power.installsWithin(steps, source);
    target.restartAfterPowerLoss(random);
    if (!succeeded) {
      source.checkpoint();
      target.machine.install(Replica.SOURCE, source.machine.restored());
    }

    target.follow(source);
    assertThat(target.machine.digest()).as("step %d", steps).isEqualTo(source.machine.digest());
    for (int index = 0; index < 5; index++) {
      assertThat(LayeredReplica.read(target, volume, index, 0, 2))
          .isEqualTo(layers.read(volume, index, 0, 2));
    }
    if (steps > 0) {
      assertThat(link.tablesAsked).as("after the first mark").doesNotContain(103L);
    }
    return succeeded;
  }

  /** The first source had dropped the chunk; the second one has an older checkpoint. */
  @Test
  void rule12ASlotThatAnInterruptedInstallAllocatedIsNotSkipped() throws Exception {
    startAlike();
    write(101, 0, 7);
    Replica older = inFormat2();
    older.follow(leader);
    older.checkpoint();
    discard(102, 0, Geometry.BLOCKS_PER_CHUNK);
    installUntilCall(1);
    peer.callsUntilFailure = 1;
    assertThatThrownBy(() -> installFrom(older)).hasMessage("the source is gone");
    peer.callsUntilFailure = Integer.MAX_VALUE;
    follower.restartAfterPowerLoss(random);

    installFrom(older);

    assertThat(peer.tablesAsked).containsExactly(101L, 102L);
    assertThat(follower.machine.digest()).isEqualTo(older.machine.digest());
  }

  @Test
  void rule12AChunkWithLostBlocksIsNotSkipped() throws Exception {
    startAlike();
    write(103, 1, 7);
    Replica intact = inFormat2();
    intact.follow(leader);
    intact.checkpoint();
    leader.store.damage(leader.slot(103), 1);
    peer.lost.set(1);
    install();
    assertThatThrownBy(() -> follower.read(103, 1, 1)).hasMessageContaining("damaged");

    installFrom(intact);

    assertThat(peer.tablesAsked).containsExactly(103L);
    assertThat(follower.read(103, 1, 1)).isEqualTo(Samples.filled(1, 7).array());
  }

  @Test
  void rule12ANewReplicaResumesAtItsLastMarkAfterAPowerLoss() throws Exception {
    leader.apply(Samples.grant(1, 10));
    for (int n = 0; n < Installer.CHUNKS_BETWEEN_MARKS + 10; n++) {
      write(101L + n, 0, n);
    }
    // One call for the checkpoint, and two for each chunk.
    installUntilCall(1 + 2 * (Installer.CHUNKS_BETWEEN_MARKS + 5));
    follower.restartAfterPowerLoss(random);
    write(101, 1, 7);

    install();

    assertThat(peer.tablesAsked).hasSize(1 + 10).contains(101L);
    assertAlike();
  }

  @Test
  void rule12UnderSteadyWritesEachPassHasLessToDo() throws Exception {
    startAlike();
    for (int chunk = 101; chunk < 101 + CHUNKS; chunk++) {
      write(chunk, 1, 7);
    }
    peer.beforeEachCall =
        () -> {
          if (peer.calls % 6 == 5) {
            write(101L + random.nextInt(CHUNKS), random.nextInt(BLOCKS), random.nextInt(256));
          }
        };

    List<Integer> chunksOfPasses = new ArrayList<>();
    do {
      install();
      chunksOfPasses.add(peer.tablesAsked.size());
    } while (follower.machine.applied().index() < leader.log.size() && chunksOfPasses.size() < 9);

    assertThat(chunksOfPasses).startsWith(CHUNKS).endsWith(1).hasSizeLessThan(9);
    assertAlike();
  }

  @Test
  void rule12PassesReadTheChangedChunksAgainWhileTheyShrinkByHalf() throws Exception {
    startAlike();
    write(101, 0, 1);
    write(102, 0, 2);
    install();
    write(101, 0, Samples.twin(Samples.filled(1, 1)));
    install();
    assertThat(follower.read(101, 0, 1)).isEqualTo(leader.read(101, 0, 1));

    write(101, 1, 3);
    install();

    assertThat(follower.store.blocksRead).isZero();
    assertThat(leader.store.blocksRead).isEqualTo(1);
    assertAlike();
  }

  /** The new generation uses the indexes again that only the old one's other replicas had. */
  @Test
  void rule12ARecoveredCopysetTakesNothingFromAnOldReplica() throws Exception {
    startAlike();
    CopysetKey heir = new CopysetKey(Samples.COPYSET.id(), new CopysetGeneration(2));
    follower.apply(Samples.write(origin(), Samples.chunk(101), 0, 1, 7));
    follower.checkpoint();
    write(102, 0, 8);
    leader.store.checkpoint(
        List.of(leader.machine.handOver(heir, Replica.MEMBERS)), Set.of(Samples.COPYSET));
    leader.machine = leader.start(heir);
    follower.machine = follower.start(heir);

    install();

    assertThat(peer.tablesAsked).hasSize(CHUNKS);
    assertThat(follower.machine.digest()).isEqualTo(leader.machine.digest());
  }

  @Test
  void format1StoresNothingNewAndAnUpgradeNeedsNoRewrite() throws Exception {
    leader.store.format = ClusterFormat.FIRST;
    follower.store.format = ClusterFormat.FIRST;
    startAlike();
    Bytes checkpoint = follower.store.control().state();
    assertThat(checkpoint.view().get(4)).as("version").isEqualTo((byte) 2);
    write(101, 0, 1);
    installUntilCall(1);
    assertThat(follower.store.control().state()).isEqualTo(checkpoint);
    install();
    assertThat(peer.tablesAsked).hasSize(CHUNKS);

    for (Replica replica : List.of(leader, follower)) {
      replica.store.format = ClusterFormat.NEWEST;
      replica.restartAfterPowerLoss(random);
    }
    write(103, 0, 2);
    install();

    assertThat(peer.tablesAsked).containsExactly(103L);
    assertAlike();
  }

  @Test
  void rule12ASourceThatDoesNotKnowTheLastChangesCountsThemAtItsCheckpoint() throws Exception {
    leader.store.format = ClusterFormat.FIRST;
    startAlike();
    write(103, 0, 2);
    leader.checkpoint();
    leader.store.format = ClusterFormat.NEWEST;
    leader.restartAfterPowerLoss(random);

    install();

    assertThat(peer.tablesAsked).hasSize(CHUNKS);
    assertAlike();
  }

  @Test
  void rule12ASlotThatAnOlderSourceOfFormat1RewroteIsNotSkipped() throws Exception {
    startAlike();
    Replica older = new Replica(SLOTS, peer);
    older.follow(leader);
    older.checkpoint();
    write(101, 0, 7);
    follower.follow(leader);
    write(102, 0, 8);
    installUntilCall(1);
    peer.callsUntilFailure = 6;
    assertThatThrownBy(() -> installFrom(older)).hasMessage("the source is gone");
    peer.callsUntilFailure = Integer.MAX_VALUE;
    follower.restartAfterPowerLoss(random);

    install();

    assertThat(peer.tablesAsked).containsExactly(101L, 102L);
    assertAlike();
  }

  @Test
  void theProgressOfAnInstallHasAGoldenFileAndAChecksum() {
    List<Slot> slots =
        List.of(
            new Slot(0, 1, Samples.chunk(101), Samples.COPYSET),
            new Slot(1, 2, Samples.chunk(102), Samples.COPYSET));
    GoldenFile golden = new GoldenFile(getClass(), "copyset-install-v1.hex");
    golden.assertWrites(new InstallProgress(slots, slot -> slot.number() * 77L).encode().toArray());

    assertThat(slots.stream().map(decode(slots, golden.read())::completeAt))
        .containsExactly(InstallProgress.INCOMPLETE, 77L);
    byte[] damaged = golden.read();
    damaged[15] = 1;
    assertThatThrownBy(() -> decode(slots, damaged)).hasMessageContaining("its checksum");
    assertThatThrownBy(() -> decode(slots.subList(0, 1), golden.read()))
        .hasMessageContaining("its slots");
    byte[] newer = golden.read();
    newer[4] = 2;
    assertThatThrownBy(() -> decode(slots, newer)).hasMessageContaining("has version 2, not 1");
  }

  private static InstallProgress decode(List<Slot> slots, byte[] state) {
    return InstallProgress.decode(
        new CopysetControl(
            Samples.COPYSET,
            LogPosition.BEFORE_ALL,
            Replica.MEMBERS,
            true,
            slots,
            Bytes.copyOf(state)));
  }
}
