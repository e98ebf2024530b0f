package io.kurve.chunkserver.store;

import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/**
 * About how many blocks of each slot are in the disk's cache only, and whose turn it is to be
 * written back. Nothing but latency depends on it. Any thread may count; one takes turns.
 */
final class DirtySlots {
  private static final int TURNS_AVERAGED = 8;

  private final AtomicIntegerArray blocks;
  private final AtomicLong sinceLastTurn = new AtomicLong();
  private long writtenATurn;
  private int next;

  /** Below zero after a slot that had more than was left. */
  private long allowed;

  DirtySlots(int slots) {
    blocks = new AtomicIntegerArray(slots);
  }

  void written(int slot, int count) {
    sinceLastTurn.addAndGet(count);
    blocks.accumulateAndGet(
        slot, count, (had, more) -> Math.clamp((long) had + more, 0, Geometry.BLOCKS_PER_CHUNK));
  }

  /** Their writer has seen to it. */
  void writtenBack(int slot, int count) {
    written(slot, -count);
  }

  void synced() {
    for (int slot = 0; slot < blocks.length(); slot++) {
      blocks.set(slot, 0);
    }
  }

  /**
   * The next slots; over many turns they have no more than so many blocks a turn. None while more
   * than twice as many are written: the checkpoint would be long all the same, and blocks would go
   * to the disk twice.
   */
  List<Integer> turn(int mostBlocks) {
    writtenATurn += (Math.max(0, sinceLastTurn.getAndSet(0)) - writtenATurn) / TURNS_AVERAGED;
    if (writtenATurn > 2L * mostBlocks) {
      return List.of();
    }
    allowed = Math.min(allowed, 0) + mostBlocks;
    List<Integer> slots = new ArrayList<>();
    for (int seen = 0; seen < blocks.length() && allowed > 0; seen++) {
      if (blocks.get(next) > 0) {
        allowed -= blocks.getAndSet(next, 0);
        slots.add(next);
      }
      next = (next + 1) % blocks.length();
    }
    return slots;
  }
}
