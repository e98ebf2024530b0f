package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.ReplicaPeer.BlockDigests;
import io.kurve.chunkserver.copyset.ReplicaPeer.BlockTable;
import io.kurve.chunkserver.copyset.ReplicaPeer.Blocks;
import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * A replica's blocks as readers, repairs and other replicas see them. Safe for several threads;
 * every method fails while the replica is being installed, and once it is removed.
 */
public final class ChunkBlocks {
  private final CopysetStateMachine replica;
  private final SlotStore store;
  private final ChunkGuards guards;

  ChunkBlocks(CopysetStateMachine replica, SlotStore store, ChunkGuards guards) {
    this.replica = replica;
    this.store = store;
    this.guards = guards;
  }

  /**
   * Reads and verifies; a chunk that does not exist reads as zeros.
   *
   * @return the damaged blocks, by position in this read
   */
  public BitSet read(
      ChunkAddress address, int firstBlock, int count, ByteBuffer target, int[] checksums)
      throws IOException {
    return guarded(
        guards.reading(address.chunk()),
        address.chunk(),
        slot -> {
          if (slot == null) {
            zeros(target, checksums);
            return new BitSet();
          }
          return store.read(slot, firstBlock, count, target, checksums);
        });
  }

  /**
   * As {@link SlotStore#readIfCached}. It waits for no change of the chunk either: that may wait
   * for the disk.
   */
  public boolean readIfCached(
      ChunkAddress address, int firstBlock, int count, ByteBuffer target, int[] checksums)
      throws IOException {
    Lock guard = guards.reading(address.chunk());
    if (!guard.tryLock()) {
      return false;
    }
    try {
      Slot slot = shown(address.chunk());
      if (slot == null) {
        zeros(target, checksums);
        return true;
      }
      return store.readIfCached(slot, firstBlock, count, target, checksums);
    } finally {
      guard.unlock();
    }
  }

  private static void zeros(ByteBuffer target, int[] checksums) {
    while (target.hasRemaining()) {
      target.putLong(0);
    }
    Arrays.fill(checksums, BlockChecksum.ZERO_BLOCK);
  }

  /** The checksum that the own table holds for a block; empty when that entry is damaged. */
  public OptionalInt checksum(ChunkAddress address, int block) throws IOException {
    return guarded(
        guards.reading(address.chunk()),
        address.chunk(),
        slot -> {
          int[] checksum = {BlockChecksum.ZERO_BLOCK};
          boolean good = slot == null || store.checksums(slot, block, 1, checksum).isEmpty();
          return good ? OptionalInt.of(checksum[0]) : OptionalInt.empty();
        });
  }

  /**
   * Puts a peer's copy in the place of a damaged block whose checksum the own table still holds.
   *
   * @return false when the block has changed since and the copy is not it
   */
  public boolean repair(ChunkAddress address, int block, ByteBuffer copy) throws IOException {
    int actual = BlockChecksum.of(copy);
    return guarded(
        guards.changing(address.chunk()),
        address.chunk(),
        slot -> {
          int[] checksum = new int[1];
          if (slot == null
              || !store.checksums(slot, block, 1, checksum).isEmpty()
              || checksum[0] != actual) {
            return false;
          }
          // It may have been erased since: zeros that are written would differ from the peers'
          // none.
          if (actual != BlockChecksum.ZERO_BLOCK || store.written(slot).get(block)) {
            store.write(slot, block, copy.duplicate(), new int[] {actual});
          }
          return true;
        });
  }

  /**
   * Puts what two peers agree on, at one applied index, in the place of a block whose own table
   * entry is damaged.
   *
   * @param written false: the block was never written
   * @return false when this replica is not at that index
   */
  public boolean replace(
      ChunkAddress address, int block, ByteBuffer copy, boolean written, long agreedIndex)
      throws IOException {
    Lock noEntryMeanwhile = replica.applyLock();
    noEntryMeanwhile.lock();
    try {
      if (replica.applied().index() != agreedIndex) {
        return false;
      }
      return guarded(
          guards.changing(address.chunk()),
          address.chunk(),
          slot -> {
            if (slot == null) {
              return false;
            }
            if (written) {
              store.write(slot, block, copy.duplicate(), new int[] {BlockChecksum.of(copy)});
            } else {
              store.erase(slot, block, 1);
            }
            return true;
          });
    } finally {
      noEntryMeanwhile.unlock();
    }
  }

  /** For another replica's install: the newest durable checkpoint. */
  public Manifest manifest() throws IOException {
    CopysetControl control = replica.persistedControl();
    if (control.installing() || replica.isInstalling()) {
      throw new IOException(
          replica.copyset() + " is being installed here and can't serve as a source");
    }
    return new Manifest(
        control.at(),
        control.membership(),
        control.state(),
        ChunkList.addresses(control.slots()),
        control.layers());
  }

  /**
   * Empty when there is no such chunk.
   *
   * @param lost blocks of which no good copy is to be had
   * @throws DamagedBlockException at another one whose entry is damaged
   */
  public Optional<BlockTable> table(ChunkId chunk, BitSet lost) throws IOException {
    return guarded(
        guards.reading(chunk),
        chunk,
        slot -> {
          if (slot == null) {
            return Optional.empty();
          }
          int[] checksums = new int[Geometry.BLOCKS_PER_CHUNK];
          BitSet damaged = store.checksums(slot, 0, Geometry.BLOCKS_PER_CHUNK, checksums);
          damaged.andNot(lost);
          if (!damaged.isEmpty()) {
            throw new DamagedBlockException(
                "the block table of " + chunk + " is damaged here",
                slot.address(),
                damaged.nextSetBit(0));
          }
          return Optional.of(new BlockTable(slot.address(), store.written(slot), checksums));
        });
  }

  /**
   * Verified; empty when there is no such chunk.
   *
   * @param numbers of the blocks, rising
   * @param lost blocks of which no good copy is to be had
   * @throws DamagedBlockException at another one that is damaged
   */
  public Optional<Blocks> blocks(ChunkId chunk, int[] numbers, BitSet lost) throws IOException {
    return guarded(
        guards.reading(chunk),
        chunk,
        slot -> {
          if (slot == null) {
            return Optional.empty();
          }
          BlockBytes read = BlockBytes.read(store, slot, numbers);
          BitSet all = store.written(slot);
          BitSet written = new BitSet();
          for (int i = 0; i < numbers.length; i++) {
            boolean good = !read.unreadable().get(i);
            if (!good && !lost.get(numbers[i])) {
              throw new DamagedBlockException(
                  "block " + numbers[i] + " of " + chunk + " is damaged here",
                  slot.address(),
                  numbers[i]);
            }
            if (good) {

              written.set(i, all.get(numbers[i]));
            } else {
              read.data().put(i * Geometry.BLOCK_BYTES, new byte[Geometry.BLOCK_BYTES]);
            }
          }
          return Optional.of(new Blocks(read.data(), read.checksums(), written, read.unreadable()));
        });
  }

  /** Up to which entry this replica has applied; what is read afterwards is that new at least. */
  public long appliedIndex() {
    return replica.applied().index();
  }

  /**
   * Reads for a peer that repairs a block of its own; empty when there is no such chunk.
   *
   * @param damaged the blocks that are damaged here too, by position
   */
  public record RepairRead(ByteBuffer data, int[] checksums, BitSet damaged, long appliedIndex) {}

  public Optional<RepairRead> readForRepair(ChunkId chunk, int firstBlock, int count)
      throws IOException {
    return guarded(
        guards.reading(chunk),
        chunk,
        slot -> {
          if (slot == null) {
            return Optional.empty();
          }
          long applied = appliedIndex();
          ByteBuffer data = ByteBuffer.allocate(count * Geometry.BLOCK_BYTES);
          int[] checksums = new int[count];
          BitSet damaged = store.read(slot, firstBlock, count, data, checksums);
          return Optional.of(new RepairRead(data.clear(), checksums, damaged, applied));
        });
  }

  /**
   * The digest of the chunk's bytes on the disk; empty if the chunk does not exist or a block can't
   * be read. The guard is held for one run of blocks at a time, so that entries are applied
   * meanwhile. Each block is therefore as it was at some moment during the call.
   */
  public Optional<Digest128> contentDigest(ChunkId chunk) throws IOException {
    return BlockBytes.ofChunk((first, count, target) ->
        guarded(
            guards.reading(chunk),
            chunk,
            slot ->
                slot != null && store.read(slot, first, count, target, new int[count]).isEmpty()));
  }

  /**
   * The digests of single blocks on the disk; empty if the chunk does not exist.
   *
   * @param numbers the numbers of the blocks, in ascending order
   */
  public Optional<BlockDigests> blockDigests(ChunkId chunk, int[] numbers) throws IOException {
    Optional<BlockBytes> read =
        guarded(
            guards.reading(chunk),
            chunk,
            slot ->
                slot == null
                    ? Optional.empty()
                    : Optional.of(BlockBytes.read(store, slot, numbers)));
    return read.map(bytes -> new BlockDigests(bytes.digests(), bytes.unreadable()));
  }

  <T> T guarded(Lock guard, ChunkId chunk, OnSlot<T> body) throws IOException {
    guard.lock();
    try {
      return body.on(shown(chunk));
    } finally {
      guard.unlock();
    }
  }

  /** Under the chunk's guard. */
  private @Nullable Slot shown(ChunkId chunk) throws IOException {
    requireServing();
    return replica.slot(chunk);
  }

  void requireServing() throws IOException {
    if (replica.isInstalling()) {
      throw new IOException(replica.copyset() + " is being installed here and can't serve blocks");
    }
    replica.requireNotRetired();
  }

  @FunctionalInterface
  interface OnSlot<T> {
    T on(@Nullable Slot slot) throws IOException;
  }
}
