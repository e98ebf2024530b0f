package io.kurve.chunkserver.service;

import io.kurve.chunkserver.layer.Footprint;
import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.layer.RepackScan;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.unit.ChunkserverHeap;
import java.util.Collection;
import java.util.Map;
import java.util.function.Supplier;

/** What a disk does for the extents of all its copysets: it limits, folds and repacks them. */
public final class ExtentUpkeep {
  /**
   * The metadata of a slot with 64 extents of format 2. Later slots are expected to take no less.
   */
  private static final long MIN_SLOT_BYTES = (long) Pieces.PER_CHUNK * LayerCodec.MOST_EXTENT_BYTES;

  /** Discards take metadata but no slot, so an average can be any size. */
  private static final int MAX_SLOT_FACTOR = 16;

  /** The rest of a control area is for grants, request ids and what is written between reports. */
  private static final int CONTROL_PERCENT = 75;

  /** In the control image's list of slots. */
  private static final int SLOT_ENTRY_BYTES = 48;

  private final Supplier<Collection<CopysetReplica>> replicas;
  private final SlotStore store;
  private final SpaceGate gate;
  private final long heapBytes;
  private final CopyBatches folds = new CopyBatches();
  private final CopyBatches repacks = new CopyBatches();
  private volatile RepackScan.Pressure pressure = RepackScan.Pressure.LOW;

  /**
   * @param slots that hold extents
   * @param slotsLeft how many more such slots the control area and the heap can describe, if they
   *     are like the present ones
   * @param layerBytesLeft how many more bytes of layers fit into both
   * @param halfUsed whether layers take more of either than is left
   */
  public record Space(int slots, int slotsLeft, long layerBytesLeft, boolean halfUsed) {}

  ExtentUpkeep(
      Supplier<Collection<CopysetReplica>> replicas,
      SlotStore store,
      SpaceGate gate,
      long heapBytes) {
    this.heapBytes = heapBytes;
    this.replicas = replicas;
    this.store = store;
    this.gate = gate;
  }

  /**
   * Also stops the growth of a control state that fills the control area or the heap. Call it
   * regularly.
   */
  public Space measure() {
    Footprint used = Footprint.NONE;
    for (CopysetReplica replica : replicas.get()) {
      used = used.plus(replica.machine().withLayers(Footprint::of));
    }
    Space space = space(store, heapBytes, used);
    pressure = space.halfUsed() ? RepackScan.Pressure.HIGH : RepackScan.Pressure.LOW;

    gate.controlIsFull(space.slotsLeft() == 0);
    return space;
  }

  /** As of the last checkpoint, for a store whose replicas do not run yet. */
  public static Space atStart(SlotStore store, long heapBytes) {
    return space(
        store,
        heapBytes,
        store.controls().values().stream()
            .map(Footprint::ofCheckpoint)
            .reduce(Footprint.NONE, Footprint::plus));
  }

  /** What the store and the heap have left beside this metadata. */
  public static Space space(SlotStore store, long heapBytes, Footprint used) {
    long freeSlots = (long) store.slotCount() - store.slotsUsed();
    long stateBytes = used.stateBytes() + freeSlots * LayerCodec.CHUNK_BYTES;
    long onDisk =
        store.controlCapacityBytes() * CONTROL_PERCENT / 100
            - (long) store.slotCount() * SLOT_ENTRY_BYTES
            - stateBytes
            - used.storedBytes();
    long onHeap =
        ChunkserverHeap.metadataBytes(heapBytes)
            - (long) store.slotCount() * ChunkserverHeap.BYTES_PER_SLOT
            - stateBytes * ChunkserverHeap.BYTES_PER_LAYER_BYTE
            - used.heapBytes();
    int slots = used.extentSlots();
    long slotsLeft =
        Math.min(
            onDisk / perSlot(used.storedBytes(), slots, MIN_SLOT_BYTES),
            onHeap
                / perSlot(
                    used.heapBytes(),
                    slots,
                    MIN_SLOT_BYTES * ChunkserverHeap.BYTES_PER_LAYER_BYTE));
    return new Space(
        slots,
        Math.clamp(slotsLeft, 0, Integer.MAX_VALUE),
        Math.max(0, Math.min(onDisk, onHeap)),
        used.storedBytes() > onDisk || used.heapBytes() > onHeap);
  }

  private static long perSlot(long bytes, int slots, long least) {
    return Math.clamp(bytes / Math.max(1, slots), least, least * MAX_SLOT_FACTOR);
  }

  /** See {@link io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply#spareSlots}. */
  public void allow(Map<CopysetKey, Integer> spareSlots) {
    gate.allow(spareSlots);
  }

  /** See {@link MetadataReserve}. */
  public void allowMetadata(Map<CopysetKey, MetadataReserve> reserves) {
    gate.allowMetadata(reserves);
  }

  /**
   * Switches copysets to dense extents once the format allows it, and starts a batch of folds and
   * one of repacks. How often this is called limits their rate. For one thread.
   */
  public void runOnce() {
    Collection<CopysetReplica> all = replicas.get();
    if (store.format() >= ClusterFormat.WITH_DENSE_EXTENTS) {
      all.stream()
          .filter(replica -> replica.machine().withLayers(Layers::usesSparseExtents))
          .forEach(replica -> replica.copies().useDenseExtents());
    }
    folds.startNext(all, LeaderCopies::mayHaveFolds, LeaderCopies::foldSome);
    repacks.startNext(
        all, copies -> copies.mayHaveRepacks(pressure), copies -> copies.repackSome(pressure));
  }
}
