package io.kurve.chunkserver.layer;

import java.util.List;
import java.util.Optional;

/**
 * Replaces a piece's extents in one layer with one for data and one for zeros. The layer's content,
 * mask and version stay the same (rule D9).
 */
public final class Repacks {
  private Repacks() {}

  private static Optional<PieceLayer> unchanged(Layers layers, FoldTarget target) {
    ChunkLayers chunk = layers.chunk(target.chunk()).orElse(null);
    PieceLayer layer = chunk == null || !layers.dense ? null : chunk.unchanged(target);
    return layer != null && layer.data() == target.copied() ? Optional.of(layer) : Optional.empty();
  }

  /** The payload; empty if the target is outdated. */
  public static Optional<List<BlockRun>> locate(Layers layers, FoldTarget target) {
    return unchanged(layers, target)
        .map(layer -> slots(layers, target).locate(layer, target.copied(), 0));
  }

  public static Demand demand(Layers layers, FoldTarget target, boolean mayAddSlot) {
    boolean addsSlot =
        mayAddSlot
            && unchanged(layers, target).isPresent()
            && !fits(slots(layers, target), target.copied());
    return Demand.of(addsSlot ? List.of(slots(layers, target).next(layers.nextSerial)) : List.of());
  }

  /**
   * Does nothing if the target is outdated or no free range fits. The caller has allocated the
   * slots of {@link #demand}.
   */
  public static List<SlotEdit> apply(Layers layers, FoldTarget target, boolean mayAddSlot) {
    layers.addExtentSlots(demand(layers, target, mayAddSlot));
    PieceLayer before = unchanged(layers, target).orElse(null);
    if (before == null || !fits(slots(layers, target), target.copied())) {
      return List.of();
    }
    VolumeLayers volume = layers.volume(target.chunk().volume());
    long zeros = before.mask() & ~before.data();
    PieceLayer withoutData =
        before.with(before.version(), zeros == 0 ? List.of() : List.of(Extent.zeros(zeros)));
    PieceLayer after =
        before.with(before.version(), volume.placement().write(withoutData, before.data()));
    SlotEdits edits = new SlotEdits();
    edits.put(volume.slots.locate(after, after.data(), 0));
    volume.releasePlaces(before, edits);
    volume.put(layers.chunk(target.chunk()).orElseThrow(), after);
    return edits.list();
  }

  static boolean fits(ExtentSlots slots, long data) {
    return data == 0 || slots.lowestFit(Long.bitCount(data)) != Extent.NO_PLACE;
  }

  private static ExtentSlots slots(Layers layers, FoldTarget target) {
    return layers.volume(target.chunk().volume()).slots;
  }
}
