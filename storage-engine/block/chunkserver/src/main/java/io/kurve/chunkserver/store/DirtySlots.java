package io.kurve.chunkserver.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Estimates how many blocks of each slot are only in the page cache, and chooses the slots to write
 * back (ADR 043). Only latency depends on the estimate. Safe for several threads.
 */
final class DirtySlots {
  /** 256 KiB: enough for an efficient disk write. */
  static final int MOST_IN_SLOT = 64;

  /** 64 MiB. The sync of a checkpoint delays WAL writes until that much is written. */
  static final int MOST_IN_ALL = 16_384;

  /** Only the slots that have any, so that no step depends on the size of the disk. */
  private final NavigableMap<Integer, Integer> blocks = new TreeMap<>();

  private long total;
  private int next;

  /** Below zero after a slot that had more than was left. */
  private long allowed;

  /** Returns whether the caller must write the slot back now. */
  synchronized boolean written(int slot, int count) {
    total += count;
    if (blocks.merge(slot, count, Integer::sum) < MOST_IN_SLOT) {
      return false;
    }
    total -= Objects.requireNonNull(blocks.remove(slot));
    return true;
  }

  /** The slots to write back when writes are too scattered to fill any slot. */
  synchronized List<Integer> excess() {
    return total > MOST_IN_ALL ? take(total - MOST_IN_ALL) : List.of();
  }

  /** The next slots; over many turns they have no more than so many blocks a turn. */
  synchronized List<Integer> turn(int mostBlocks) {
    allowed = Math.min(allowed, 0) + mostBlocks;
    long before = total;
    List<Integer> slots = take(allowed);
    allowed -= before - total;
    return slots;
  }

  synchronized void synced() {
    blocks.clear();
    total = 0;
  }

  /** Takes slots in rotation until they have so many blocks, or none is left. */
  private List<Integer> take(long leastBlocks) {
    List<Integer> slots = new ArrayList<>();
    long goal = Math.max(0, total - leastBlocks);
    while (total > goal) {
      Map.Entry<Integer, Integer> due =
          Objects.requireNonNullElseGet(blocks.ceilingEntry(next), blocks::firstEntry);
      blocks.remove(due.getKey());
      total -= due.getValue();
      slots.add(due.getKey());
      next = due.getKey() + 1;
    }
    return slots;
  }
}
