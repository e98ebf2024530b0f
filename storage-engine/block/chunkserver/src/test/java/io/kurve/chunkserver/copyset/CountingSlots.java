package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.store.SlotStore;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ClusterFormat;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A store of any size that keeps control states and the checksum of each slot's first block. It
 * counts what an install of such chunks may do, and fails the test at everything else.
 */
final class CountingSlots implements SlotStore {
  private final Map<CopysetKey, CopysetControl> controls = new TreeMap<>();
  private final int[] firstChecksums;
  private int used;
  long blocksWritten;
  long tableReads;
  long syncs;

  CountingSlots(int slots) {
    firstChecksums = new int[slots];
  }

  @Override
  public Map<CopysetKey, CopysetControl> controls() {
    return controls;
  }

  @Override
  public Slot allocate(ChunkAddress address, CopysetKey copyset) {
    return new Slot(used++, 1, address, copyset);
  }

  @Override
  public int format() {
    return ClusterFormat.NEWEST;
  }

  @Override
  public int slotCount() {
    return firstChecksums.length;
  }

  @Override
  public int slotsUsed() {
    return used;
  }

  @Override
  public long controlCapacityBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public void write(Slot slot, int firstBlock, ByteBuffer blocks, int[] checksums) {
    blocksWritten += checksums.length;
    firstChecksums[slot.number()] = checksums[0];
  }

  @Override
  public BitSet checksums(Slot slot, int firstBlock, int count, int[] checksums) {
    tableReads++;
    checksums[0] = firstChecksums[slot.number()];
    return new BitSet();
  }

  @Override
  public BitSet written(Slot slot) {
    tableReads++;
    return BitSet.valueOf(new long[] {1});
  }

  @Override
  public void checkpoint(List<CopysetControl> changed, Set<CopysetKey> removed) {
    syncs++;
    changed.forEach(control -> controls.put(control.copyset(), control));
  }

  @Override
  public void distrustCache() {
    // There is no cache.
  }

  @Override
  public void free(Slot slot) {
    throw new AssertionError(slot + " is freed");
  }

  @Override
  public void lose(Slot slot, int block, int checksum) {
    throw new AssertionError(slot + " loses a block");
  }

  @Override
  public void erase(Slot slot, int firstBlock, int count) {
    throw new AssertionError(slot + " is erased");
  }

  @Override
  public BitSet read(Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums) {
    throw new AssertionError(slot + " is read");
  }

  @Override
  public boolean readIfCached(
      Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums) {
    throw new AssertionError(slot + " is read");
  }

  @Override
  public DeviceCheck checkDevice(Slot slot, int firstBlock, int count) {
    throw new AssertionError(slot + " is read");
  }
}
