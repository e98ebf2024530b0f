package io.kurve.chunkserver.store;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Slots of 16 MiB, their block checksums, and the checkpoints of the copysets that own them.
 *
 * <p>Blocks are written in place through the disk's cache and become durable with the next {@link
 * #checkpoint}; until then the WAL can rewrite them. Calls for one slot come one at a time from its
 * copyset; calls for different copysets run side by side. An {@link IOException} of a read is
 * reported as damage; one of a write, sync or checkpoint goes to the fault handler and never
 * returns.
 */
public interface SlotStore {
  /**
   * A slot in use.
   *
   * @param generation new at each allocation, never repeated in this store
   */
  record Slot(int number, long generation, ChunkAddress address, CopysetKey copyset) {}

  /**
   * A copyset's control state, exact at one log position.
   *
   * @param installing the blocks are a mixture: see ReplicatedStateMachine.install
   * @param state opaque to the store
   * @param layers of the chunks that have dense extents, by chunk id
   */
  record CopysetControl(
      CopysetKey copyset,
      LogPosition at,
      Membership membership,
      boolean installing,
      List<Slot> slots,
      Bytes state,
      List<StoredLayers> layers) {
    /** The next checkpoint is written as a difference from this one, which must not change. */
    public CopysetControl {
      slots = List.copyOf(slots);
      layers = List.copyOf(layers);
    }

    /** Without dense extents. */
    public CopysetControl(
        CopysetKey copyset,
        LogPosition at,
        Membership membership,
        boolean installing,
        List<Slot> slots,
        Bytes state) {
      this(copyset, at, membership, installing, slots, state, List.of());
    }

    /** What the layers take in an image. */
    public long layerBytes() {
      return layers.stream().mapToLong(StoredLayers::entryBytes).sum();
    }
  }

  /** As of the newest durable checkpoint. */
  Map<CopysetKey, CopysetControl> controls();

  /**
   * A free slot whose blocks all read as never written. A slot that was freed does not come back
   * while the newest durable checkpoint names it.
   *
   * @throws NoFreeSlot when there is none
   */
  Slot allocate(ChunkAddress address, CopysetKey copyset) throws NoFreeSlot;

  /** At once when no durable checkpoint names it, else with the next checkpoint without it. */
  void free(Slot slot);

  /** The newest cluster format whose state may be stored here. It only rises. */
  int format();

  int slotCount();

  /** How many bytes the control states of all copysets may take together. */
  long controlCapacityBytes();

  /** In use by copysets, or freed and waiting for a checkpoint. */
  int slotsUsed();

  /** Each checksum must already be that of its block. */
  void write(Slot slot, int firstBlock, ByteBuffer blocks, int[] checksums);

  /**
   * Announces a {@link #write}, so that it need not wait for the disk. Only a hint, from any
   * thread: the slot may be free by now.
   */
  default void prepareChange(Slot slot, int firstBlock, int count) {}

  /**
   * No copy of it is to be had: it is damaged until it is written again.
   *
   * @param checksum that it should have; 0 when nobody knows
   */
  void lose(Slot slot, int block, int checksum);

  /** The blocks read as zeros again. */
  void erase(Slot slot, int firstBlock, int count);

  /**
   * Reads and verifies blocks into the target; a block never written gives zeros.
   *
   * @param checksums receives the CRC32C of each block
   * @return the damaged ones among them, by position in this read; their bytes are undefined
   */
  BitSet read(Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums);

  /**
   * A {@link #read} for a thread that must not wait for the disk.
   *
   * @return true when all blocks were at hand and right; else target and checksums are undefined,
   *     and {@code read} has the answer
   */
  boolean readIfCached(Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums);

  /**
   * The checksums that the table holds, without reading blocks.
   *
   * @param checksums receives the CRC32C of each block
   * @return the blocks whose table entry itself is damaged
   */
  BitSet checksums(Slot slot, int firstBlock, int count, int[] checksums);

  /**
   * Checks blocks and their checksums as the device has them, and neither uses nor fills the cache.
   * Unlike the other calls, this one may run while the slot is changed or freed. A block may then
   * be named falsely, so only a call that excludes changes proves damage.
   */
  DeviceCheck checkDevice(Slot slot, int firstBlock, int count);

  /**
   * @param suspects by block number in the slot
   */
  record DeviceCheck(BitSet suspects, long readBytes) {}

  /** Blocks with data, by the table. */
  BitSet written(Slot slot);

  /**
   * From now on blocks and checksums are what the disk has. After a start they may be more: what a
   * process could not write before it ended looks written, and no checkpoint makes it durable. A
   * replay writes it again; whoever compares instead calls this first.
   */
  void distrustCache();

  /**
   * Makes all blocks written so far durable, then the given control states; the others stay as they
   * are. Slots freed before the call can be allocated after it.
   */
  void checkpoint(List<CopysetControl> changed, Set<CopysetKey> removed);

  final class NoFreeSlot extends Exception {
    private static final long serialVersionUID = 1;

    public NoFreeSlot(String message) {
      super(message);
    }
  }
}
