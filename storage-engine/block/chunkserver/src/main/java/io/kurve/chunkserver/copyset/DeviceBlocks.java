package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.layer.SlotMasks;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.DeviceCheck;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalLong;

/**
 * A replica's blocks as the device has them, for the scrub. Safe for several threads; every method
 * fails while the replica is being installed, and once it is removed.
 */
public final class DeviceBlocks {
  private final CopysetStateMachine replica;
  private final ChunkBlocks blocks;
  private final SlotStore store;
  private final ChunkGuards guards;

  DeviceBlocks(CopysetStateMachine replica, SlotStore store, ChunkGuards guards) {
    this.replica = replica;
    this.blocks = replica.blocks();
    this.store = store;
    this.guards = guards;
  }

  /** The first slots whose chunk ids are at least this one, in order. */
  public List<ChunkAddress> slotsFrom(long chunk, int most) throws IOException {
    blocks.requireServing();
    List<Slot> all = replica.slotsInOrder();
    int first = 0;
    int end = all.size();
    while (first < end) {
      int middle = (first + end) >>> 1;
      if (all.get(middle).address().chunk().value() < chunk) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    return all.subList(first, Math.min(first + most, all.size())).stream()
        .map(Slot::address)
        .toList();
  }

  /** Checks the rest of a slot without delaying its writes, so a suspect may be intact. */
  public DeviceCheck survey(ChunkId chunk, int firstBlock) throws IOException {
    blocks.requireServing();
    Slot slot = replica.slot(chunk);
    return slot == null
        ? new DeviceCheck(new BitSet(), 0)
        : store.checkDevice(slot, firstBlock, Geometry.BLOCKS_PER_CHUNK - firstBlock);
  }

  /** Checks one block while nothing changes it (rule 52). */
  public boolean isDamaged(ChunkId chunk, int block) throws IOException {
    return blocks.guarded(
        guards.reading(chunk), chunk, slot -> slot != null && isDamaged(slot, block));
  }

  private boolean isDamaged(Slot slot, int block) {
    return !store.checkDevice(slot, block, 1).suspects().isEmpty();
  }

  /**
   * Writes a block again that is intact in the cache and damaged on the device. Reads find nothing
   * wrong with such a block until the cache drops it.
   *
   * @return whether the device has an intact block now
   */
  public boolean writeThrough(ChunkId chunk, int block) throws IOException {
    return blocks.guarded(
        guards.changing(chunk),
        chunk,
        slot -> slot == null || !isDamaged(slot, block) || rewrite(slot, block));
  }

  private boolean rewrite(Slot slot, int block) {
    ByteBuffer data = ByteBuffer.allocate(Geometry.BLOCK_BYTES);
    int[] checksum = new int[1];
    if (!store.read(slot, block, 1, data, checksum).isEmpty()) {
      return false;
    }
    if (checksum[0] != BlockChecksum.ZERO_BLOCK || store.written(slot).get(block)) {
      store.write(slot, block, data.clear(), checksum);
    } else {
      store.erase(slot, block, 1);
    }
    return !isDamaged(slot, block);
  }

  /** The blocks of a slot that a volume or a snapshot can still read. */
  public BitSet inUse(ChunkAddress slot) {
    return replica.withLayers(layers -> SlotMasks.inUse(layers, slot));
  }

  /**
   * The digest of the slot's address, masks and checksums; empty if a checksum is damaged. Written
   * zeros count as never written, because a repair may turn the latter into the former.
   */
  OptionalLong digest(ChunkAddress address) throws IOException {
    int[] checksums = new int[Geometry.BLOCKS_PER_CHUNK];
    boolean intact =
        blocks.guarded(
            guards.reading(address.chunk()),
            address.chunk(),
            slot ->
                slot != null && store.checksums(slot, 0, checksums.length, checksums).isEmpty());
    if (!intact) {
      return OptionalLong.empty();
    }
    ByteBuffer content = ByteBuffer.allocate(2 * Long.BYTES + checksums.length * Integer.BYTES);
    content.putLong(address.volume().value()).putLong(address.index()).asIntBuffer().put(checksums);
    MessageDigest hash = Digest128.newHash();
    hash.update(content.clear());
    return OptionalLong.of(
        replica.withLayers(layers -> {
          SlotMasks.hash(layers, address, hash);
          return Digest128.from(hash).high();
        }));
  }
}
