package io.kurve.backup;

import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Decides what a backup stores of a changed segment (ADR 155).
 *
 * <p>When there is no place for another generation, the new one absorbs the newest generations that
 * have been merged equally often. With four places, the numbers of merges go:
 *
 * <pre>
 *   F 0 0 0 ─► F 1 ─► F 1 0 ─► F 1 0 0 ─► F 1 1 ─► F 1 1 0 ─► F 1 1 1 ─► F 2
 * </pre>
 *
 * @param maxGenerations at least 2, because no merge absorbs the oldest generation
 */
record Packing(int packBlocks, int maxGenerations) {
  static final Packing STANDARD = new Packing(1024, 16);
  static final int MAX_PACK_BYTES = STANDARD.packBlocks() * Geometry.BLOCK_BYTES;

  /** The parent's generations that stay, and the new generation above them. */
  record Plan(List<Overlay> kept, BlockIndex index, int merges) {
    static Plan full(BitSet allocated) {
      return new Plan(List.of(), new BlockIndex(allocated, new BitSet()), 0);
    }

    long packedBytes() {
      return kept.stream().mapToLong(Overlay::packedBytes).sum()
          + Bitmaps.dataBytes(index.stored());
    }
  }

  Plan plan(List<Overlay> parent, BitSet changed, BitSet allocated) {
    List<Overlay> kept = new ArrayList<>(Overlay.below(changed, parent));
    BitSet covered = changed;
    int merges = 0;
    if (kept.size() >= maxGenerations) {
      merges = kept.getLast().generation().merges() + 1;
      while (kept.size() > 1 && kept.getLast().generation().merges() < merges) {
        covered = Bitmaps.union(covered, kept.removeLast().visible());
      }
    }
    Plan plan = new Plan(kept, BlockIndex.covering(covered, allocated), merges);
    return plan.packedBytes() > 2 * Bitmaps.dataBytes(allocated) ? Plan.full(allocated) : plan;
  }
}
