package io.kurve.backup;

import io.kurve.backup.Generation.Pack;
import io.kurve.core.unit.Geometry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Assembles a segment's ranges from its packs, in ascending order. Packs arrive in the order of
 * their first live block, so at most one pack of each generation is open.
 */
final class SegmentMerge {
  /**
   * A pack with its generation's bitmaps.
   *
   * @param live has at least one of the pack's blocks
   */
  record Source(Pack pack, BitSet stored, BitSet live) {
    int bytes() {
      return pack.span().bytes(stored);
    }

    int firstSlot() {
      return live.nextSetBit(pack.span().first()) / Place.RANGE_BLOCKS;
    }
  }

  /** Stands on a pack's next live block. */
  private static final class Cursor {
    private final Source source;
    private final BlockSpan span;
    private final byte[] data;
    private int block;
    private int position;

    Cursor(Source source, byte[] data) {
      this.source = source;
      this.span = source.pack().span();
      this.data = data;
      this.block = span.first();
    }

    boolean isSpent() {
      return block == span.end();
    }

    int slot() {
      return block / Place.RANGE_BLOCKS;
    }

    void copyInto(int wantedSlot, byte[] target) {
      while (!isSpent()) {
        if (source.live().get(block)) {
          if (slot() != wantedSlot) {
            return;
          }
          int offset = (block % Place.RANGE_BLOCKS) * Geometry.BLOCK_BYTES;
          System.arraycopy(data, position, target, offset, Geometry.BLOCK_BYTES);
        }
        position += Geometry.BLOCK_BYTES;
        block = span.next(source.stored(), block + 1);
      }
    }
  }

  private final List<Source> sources = new ArrayList<>();
  private final List<Cursor> open = new ArrayList<>();
  private final BiConsumer<Integer, byte[]> sink;
  private int added;
  private int slot = -1;
  private byte[] range = new byte[0];

  /**
   * @param sink gets each range that has a live block, with its slot in the segment
   */
  SegmentMerge(List<Overlay> overlays, BiConsumer<Integer, byte[]> sink) {
    this.sink = sink;
    for (Overlay overlay : overlays) {
      BitSet live = overlay.live();
      for (Pack pack : overlay.generation().packs()) {
        sources.add(new Source(pack, overlay.index().stored(), live));
      }
    }
    sources.sort(Comparator.comparingInt(Source::firstSlot));
  }

  /** In the order in which they must be added. */
  List<Source> sources() {
    return List.copyOf(sources);
  }

  /** Passes on all ranges that need no later pack. */
  void add(Source source, byte[] data) {
    open.add(new Cursor(source, data));
    added++;
    int incomplete = added < sources.size() ? sources.get(added).firstSlot() : Place.SLOTS;
    int next = source.firstSlot();
    while (next < Place.SLOTS) {
      fill(next);
      if (next == incomplete) {
        return;
      }
      sink.accept(slot, range);
      next = open.stream().mapToInt(Cursor::slot).reduce(incomplete, Math::min);
    }
  }

  private void fill(int next) {
    if (next != slot) {
      slot = next;
      range = new byte[Place.RANGE_BYTES];
    }
    open.forEach(cursor -> cursor.copyInto(slot, range));
    open.removeIf(Cursor::isSpent);
  }
}
