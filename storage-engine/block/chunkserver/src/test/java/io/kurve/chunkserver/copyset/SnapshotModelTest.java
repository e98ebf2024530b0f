package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.layer.ChangedBlocks;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.layer.RepackScan;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SnapshotStep;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random writes, discards, snapshots, clones, folds, flattening and deletes against a model of
 * every volume and snapshot, with power losses and installs in between. {@code
 * -Dkurve.simulation.seeds} says how many histories run.
 */
@Tag("slow")
class SnapshotModelTest {
  private static final int SEEDS = Integer.getInteger("kurve.simulation.seeds", 10);
  private static final int STEPS = 200;
  private static final int CHUNKS = 2;
  private static final int BLOCKS = 3 * Pieces.BLOCKS;

  @Test
  void rule37WhatASnapshotShowsNeverChanges() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      new History(seed).run(History::compare);
    }
  }

  @Test
  void rule36ReplayAfterAPowerLossRestoresEveryLayerWithoutReadingABlock() throws Exception {
    for (int seed = 1000; seed < 1000 + SEEDS; seed++) {
      new History(seed).run(History::losePower);
    }
  }

  @Test
  void rule46AnInstallYieldsAllLayersWhileTheSourceMovesOn() throws Exception {
    for (int seed = 2000; seed < 2000 + SEEDS; seed++) {
      new History(seed).run(History::install);
    }
  }

  @Test
  @Tag("long")
  void rule12PowerLossesDuringInstallsFromTwoSourcesNeverLeaveAChangedChunkSkipped()
      throws Exception {
    long skipped = 0;
    for (int seed = 3000; seed < 3000 + SEEDS; seed++) {
      History history = new History(seed);
      history.run(20, History::installWithPowerLosses);
      skipped += history.skippedChunks;
    }
    assertThat(skipped).isGreaterThan(SEEDS);
  }

  @Test
  void d7DenseExtentsMatchTheModelAcrossTheSwitchPowerLossesAndInstalls() throws Exception {
    List<Interruption> interruptions =
        List.of(History::losePower, History::install, History::installWithPowerLosses);
    int repacks = 0;
    for (int seed = 4000; seed < 4000 + SEEDS; seed++) {
      History history = new History(seed);
      history.switchAt = 1 + history.random.nextInt(STEPS / 2);
      history.run(interruptions.get(seed % interruptions.size()));
      repacks += history.repacks;
    }
    assertThat(repacks).isGreaterThan(SEEDS);
  }

  @FunctionalInterface
  private interface Interruption {
    void happen(History history) throws Exception;
  }

  private static final class History {
    private final int seed;
    private final RandomGenerator random;
    private final Replica leader = new Replica(256);
    private final LayeredReplica layers = new LayeredReplica(leader);
    private final LocalPeer peer = new LocalPeer();
    private final Replica follower = new Replica(256, peer);
    private final Replica lagging = new Replica(256);
    private final PowerSupply power = new PowerSupply(follower);
    private long skippedChunks;
    private int repacks;

    /** The first step with dense extents. */
    private int switchAt = Integer.MAX_VALUE;

    private final NavigableMap<Long, byte[][]> volumes = new TreeMap<>();
    private final Map<Lineage.Origin, byte[][]> snapshots = new LinkedHashMap<>();

    /** Copies that were read some steps ago, and old commands of the MDS. */
    private final List<Command> delayed = new ArrayList<>();

    History(int seed) {
      this.seed = seed;
      this.random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
      peer.source = () -> leader.machine.blocks();
      Stream.of(leader, follower, lagging).forEach(one -> one.store.format = ClusterFormat.NEWEST);
    }

    void run(Interruption interruption) throws Exception {
      run(50, interruption);
    }

    void run(int stepsBetween, Interruption interruption) throws Exception {
      volumes.put(
          seed % 2 == 0 ? layers.create() : layers.createInFormat1(), new byte[CHUNKS][BLOCKS]);
      for (int step = 1; step <= STEPS; step++) {
        if (step >= switchAt && (step - switchAt) % 8 == 0) {
          layers.useDenseExtents();
          fragmentAndRepack(oneOf(volumes.keySet()));
        }
        step();
        if (step % stepsBetween == 0) {
          interruption.happen(this);
        }
      }
      deleteEverything();
    }

    private void step() throws IOException {
      long volume = oneOf(volumes.keySet());
      switch (random.nextInt(24)) {
        case 0, 1, 2 -> snapshot(volume);
        case 3, 4 -> dropSnapshot();
        case 5 -> cloneSnapshot();
        case 6 -> purge(volume);
        case 7, 8 -> delayed.addAll(layers.folds(1 + random.nextInt(6)));
        case 9 -> delayed.addAll(layers.fills(volume, random.nextInt(CHUNKS)));
        case 10, 11, 12 -> deliverDelayed();
        case 13 -> {
          if (random.nextInt(3) == 0 && layers.lineage(volume).origin().isPresent()) {
            layers.flatten(volume, CHUNKS);
          } else {
            leader.checkpoint();
          }
        }
        default -> change(volume);
      }
    }

    private void change(long volume) {
      int index = random.nextInt(CHUNKS);
      byte[] blocks = content(volume)[index];
      int first = random.nextBoolean() ? random.nextInt(BLOCKS) : random.nextInt(3) * Pieces.BLOCKS;
      int longest = random.nextBoolean() ? 4 : BLOCKS;
      int count = Math.min(BLOCKS - first, 1 + random.nextInt(longest));
      switch (random.nextInt(10)) {
        case 0 -> {
          layers.discard(volume, index, 0, Geometry.BLOCKS_PER_CHUNK);
          Arrays.fill(blocks, (byte) 0);
        }
        case 1, 2 -> {
          layers.discard(volume, index, first, count);
          Arrays.fill(blocks, first, first + count, (byte) 0);
        }
        case 3 -> {
          layers.zero(volume, index, first, count);
          Arrays.fill(blocks, first, first + count, (byte) 0);
        }
        default -> {
          int value = random.nextInt(256);
          layers.write(volume, index, first, count, value);
          for (int n = 0; n < count; n++) {
            blocks[first + n] = (byte) (value + n);
          }
        }
      }
    }

    private void fragmentAndRepack(long volume) throws IOException {
      int index = random.nextInt(CHUNKS);
      int first = random.nextInt(3) * Pieces.BLOCKS;
      for (int n = 0; n < 10; n++) {
        int block = first + random.nextInt(Pieces.BLOCKS);
        int value = random.nextInt(256);
        layers.write(volume, index, block, 1, value);
        content(volume)[index][block] = (byte) value;
      }
      for (Command repack : layers.repacks(RepackScan.Pressure.HIGH, random.nextBoolean())) {
        delayed.add(repack);
        if (random.nextBoolean()) {
          layers.done(repack);
          repacks++;
        }
      }
    }

    private void snapshot(long volume) {
      long epoch = layers.snapshot(volume);
      snapshots.put(new Lineage.Origin(new VolumeId(volume), epoch), copy(content(volume)));
      delayed.add(layers.step(volume, new SnapshotStep.Cut(epoch)));
    }

    private void dropSnapshot() {
      if (!snapshots.isEmpty()) {
        Lineage.Origin snapshot = oneOf(snapshots.keySet());
        if (origins().noneMatch(snapshot::equals)) {
          layers.drop(snapshot.volume().value(), snapshot.epoch());
          snapshots.remove(snapshot);
        }
      }
    }

    private void cloneSnapshot() {
      if (!snapshots.isEmpty()) {
        Lineage.Origin snapshot = oneOf(snapshots.keySet());
        volumes.put(cloneOf(snapshot), copy(content(snapshot)));
      }
    }

    private long cloneOf(Lineage.Origin snapshot) {
      return layers.cloneOf(snapshot.volume().value(), snapshot.epoch());
    }

    private void purge(long volume) {
      if (volumes.size() > 2 && origins().noneMatch(origin -> origin.volume().value() == volume)) {
        layers.purge(volume);
        volumes.remove(volume);
        snapshots.keySet().removeIf(snapshot -> snapshot.volume().value() == volume);
      }
    }

    private Stream<Lineage.Origin> origins() {
      return volumes.keySet().stream().flatMap(volume -> layers.lineage(volume).origin().stream());
    }

    /** In any order, and some of them again later. */
    private void deliverDelayed() {
      for (int left = Math.min(delayed.size(), 4); left > 0; left--) {
        int which = random.nextInt(delayed.size());
        leader.apply(random.nextInt(4) == 0 ? delayed.get(which) : delayed.remove(which));
      }
    }

    void compare() throws IOException {
      Map<Long, byte[][]> expected = new TreeMap<>(volumes);
      snapshots.forEach((snapshot, content) -> expected.put(cloneOf(snapshot), content));
      compare(leader, expected);
      expected.keySet().stream().filter(id -> !volumes.containsKey(id)).forEach(layers::purge);
      snapshots.keySet().forEach(this::compareChanges);
    }

    private void compare(Replica replica, Map<Long, byte[][]> expected) throws IOException {
      for (Map.Entry<Long, byte[][]> volume : expected.entrySet()) {
        for (int index = 0; index < CHUNKS; index++) {
          assertThat(LayeredReplica.read(replica, volume.getKey(), index, 0, BLOCKS))
              .as("seed %d, volume %d, chunk %d", seed, volume.getKey(), index)
              .isEqualTo(volume.getValue()[index]);
        }
      }
    }

    /** Applying the changed ranges to any ancestor must give the snapshot. */
    private void compareChanges(Lineage.Origin snapshot) {
      compareChanges(snapshot, Optional.empty());
      Optional<Lineage.Origin> ancestor = Optional.of(snapshot);
      while (ancestor.isPresent()) {
        Lineage.Origin newest = ancestor.get();
        snapshots.keySet().stream()
            .filter(since -> since.volume().equals(newest.volume()))
            .filter(since -> since.epoch() <= newest.epoch())
            .forEach(since -> compareChanges(snapshot, Optional.of(since)));
        ancestor = layers.lineage(newest.volume().value()).origin();
      }
    }

    private void compareChanges(Lineage.Origin snapshot, Optional<Lineage.Origin> since) {
      byte[][] patched =
          since.map(this::content).map(History::copy).orElse(new byte[CHUNKS][BLOCKS]);
      byte[][] wanted = content(snapshot);
      for (ByteRange range :
          leader.machine.withLayers(all -> ChangedBlocks.inSegment(all, snapshot, since, 0))) {
        for (long at = range.offset(); at < range.end(); at += Geometry.BLOCK_BYTES) {
          int index = (int) (at / Geometry.CHUNK_BYTES);
          int block = (int) (at % Geometry.CHUNK_BYTES / Geometry.BLOCK_BYTES);
          if (block < BLOCKS) {
            patched[index][block] = wanted[index][block];
          }
        }
      }
      assertThat(Arrays.deepEquals(patched, wanted))
          .as("seed %d, %s since %s", seed, snapshot, since)
          .isTrue();
    }

    void losePower() throws IOException {
      Digest128 before = leader.machine.digest();
      long blocksRead = leader.store.blocksRead;
      leader.crashAndReplay(random);
      assertThat(leader.store.blocksRead).isEqualTo(blocksRead);
      assertThat(leader.machine.digest()).as("seed %d", seed).isEqualTo(before);
      compare();
    }

    void install() throws IOException, InterruptedException {
      leader.checkpoint();
      peer.beforeEachCall = this::stepBesideInstall;
      follower.machine.install(Replica.SOURCE, leader.machine.restored());
      compareFollower();
    }

    private void stepBesideInstall() {
      try {
        step();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Each attempt has one of two sources, whose checkpoints differ in age. */
    void installWithPowerLosses() throws IOException, InterruptedException {
      follower.restartAfterPowerLoss(random);
      peer.beforeEachCall =
          () -> {
            power.step();
            if (random.nextInt(12) == 0) {
              stepBesideInstall();
            }
          };
      for (int most = 4; !installsWithPowerFor(random.nextInt(most)); most *= 4) {
        follower.restartAfterPowerLoss(random);
      }
      skippedChunks += follower.store.control().slots().size() - peer.tablesAsked.size();
      compareFollower();
      if (random.nextBoolean()) {
        follower.checkpoint();
      }
    }

    private boolean installsWithPowerFor(int steps) throws IOException, InterruptedException {
      if (random.nextInt(4) == 0 || lagging.log.isEmpty()) {
        lagging.follow(leader);
        lagging.checkpoint();
      }
      leader.checkpoint();
      Replica source = random.nextBoolean() ? leader : lagging;
      peer.source = () -> source.machine.blocks();
      peer.tablesAsked.clear();
      return power.installsWithin(steps, source);
    }

    private void compareFollower() throws IOException {
      follower.follow(leader);
      // Equal control states and slots show equal snapshots.
      assertThat(follower.machine.digest()).as("seed %d", seed).isEqualTo(leader.machine.digest());
      for (SlotStore.Slot slot : leader.machine.slotsInOrder()) {
        assertThat(follower.machine.deviceBlocks().inUse(slot.address()))
            .as("seed %d", seed)
            .isEqualTo(leader.machine.deviceBlocks().inUse(slot.address()));
      }
      compare(follower, volumes);
      compare();
    }

    /** In the end, nothing may stay allocated. */
    private void deleteEverything() throws IOException {
      for (long volume : volumes.descendingKeySet()) {
        for (long snapshot : layers.lineage(volume).snapshots()) {
          layers.drop(volume, snapshot);
        }
        if (layers.lineage(volume).origin().isPresent()) {
          layers.flatten(volume, CHUNKS);
        }
      }
      layers.foldAll();
      compare(leader, volumes);
      assertThat(leader.machine.withLayers(LayerUsage::extentSlots)).as("seed %d", seed).isZero();
      for (long volume : volumes.keySet()) {
        for (int index = 0; index < CHUNKS; index++) {
          layers.discard(volume, index, 0, Geometry.BLOCKS_PER_CHUNK);
        }
      }
      leader.checkpoint();
      assertThat(leader.store.slotsUsed()).as("seed %d", seed).isZero();
    }

    private byte[][] content(long volume) {
      return Objects.requireNonNull(volumes.get(volume));
    }

    private byte[][] content(Lineage.Origin snapshot) {
      return Objects.requireNonNull(snapshots.get(snapshot));
    }

    private <T> T oneOf(Collection<T> all) {
      return List.copyOf(all).get(random.nextInt(all.size()));
    }

    private static byte[][] copy(byte[][] content) {
      return Arrays.stream(content).map(byte[]::clone).toArray(byte[][]::new);
    }
  }
}
