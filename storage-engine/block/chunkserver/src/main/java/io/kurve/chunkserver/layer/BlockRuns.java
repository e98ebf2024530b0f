package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;

/** Collects the runs of one read, and merges neighbours into one disk read. */
final class BlockRuns {
  private final List<BlockRun> runs = new ArrayList<>(1);

  /**
   * @param offset the block of the slot that bit 0 of the mask stands for
   * @param position from a bit of the mask to its block in the read's result
   */
  void add(ChunkAddress slot, int offset, long mask, IntUnaryOperator position) {
    Pieces.runs(
        mask,
        (first, count) ->
            add(new BlockRun(slot, offset + first, count, position.applyAsInt(first))));
  }

  void add(BlockRun run) {
    BlockRun last = runs.isEmpty() ? null : runs.getLast();
    if (last != null
        && last.slot().equals(run.slot())
        && last.firstBlock() + last.count() == run.firstBlock()
        && last.position() + last.count() == run.position()) {
      runs.set(
          runs.size() - 1,
          new BlockRun(
              last.slot(), last.firstBlock(), last.count() + run.count(), last.position()));
    } else {
      runs.add(run);
    }
  }

  List<BlockRun> list() {
    return runs;
  }
}
