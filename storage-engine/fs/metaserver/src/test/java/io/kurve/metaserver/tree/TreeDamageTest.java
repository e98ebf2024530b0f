package io.kurve.metaserver.tree;

import static io.kurve.metaserver.tree.StoreRig.get;
import static io.kurve.metaserver.tree.StoreRig.key;
import static io.kurve.metaserver.tree.StoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.metaserver.volume.Checksums;
import io.kurve.metaserver.volume.SimulatedVolume;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a start makes of torn, damaged and foreign content. */
final class TreeDamageTest {
  private static final int BLOCK = SimulatedVolume.BLOCK;

  private final StoreRig rig = new StoreRig();

  @Test
  void f3AnySubsetOfAFramesBlocksInTwoLivesLeavesAllOrNothing() {
    beginFrameOfThreeBlocks(rig, rig.open(), 10);
    for (int first = 0; first < 8; first++) {
      StoreRig second = new StoreRig(landing(rig, first));
      TreeStore store = second.open();
      int kept = first == 7 ? 3 : 0;
      assertThat(second.entries(store)).hasSize(kept);
      beginFrameOfThreeBlocks(second, store, 20);
      for (int next = 0; next < 8; next++) {
        StoreRig third = new StoreRig(landing(second, next));
        assertThat(third.entries(third.open())).hasSize(kept + (next == 7 ? 3 : 0));
      }
    }
  }

  private static void beginFrameOfThreeBlocks(StoreRig life, TreeStore store, int firstKey) {
    IntStream.range(0, 3).forEach(number -> put(store, key(firstKey + number), new byte[3000]));
    life.loop.runUntilIdle();
  }

  private static SimulatedVolume landing(StoreRig life, int mask) {
    return life.volume.afterCrash(block -> (mask >> (block % 3) & 1) == 1);
  }

  /** Block 0 opens the journal, and the blocks 1 to 3 have a put each. */
  private void writeThreeFrames() {
    TreeStore store = rig.open();
    IntStream.range(0, 3).forEach(number -> rig.await(put(store, key(number), key(number))));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 4})
  void f3ALostOrChangedBlockUpToTheJournalsEndStopsTheStart(int block) {
    writeThreeFrames();
    assertRefused(volume -> volume.lose(journalBlock(block)));
    assertRefused(volume -> volume.flipBit(journalBlock(block)));
  }

  @Test
  void f3AMissingFrameBeforeTheLastStopsTheStart() {
    writeThreeFrames();
    assertRefused(volume -> volume.setBlock(journalBlock(2), new byte[BLOCK]));
  }

  @Test
  void aLostBlockThatTheReplayDoesNotNeedIsHarmless() {
    writeThreeFrames();
    StoreRig next = rig.restarted();
    next.volume.lose(journalBlock(20));
    assertThat(next.entries(next.open())).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void eitherSuperblockIsEnoughAndRepairsTheOther(int copy) {
    writeThreeFrames();
    rig.checkpoint();
    StoreRig next = rig.restarted();
    next.volume.lose(copy);
    assertThat(next.entries(next.open())).hasSize(3);
    StoreRig last = next.restarted();
    last.volume.flipBit(1 - copy);
    assertThat(last.entries(last.open())).hasSize(3);
  }

  @Test
  void nothingUnreadableIsFormatted() {
    assertRefused(volume -> volume.lose(0));
    assertRefused(volume -> volume.flipBit(1));
    assertRefused(volume -> volume.lose(journalBlock(9)));
    writeThreeFrames();
    assertRefused(volume -> {
      volume.setBlock(0, new byte[BLOCK]);
      volume.setBlock(1, new byte[BLOCK]);
    });
  }

  @Test
  void aDamagedFreeMapAndAShrunkVolumeAreRefused() {
    writeThreeFrames();
    rig.checkpoint();
    assertRefused(volume -> volume.flipBit(StoreRig.LAYOUT.pageOffset(1) / BLOCK));
    assertRefused(volume -> volume.resize(16 << 20));
  }

  @Test
  void aDamagedPageFailsOnlyTheOperationsThatNeedIt() {
    TreeStore first = rig.open();
    IntStream.range(0, 20).forEach(number -> rig.await(put(first, key(number), new byte[3000])));
    rig.checkpoint();
    StoreRig next = rig.restarted();
    byte[] root =
        next.volume.block(StoreRig.LAYOUT.pageOffset(next.superblock().root().number()) / BLOCK);
    next.volume.flipBit(StoreRig.LAYOUT.pageOffset(new Page(root).child(0).number()) / BLOCK);
    next.volume.lose(StoreRig.LAYOUT.pageOffset(new Page(root).child(1).number()) / BLOCK);
    TreeStore store = next.open();
    assertThat(next.outcome(get(store, key(0)))).hasValue(ErrorCode.BAD_STORE);
    assertThat(next.outcome(get(store, new Page(root).key(1)))).hasValue(ErrorCode.DATA_LOST);
    assertThat(next.await(get(store, key(19)))).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, Integer.MAX_VALUE})
  void anImpossibleLengthIsRefusedDespiteItsChecksum(int length) {
    int journalBlocksOffset = 16;
    int frameLengthOffset = 20;
    writeThreeFrames();
    assertRefused(volume -> forge(volume, journalBlock(1), frameLengthOffset, length));
    assertRefused(volume -> {
      forge(volume, 0, journalBlocksOffset, length);
      forge(volume, 1, journalBlocksOffset, length);
    });
  }

  /** A rollback would skip its check for mounts after damage. */
  @Test
  void aNewerFormatIsNoDamage() {
    int versionOffset = 12;
    writeThreeFrames();
    StoreRig next = rig.restarted();
    forge(next.volume, 0, versionOffset, 2);

    assertThat(next.outcome(next.beginOpen())).hasValue(ErrorCode.UNSUPPORTED);
    assertThat(next.volume.writes()).isZero();
  }

  private static void forge(SimulatedVolume volume, long block, int offset, int value) {
    byte[] content = volume.block(block).clone();
    Checksums.seal(ByteBuffer.wrap(content).putInt(offset, value));
    volume.setBlock(block, content);
  }

  private void assertRefused(Consumer<SimulatedVolume> damage) {
    StoreRig next = rig.restarted();
    damage.accept(next.volume);
    assertThat(next.outcome(next.beginOpen())).hasValue(ErrorCode.BAD_STORE);
    assertThat(next.volume.writes()).isZero();
  }

  private static long journalBlock(int number) {
    return StoreRig.LAYOUT.blockOffset(number) / BLOCK;
  }
}
