package io.kurve.backup;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A generation as newer ones leave it visible. The newest generation that covers a block decides.
 *
 * <pre>
 *   newest    . . C . 0 . . .      0: zeroed, or in a pack of zeros
 *             . B B . . . B .
 *   oldest    A A A A A . . .
 *   content   A B C A 0 0 B 0
 * </pre>
 *
 * @param visible the covered blocks that no newer generation covers
 */
record Overlay(Generation generation, BlockIndex index, BitSet visible) {
  /** Reads the indexes. Oldest first, like all lists of overlays. */
  static List<Overlay> read(
      VolumeObjects objects, Payload payload, Workers workers, GenerationTable table) {
    List<Overlay> separate =
        workers.map(
            table.generations(),
            one -> {
              BlockIndex blocks =
                  BlockIndex.decode(objects.readPart(payload, one.index(), 2 * Bitmaps.BYTES));
              return new Overlay(one, blocks, blocks.covered());
            });
    return below(new BitSet(), separate);
  }

  /** What remains if the blocks are hidden too: only generations and packs that still show. */
  static List<Overlay> below(BitSet blocks, List<Overlay> overlays) {
    List<Overlay> remaining = new ArrayList<>();
    BitSet hidden = blocks;
    for (Overlay overlay : overlays.reversed()) {
      BitSet shown = Bitmaps.difference(overlay.visible(), hidden);
      if (!shown.isEmpty()) {
        BitSet needed = Bitmaps.intersection(shown, overlay.index().stored());
        remaining.addFirst(
            new Overlay(overlay.generation().reducedTo(needed), overlay.index(), shown));
        hidden = Bitmaps.union(hidden, shown);
      }
    }
    return remaining;
  }

  /** The blocks that a restore takes from this generation's packs. */
  BitSet live() {
    BitSet blocks = new BitSet();
    generation.packs().forEach(pack -> blocks.set(pack.span().first(), pack.span().end()));
    blocks.and(index.stored());
    blocks.and(visible);
    return blocks;
  }

  /** Before compression, and including hidden blocks. */
  long packedBytes() {
    return generation.packs().stream().mapToLong(pack -> pack.span().bytes(index.stored())).sum();
  }
}
