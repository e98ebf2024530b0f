package io.kurve.chunkserver.layer;

import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.StoredLayers;

/**
 * The metadata of one or more copysets.
 *
 * @param stateBytes chunks, masks and the extents of format 2, which each checkpoint encodes anew
 * @param storedBytes layers of dense extents, in the control area
 * @param heapBytes the same layers on the heap
 */
public record Footprint(int extentSlots, long stateBytes, long storedBytes, long heapBytes) {
  public static final Footprint NONE = new Footprint(0, 0, 0, 0);

  /** The heap that one slot's {@link FreeBlocks} takes. */
  private static final int HEAP_BYTES_PER_SLOT = 640;

  /** Takes no walk over chunks or extents. */
  public static Footprint of(Layers layers) {
    int slots = LayerUsage.extentSlots(layers);
    long stateBytes = LayerCodec.mostBytes(layers);
    if (!layers.dense) {
      return new Footprint(slots, stateBytes, 0, 0);
    }
    return new Footprint(
        slots,
        stateBytes,
        layers.volumes.values().stream().mapToLong(VolumeLayers::storedBytes).sum(),
        layers.volumes.values().stream().mapToLong(VolumeLayers::heapBytes).sum()
            + (long) slots * HEAP_BYTES_PER_SLOT);
  }

  /** Without decoding the state. */
  public static Footprint ofCheckpoint(SlotStore.CopysetControl control) {
    return new Footprint(
        (int) control.slots().stream().filter(slot -> ExtentSlots.isOne(slot.address())).count(),
        control.state().size(),
        control.layerBytes(),
        control.layers().stream().mapToLong(StoredLayers::heapBytes).sum());
  }

  public Footprint plus(Footprint other) {
    return new Footprint(
        extentSlots + other.extentSlots,
        stateBytes + other.stateBytes,
        storedBytes + other.storedBytes,
        heapBytes + other.heapBytes);
  }
}
