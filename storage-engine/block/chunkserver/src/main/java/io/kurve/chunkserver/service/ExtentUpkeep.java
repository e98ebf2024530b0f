package io.kurve.chunkserver.service;

import io.kurve.chunkserver.layer.ExtentSlots;
import io.kurve.chunkserver.layer.LayerCodec;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.layer.Pieces;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.unit.ChunkserverHeap;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a disk does for the extents of all its copysets: it limits their space and folds them. */
public final class ExtentUpkeep {
  private static final Logger log = LoggerFactory.getLogger(ExtentUpkeep.class);

  /** The rest of a control area is for grants, request ids and what is written between reports. */
  private static final int CONTROL_PERCENT = 75;

  /** In the control image's list of slots. */
  private static final int SLOT_ENTRY_BYTES = 48;

  private final Supplier<Collection<CopysetReplica>> replicas;
  private final SlotStore store;
  private final SpaceGate gate;
  private final long heapBytes;
  private final AtomicBoolean folding = new AtomicBoolean();
  private int turn;

  /**
   * @param slots that hold extents
   * @param slotsLeft how many more such slots the control area and the heap can describe
   */
  public record Space(int slots, int slotsLeft) {}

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
    int slots = 0;
    long layerBytes = 0;
    for (CopysetReplica replica : replicas.get()) {
      slots += replica.machine().withLayers(LayerUsage::extentSlots);
      layerBytes += replica.machine().withLayers(LayerCodec::mostBytes);
    }
    Space space = space(store, heapBytes, slots, layerBytes);
    gate.controlIsFull(space.slotsLeft() == 0);
    return space;
  }

  /** As of the last checkpoint, for a store whose replicas do not run yet. */
  public static Space atStart(SlotStore store, long heapBytes) {
    Collection<SlotStore.CopysetControl> controls = store.controls().values();
    long slots =
        controls.stream()
            .flatMap(control -> control.slots().stream())
            .filter(slot -> ExtentSlots.isOne(slot.address()))
            .count();
    return space(
        store,
        heapBytes,
        (int) slots,
        controls.stream().mapToLong(control -> control.state().size()).sum());
  }

  private static Space space(SlotStore store, long heapBytes, int slots, long layerBytes) {
    long freeSlots = (long) store.slotCount() - store.slotsUsed();
    long onDisk =
        store.controlCapacityBytes() * CONTROL_PERCENT / 100
            - (long) store.slotCount() * SLOT_ENTRY_BYTES;
    long onHeap =
        (ChunkserverHeap.metadataBytes(heapBytes)
                - (long) store.slotCount() * ChunkserverHeap.BYTES_PER_SLOT)
            / ChunkserverHeap.BYTES_PER_LAYER_BYTE;
    long left = Math.min(onDisk, onHeap) - freeSlots * LayerCodec.CHUNK_BYTES - layerBytes;
    long slotBytes = (long) Pieces.PER_CHUNK * LayerCodec.MOST_EXTENT_BYTES;
    return new Space(slots, Math.clamp(left / slotBytes, 0, Integer.MAX_VALUE));
  }

  /** See {@link io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply#spareSlots}. */
  public void allow(Map<CopysetKey, Integer> spareSlots) {
    gate.allow(spareSlots);
  }

  /**
   * Starts one batch of folds, of the copysets in turn, unless a batch is running. How often this
   * is called limits the rate. For one thread.
   */
  public void foldSome() {
    if (folding.get()) {
      return;
    }
    List<CopysetReplica> due =
        replicas.get().stream().filter(replica -> replica.copies().mayHaveFolds()).toList();
    if (due.isEmpty()) {
      return;
    }
    turn = (turn + 1) % due.size();
    folding.set(true);
    var _ =
        due.get(turn)
            .copies()
            .foldSome()
            .whenComplete((_, failure) -> {
              folding.set(false);
              if (failure != null) {
                log.debug("a batch of folds is left for later: {}", failure.getMessage());
              }
            });
  }
}
