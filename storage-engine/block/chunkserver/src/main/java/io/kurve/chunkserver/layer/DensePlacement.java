package io.kurve.chunkserver.layer;

import java.util.ArrayList;
import java.util.List;

/**
 * Format 3: an extent owns only its blocks that no newer extent of its layer hides. That includes
 * the sparse extents from format 2, whose holes are free.
 */
record DensePlacement(ExtentSlots slots) implements Placement {
  @Override
  public int newBlocks(PieceLayer layer, long mask) {
    return Long.bitCount(mask & ~layer.data());
  }

  /** Without a range that fits, the lowest ranges are filled. So every free block is usable. */
  @Override
  public List<Extent> write(PieceLayer layer, long mask) {
    long left = mask & ~layer.data();
    if (left == 0) {
      return layer.extents();
    }
    List<Extent> extents = new ArrayList<>(layer.extents());
    long fit = slots.lowestFit(Long.bitCount(left));
    while (left != 0) {
      long place = fit == Extent.NO_PLACE ? slots.lowestFit(1) : fit;
      int count = Math.clamp(slots.freeFrom(place), 1, Long.bitCount(left));
      slots.take(place, count);
      Extent next = Extent.dense(Pieces.lowest(left, count), place);
      if (!extents.isEmpty() && continues(extents.getFirst(), next)) {
        Extent newest = extents.getFirst();
        extents.set(0, Extent.dense(newest.mask() | next.mask(), newest.place()));
      } else {
        extents.addFirst(next);
      }
      left &= ~next.mask();
    }
    return withoutHidden(extents);
  }

  /** Small sequential writes share one extent. */
  private static boolean continues(Extent newest, Extent next) {
    return !newest.sparse()
        && newest.data() != 0
        && newest.place() + Long.bitCount(newest.mask()) == next.place()
        && ExtentSlots.firstBlockOf(next.place()) != 0
        && (Long.highestOneBit(newest.mask()) << 1) == Long.lowestOneBit(next.mask());
  }

  @Override
  public List<Extent> clear(PieceLayer layer, long mask, long below, SlotEdits edits) {
    release(layer, mask, edits);
    boolean needed = (layer.data() & ~mask) != 0 || ((layer.mask() | mask) & below) != 0;
    return needed ? stack(List.of(Extent.zeros(mask)), layer) : List.of();
  }

  @Override
  public long copiedByMerge(PieceLayer upper, PieceLayer lower) {
    return 0;
  }

  @Override
  public PieceLayer merge(PieceLayer upper, PieceLayer lower, int version, SlotEdits edits) {
    release(lower, upper.mask(), edits);
    return lower.with(version, stack(upper.extents(), lower));
  }

  @Override
  public int freedByMerge(PieceLayer upper, PieceLayer lower) {
    return Long.bitCount(lower.data() & upper.mask());
  }

  @Override
  public void forEachOwned(PieceLayer layer, Extent.PlaceVisitor visitor) {
    layer.find(Pieces.ALL, visitor);
  }

  private void release(PieceLayer layer, long mask, SlotEdits edits) {
    layer.find(mask, (place, _, count) -> slots.release(place, count, edits));
  }

  private static List<Extent> stack(List<Extent> newer, PieceLayer layer) {
    List<Extent> all = new ArrayList<>(newer);
    all.addAll(layer.extents());
    return withoutHidden(all);
  }

  /** Leaves at most 64 extents. */
  private static List<Extent> withoutHidden(List<Extent> extents) {
    List<Extent> visible = new ArrayList<>(extents.size());
    long hidden = 0;
    for (Extent extent : extents) {
      if ((extent.mask() & ~hidden) != 0) {
        visible.add(extent);
      }
      hidden |= extent.mask();
    }
    return visible;
  }
}
