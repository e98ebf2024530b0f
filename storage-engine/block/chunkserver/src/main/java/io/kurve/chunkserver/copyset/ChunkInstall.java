package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.ReplicaPeer.BlockDigests;
import io.kurve.chunkserver.copyset.ReplicaPeer.BlockTable;
import io.kurve.chunkserver.copyset.ReplicaPeer.Blocks;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.checksum.Digest128;
import io.kurve.core.data.ReplicaMessages;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/**
 * Brings one slot to the state of the source's chunk.
 *
 * <pre>
 *   entries of the tables differ ──> those blocks are fetched or erased
 *   equal                        ──> read from disk here and at the source: blocks whose 128-bit
 *                                    digests differ are fetched, too
 * </pre>
 *
 * <p>A block of which the source finds no good copy is damaged here, too: it must not keep the
 * others from being copied. It keeps its checksum, by which a copy that turns up is known.
 */
final class ChunkInstall {
  private static final int RUN_BLOCKS = ReplicaMessages.MAX_BLOCKS;

  /** Others' requests wait behind them, on the network thread and in the disk (ADR 043). */
  private static final int FETCHED_BLOCKS = 64;

  private final SlotStore store;
  private final ChunkGuards guards;
  private final ReplicaPeer peers;
  private final ReplicaId source;
  private final CopysetKey copyset;
  private final Slot slot;
  private final Observer observer;
  private boolean lostBlocks;

  /** The install that this chunk is part of. */
  interface Observer {
    /** Throws if no block may be written any more. */
    void requireRunning() throws IOException;

    void received(long bytes);
  }

  enum Outcome {
    /** No block was read or fetched. */
    NO_WORK,
    COPIED,
    /** Some blocks are damaged, because the source has no good copy. */
    BLOCKS_LOST
  }

  ChunkInstall(
      SlotStore store,
      ChunkGuards guards,
      ReplicaPeer peers,
      ReplicaId source,
      Slot slot,
      Observer observer) {
    this.store = store;
    this.guards = guards;
    this.peers = peers;
    this.source = source;
    this.copyset = slot.copyset();
    this.slot = slot;
    this.observer = observer;
  }

  /** What is known about the slot's blocks. */
  enum Known {
    NOTHING,
    /** A block with the source's checksum counts as equal without being read. */
    COMPARED_BEFORE,
    /** The slot was just allocated, so not even its table is read. */
    EMPTY
  }

  Outcome run(Known known) throws IOException, InterruptedException {
    observer.requireRunning();
    Optional<BlockTable> theirs = peers.table(source, copyset, slot.address().chunk());
    if (theirs.isEmpty()) {
      return Outcome.NO_WORK;
    }
    if (!theirs.get().address().equals(slot.address())) {
      throw new IOException(
          source + " has " + theirs.get().address() + " where its list says " + slot.address());
    }
    BitSet written = known == Known.EMPTY ? new BitSet() : store.written(slot);
    BitSet differing =
        known == Known.EMPTY
            ? (BitSet) theirs.get().written().clone()
            : differingEntries(written, theirs.get());
    BitSet kept = known == Known.NOTHING ? written : new BitSet();
    kept.andNot(differing);
    if (differing.isEmpty() && kept.isEmpty()) {
      return Outcome.NO_WORK;
    }
    // With few blocks, skip the chunk's digest: the blocks' own digests are smaller than the table.
    boolean allTheSame =
        differing.isEmpty() && kept.cardinality() > RUN_BLOCKS && hasTheSourcesContent();
    if (!allTheSame) {
      differing.or(differingBytes(kept));
      fetch(differing);
    }
    return lostBlocks ? Outcome.BLOCKS_LOST : Outcome.COPIED;
  }

  private BitSet differingEntries(BitSet kept, BlockTable theirs) {
    int[] checksums = new int[Geometry.BLOCKS_PER_CHUNK];
    BitSet differing = store.checksums(slot, 0, Geometry.BLOCKS_PER_CHUNK, checksums);
    for (int block = 0; block < Geometry.BLOCKS_PER_CHUNK; block++) {
      if (kept.get(block) != theirs.written().get(block)
          || (kept.get(block) && checksums[block] != theirs.checksums()[block])
          // It may have been lost there: then it is asked for, and said to be.
          || (theirs.written().get(block) && theirs.checksums()[block] == 0)) {
        differing.set(block);
      }
    }
    return differing;
  }

  private boolean hasTheSourcesContent() throws IOException, InterruptedException {
    Optional<Digest128> theirs = peers.contentDigest(source, copyset, slot.address().chunk());
    return theirs.isPresent()
        && theirs.equals(
            BlockBytes.ofChunk((first, count, target) ->
                store.read(slot, first, count, target, new int[count]).isEmpty()));
  }

  /** Those that can't be read here, and those with other bytes under the same checksum. */
  private BitSet differingBytes(BitSet kept) throws IOException, InterruptedException {
    BitSet differing = new BitSet();
    for (int[] numbers : batches(kept, RUN_BLOCKS)) {
      Optional<BlockDigests> theirs =
          peers.blockDigests(source, copyset, slot.address().chunk(), numbers);
      if (theirs.isEmpty()) {
        return differing;
      }
      if (theirs.get().digests().size() != numbers.length) {
        throw new IOException(
            source + " sent digests other than those requested for " + slot.address());
      }
      BlockBytes own = BlockBytes.read(store, slot, numbers);
      List<Digest128> digests = own.digests();
      for (int i = 0; i < numbers.length; i++) {
        // What the source can't read must match its table, as a copy that repairs it must.
        boolean same =
            theirs.get().unreadable().get(i)
                || digests.get(i).equals(theirs.get().digests().get(i));
        differing.set(numbers[i], !same || own.unreadable().get(i));
      }
    }
    return differing;
  }

  private static List<int[]> batches(BitSet blocks, int most) {
    int[] all = blocks.stream().toArray();
    List<int[]> batches = new ArrayList<>();
    for (int from = 0; from < all.length; from += most) {
      batches.add(Arrays.copyOfRange(all, from, Math.min(from + most, all.length)));
    }
    return batches;
  }

  private void fetch(BitSet wanted) throws IOException, InterruptedException {
    for (int[] numbers : batches(wanted, FETCHED_BLOCKS)) {
      Optional<Blocks> fetched = peers.blocks(source, copyset, slot.address().chunk(), numbers);
      if (fetched.isEmpty()) {
        return;
      }
      put(numbers, fetched.get());
      observer.received(fetched.get().written().cardinality() * (long) Geometry.BLOCK_BYTES);
    }
  }

  private void put(int[] numbers, Blocks fetched) throws IOException {
    ByteBuffer data = fetched.data();
    if (data.remaining() != numbers.length * Geometry.BLOCK_BYTES
        || fetched.checksums().length != numbers.length) {
      throw new IOException(
          source + " sent blocks other than those requested for " + slot.address());
    }
    observer.requireRunning();
    Lock guard = guards.changing(slot.address().chunk());
    guard.lock();
    try {
      int first = 0;
      while (first < numbers.length) {
        int end = first + 1;
        if (fetched.lost().get(first)) {
          store.lose(slot, numbers[first], fetched.checksums()[first]);
          lostBlocks = true;
        } else if (!fetched.written().get(first)) {
          store.erase(slot, numbers[first], 1);
        } else {
          while (end < numbers.length
              && numbers[end] == numbers[end - 1] + 1
              && fetched.written().get(end)
              && !fetched.lost().get(end)) {
            end++;
          }
          write(
              numbers[first],
              data.slice(
                  data.position() + first * Geometry.BLOCK_BYTES,
                  (end - first) * Geometry.BLOCK_BYTES),
              Arrays.copyOfRange(fetched.checksums(), first, end));
        }
        first = end;
      }
    } finally {
      guard.unlock();
    }
  }

  private void write(int firstBlock, ByteBuffer blocks, int[] checksums) throws IOException {
    int damaged = Arrays.mismatch(BlockChecksum.ofBlocks(blocks), checksums);
    if (damaged >= 0) {
      throw new IOException(
          "block "
              + (firstBlock + damaged)
              + " of "
              + slot.address()
              + " arrived damaged from "
              + source);
    }
    store.write(slot, firstBlock, blocks, checksums);
  }
}
