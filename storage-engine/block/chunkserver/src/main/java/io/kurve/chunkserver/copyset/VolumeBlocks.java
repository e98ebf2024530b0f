package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.BlockRun;
import io.kurve.chunkserver.layer.FoldTarget;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Repacks;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;

/**
 * A replica's blocks as volumes show them: through extents, bases and origins. A damaged block is
 * reported, never replaced by an older one from below (rule 45). Safe for several threads.
 */
public final class VolumeBlocks {
  private final CopysetStateMachine replica;
  private final ChunkBlocks slots;
  private final ChunkGuards indexGuards;

  /** A block of a slot, as {@link ChunkBlocks} names it. */
  public record Stored(ChunkAddress slot, int block) {}

  VolumeBlocks(CopysetStateMachine replica, ChunkBlocks slots, ChunkGuards indexGuards) {
    this.replica = replica;
    this.slots = slots;
    this.indexGuards = indexGuards;
  }

  /**
   * Reads and verifies as many blocks as there are checksums.
   *
   * @param target receives the blocks from its position on
   * @return the damaged blocks, by position in this read
   */
  public NavigableMap<Integer, Stored> read(
      ChunkAddress address, int firstBlock, ByteBuffer target, int[] checksums) throws IOException {
    return guarded(
        address, () -> read(locate(address, firstBlock, checksums.length), target, checksums));
  }

  /** As {@link ChunkBlocks#readIfCached}. */
  public boolean readIfCached(
      ChunkAddress address, int firstBlock, ByteBuffer target, int[] checksums) throws IOException {
    Lock guard = indexGuards.readingIndex(address.index());
    if (!guard.tryLock()) {
      return false;
    }
    try {
      slots.requireServing();
      return gather(
          locate(address, firstBlock, checksums.length),
          target,
          checksums,
          (run, part, sums) ->
              slots.readIfCached(run.slot(), run.firstBlock(), run.count(), part, sums));
    } finally {
      guard.unlock();
    }
  }

  /**
   * The checksum that the own table holds for a block.
   *
   * @throws DamagedBlockException if that entry is damaged
   */
  public int checksum(ChunkAddress address, int block) throws IOException {
    return guarded(
        address,
        () -> {
          List<BlockRun> runs = locate(address, block, 1);
          if (runs.isEmpty()) {
            return BlockChecksum.ZERO_BLOCK;
          }
          Stored stored = new Stored(runs.getFirst().slot(), runs.getFirst().firstBlock());
          return slots.checksum(stored.slot(), stored.block()).orElseThrow(() -> damage(stored));
        });
  }

  /**
   * @throws DamagedBlockException if the block is damaged
   */
  public Digest128 digest(ChunkAddress address, int block) throws IOException {
    return Digest128.of(guarded(address, () -> intact(locate(address, block, 1), new int[1])));
  }

  /**
   * Empty if the target is outdated.
   *
   * @throws DamagedBlockException at a damaged block, which must not be copied
   */
  public Optional<Command.Fold> fold(FoldTarget target) throws IOException {
    return copyOf(target, layers -> layers.locate(target));
  }

  /** As {@link #fold}. */
  public Optional<Command.Repack> repack(FoldTarget target, boolean mayAddSlot) throws IOException {
    return copyOf(target, layers -> Repacks.locate(layers, target))
        .map(copy -> new Command.Repack(target, mayAddSlot, copy.blocks(), copy.checksums()));
  }

  private Optional<Command.Fold> copyOf(
      FoldTarget target, Function<Layers, Optional<List<BlockRun>>> locator) throws IOException {
    return guarded(
        target.chunk(),
        () -> {
          Optional<List<BlockRun>> runs = replica.withLayers(locator);
          if (runs.isEmpty()) {
            return Optional.empty();
          }
          int[] checksums = new int[Long.bitCount(target.copied())];
          return Optional.of(new Command.Fold(target, intact(runs.get(), checksums), checksums));
        });
  }

  /**
   * Empty if the piece takes nothing from an origin.
   *
   * @throws DamagedBlockException at a damaged block, which must not be copied
   */
  public Optional<Command.Fill> fill(ChunkAddress address, int piece) throws IOException {
    record Unfilled(long mask, List<BlockRun> runs) {}
    return guarded(
        address,
        () -> {
          Unfilled unfilled =
              replica.withLayers(layers ->
                  new Unfilled(
                      layers.unfilled(address, piece), layers.locateUnfilled(address, piece)));
          if (unfilled.mask() == 0) {
            return Optional.empty();
          }
          int[] checksums = new int[Long.bitCount(unfilled.mask())];
          ByteBuffer blocks = intact(unfilled.runs(), checksums);
          return Optional.of(new Command.Fill(address, piece, unfilled.mask(), blocks, checksums));
        });
  }

  private ByteBuffer intact(List<BlockRun> runs, int[] checksums) throws IOException {
    ByteBuffer blocks = ByteBuffer.allocate(checksums.length * Geometry.BLOCK_BYTES);
    NavigableMap<Integer, Stored> damaged = read(runs, blocks, checksums);
    if (!damaged.isEmpty()) {
      throw damage(damaged.firstEntry().getValue());
    }
    return blocks.clear();
  }

  private static DamagedBlockException damage(Stored stored) {
    return new DamagedBlockException(
        "block " + stored.block() + " of " + stored.slot() + " is damaged here",
        stored.slot(),
        stored.block());
  }

  private List<BlockRun> locate(ChunkAddress address, int firstBlock, int count) {
    return replica.withLayers(layers -> layers.locate(address, firstBlock, count));
  }

  private NavigableMap<Integer, Stored> read(
      List<BlockRun> runs, ByteBuffer target, int[] checksums) throws IOException {
    NavigableMap<Integer, Stored> damaged = new TreeMap<>();
    boolean _ =
        gather(
            runs,
            target,
            checksums,
            (run, part, sums) -> {
              BitSet bad = slots.read(run.slot(), run.firstBlock(), run.count(), part, sums);
              for (int n = bad.nextSetBit(0); n >= 0; n = bad.nextSetBit(n + 1)) {
                damaged.put(run.position() + n, new Stored(run.slot(), run.firstBlock() + n));
              }
              return true;
            });
    return damaged;
  }

  /** Reads the runs and fills the gaps with zeros; false as soon as a run can't be read. */
  private static boolean gather(
      List<BlockRun> runs, ByteBuffer target, int[] checksums, RunReader reader)
      throws IOException {
    if (runs.size() == 1 && runs.getFirst().count() == checksums.length) {
      return reader.read(runs.getFirst(), target, checksums);
    }
    BitSet stored = new BitSet(checksums.length);
    for (BlockRun run : runs) {
      int[] sums = new int[run.count()];
      if (!reader.read(run, slice(target, run.position(), run.count()), sums)) {
        return false;
      }
      System.arraycopy(sums, 0, checksums, run.position(), sums.length);
      stored.set(run.position(), run.position() + run.count());
    }
    byte[] zeros = new byte[Geometry.BLOCK_BYTES];
    for (int n = stored.nextClearBit(0); n < checksums.length; n = stored.nextClearBit(n + 1)) {
      slice(target, n, 1).put(zeros);
      checksums[n] = BlockChecksum.ZERO_BLOCK;
    }
    return true;
  }

  private static ByteBuffer slice(ByteBuffer target, int position, int count) {
    return target.slice(
        target.position() + position * Geometry.BLOCK_BYTES, count * Geometry.BLOCK_BYTES);
  }

  private <T> T guarded(ChunkAddress address, Work<T> work) throws IOException {
    Lock guard = indexGuards.readingIndex(address.index());
    guard.lock();
    try {
      slots.requireServing();
      return work.run();
    } finally {
      guard.unlock();
    }
  }

  @FunctionalInterface
  private interface RunReader {
    boolean read(BlockRun run, ByteBuffer target, int[] checksums) throws IOException;
  }

  @FunctionalInterface
  private interface Work<T> {
    T run() throws IOException;
  }
}
