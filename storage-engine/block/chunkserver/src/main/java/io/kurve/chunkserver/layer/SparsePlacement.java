package io.kurve.chunkserver.layer;

import java.util.List;

/** Format 2: a piece has one extent in a layer, which takes 64 blocks if it has any data. */
record SparsePlacement(ExtentSlots slots) implements Placement {
  @Override
  public int newBlocks(PieceLayer layer, long mask) {
    return layer.data() == 0 ? Pieces.BLOCKS : 0;
  }

  @Override
  public List<Extent> write(PieceLayer layer, long mask) {
    long place = placeOf(layer);
    if (place == Extent.NO_PLACE) {
      place = slots.lowestFit(Pieces.BLOCKS);
      slots.take(place, Pieces.BLOCKS);
    }
    return extent(layer.mask() | mask, layer.data() | mask, place);
  }

  @Override
  public List<Extent> clear(PieceLayer layer, long mask, long below, SlotEdits edits) {
    long data = layer.data() & ~mask;
    if (data == 0) {
      release(layer, edits);
    }
    return extent((layer.mask() & ~mask) | (mask & below), data, placeOf(layer));
  }

  @Override
  public long copiedByMerge(PieceLayer upper, PieceLayer lower) {
    return visibleBelow(upper, lower) == 0 ? 0 : upper.data();
  }

  @Override
  public PieceLayer merge(PieceLayer upper, PieceLayer lower, int version, SlotEdits edits) {
    long visible = visibleBelow(upper, lower);
    PieceLayer kept = visible == 0 ? upper : lower;
    release(visible == 0 ? lower : upper, edits);
    return kept.with(
        version, extent(upper.mask() | lower.mask(), upper.data() | visible, placeOf(kept)));
  }

  @Override
  public int freedByMerge(PieceLayer upper, PieceLayer lower) {
    PieceLayer released = visibleBelow(upper, lower) == 0 ? lower : upper;
    return released.data() == 0 ? 0 : Pieces.BLOCKS;
  }

  @Override
  public void forEachOwned(PieceLayer layer, Extent.PlaceVisitor visitor) {
    if (layer.data() != 0) {
      visitor.visit(placeOf(layer), 0, Pieces.BLOCKS);
    }
  }

  private void release(PieceLayer layer, SlotEdits edits) {
    forEachOwned(layer, (place, _, count) -> slots.release(place, count, edits));
  }

  private static long visibleBelow(PieceLayer upper, PieceLayer lower) {
    return lower.data() & ~upper.mask();
  }

  private static long placeOf(PieceLayer layer) {
    return layer.extents().isEmpty() ? Extent.NO_PLACE : layer.extents().getFirst().place();
  }

  static List<Extent> extent(long mask, long data, long place) {
    if (mask == 0) {
      return List.of();
    }
    return List.of(data == 0 ? Extent.zeros(mask) : new Extent(mask, data, place, true));
  }
}
