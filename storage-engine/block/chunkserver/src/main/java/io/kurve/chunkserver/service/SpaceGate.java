package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.layer.Demand;
import io.kurve.chunkserver.layer.LayerUsage;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.ReplicatedLogs.LogSpace;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.unit.Geometry;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Whether there is room on the disk for one more entry, chunk or extent. */
final class SpaceGate {
  private static final Reserved NOTHING = new Reserved(Optional.empty(), 0);

  private final SlotStore store;
  private final Supplier<LogSpace> logSpace;
  private final ServiceLimits limits;

  /** Chunks whose slot is promised, each with how many first writes of it are under way. */
  private final Map<ChunkId, Integer> creating = new HashMap<>();

  private int blocksUnderWay;
  private volatile Map<CopysetKey, Integer> spareSlots = Map.of();
  private Map<CopysetKey, MetadataReserve> metadataReserves = Map.of();
  private int usedWhenTold;
  private volatile boolean controlIsFull;

  SpaceGate(SlotStore store, Supplier<LogSpace> logSpace, ServiceLimits limits) {
    this.store = store;
    this.logSpace = logSpace;
    this.limits = limits;
  }

  boolean logIsFull() {
    LogSpace space = logSpace.get();
    return space.usedBytes() > space.totalBytes() / 100 * limits.logFullPercent();
  }

  sealed interface Admission {}

  /**
   * To be given back with {@link #release} when the change has ended.
   *
   * @param chunk whose slot is reserved
   * @param blocks for extents
   */
  record Reserved(Optional<ChunkId> chunk, int blocks) implements Admission {}

  /**
   * @param why continues a sentence that starts with the copyset
   */
  record Full(String why) implements Admission {}

  /**
   * @param demand with the slots that do not exist yet
   */
  Admission reserve(CopysetStateMachine machine, ChunkAddress chunk, Demand demand) {
    boolean creates = demand.slots().contains(chunk);
    if (!creates && !demand.grows()) {
      return NOTHING;
    }
    if (demand.grows() && isControlFull(machine.copyset())) {
      return new Full(
          "can't record more changes to snapshots or clones: its control state is full");
    }
    if (demand.grows() && machine.withLayers(LayerUsage::percentOfLimit) == 100) {
      return new Full(
          "has reached a copyset's limit for what is written after snapshots, at most about 46 GiB;"
              + " delete snapshots (`kurve snapshot list` shows their space) or run `kurve cluster upgrade`");
    }
    return reserve(
        machine.copyset(),
        chunk.volume(),
        new Reserved(creates ? Optional.of(chunk.chunk()) : Optional.empty(), demand.blocks()),
        demand.freeBlocks());
  }

  /** On this disk, or on that of another member. */
  boolean isControlFull(CopysetKey copyset) {
    return controlIsFull
        || spareSlots.getOrDefault(copyset, 0) == ChunkserverRegistry.HeartbeatReply.CONTROL_FULL;
  }

  /** Whether repacking may take a slot. It leaves the last spare slot to clients (rule D9). */
  synchronized boolean hasSlotForRepack(CopysetKey copyset) {
    int used = store.slotsUsed();
    long spare =
        Math.min(
            store.slotCount() - used - creating.size() - limits.slotReserve(),
            spareSlots.getOrDefault(copyset, 0) - Math.max(0, used - usedWhenTold));
    return (spare - 2) * Geometry.BLOCKS_PER_CHUNK >= blocksUnderWay;
  }

  /** Reserves no block unless {@link #hasSlotForRepack}. */
  synchronized Reserved reserveForRepack(CopysetKey copyset) {
    if (!hasSlotForRepack(copyset)) {
      return NOTHING;
    }
    blocksUnderWay += Geometry.BLOCKS_PER_CHUNK;
    return new Reserved(Optional.empty(), Geometry.BLOCKS_PER_CHUNK);
  }

  private synchronized Admission reserve(
      CopysetKey copyset, VolumeId volume, Reserved wanted, long freeBlocks) {
    int used = store.slotsUsed();
    boolean isFirst = wanted.chunk().filter(chunk -> !creating.containsKey(chunk)).isPresent();
    int free =
        store.slotCount() - used - creating.size() - (isFirst ? 1 : 0) - limits.slotReserve();
    if (isFirst && free < 0) {
      return new Full("can't take another chunk: all free slots are reserved");
    }
    long spare = Math.min(free, spareFor(copyset, volume) - Math.max(0, used - usedWhenTold));
    if (wanted.blocks() > 0
        && blocksUnderWay + wanted.blocks()
            > Math.max(0, spare) * Geometry.BLOCKS_PER_CHUNK + freeBlocks) {
      return new Full("has no unreserved space for what is written after a snapshot");
    }
    wanted.chunk().ifPresent(chunk -> creating.merge(chunk, 1, Integer::sum));
    blocksUnderWay += wanted.blocks();
    return wanted;
  }

  private int spareFor(CopysetKey copyset, VolumeId volume) {
    MetadataReserve reserve = metadataReserves.get(copyset);
    return reserve != null && reserve.volumes().contains(volume)
        ? reserve.spareSlots()
        : spareSlots.getOrDefault(copyset, Integer.MAX_VALUE);
  }

  void release(Reserved reserved) {
    if (reserved.equals(NOTHING)) {
      return;
    }
    synchronized (this) {
      reserved
          .chunk()
          .ifPresent(chunk ->
              creating.computeIfPresent(chunk, (_, writes) -> writes == 1 ? null : writes - 1));
      blocksUnderWay -= reserved.blocks();
    }
  }

  /**
   * Takes the MDS's word on how many slots each copyset can still use for extents (rule 49). Until
   * the next call, every slot that this disk allocates counts against all of these numbers.
   */
  synchronized void allow(Map<CopysetKey, Integer> spare) {
    spareSlots = spare;
    usedWhenTold = store.slotsUsed();
  }

  /** From the same reply as the figures of {@link #allow}. */
  synchronized void allowMetadata(Map<CopysetKey, MetadataReserve> reserves) {
    metadataReserves = reserves;
  }

  /** Whether this disk's control area has space for more extents and masks. */
  void controlIsFull(boolean full) {
    controlIsFull = full;
  }
}
