package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.ReplicaPeer.BlockDigests;
import io.kurve.chunkserver.copyset.ReplicaPeer.BlockTable;
import io.kurve.chunkserver.copyset.ReplicaPeer.Blocks;
import io.kurve.chunkserver.copyset.ReplicaPeer.Manifest;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.ReplicaMessages;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/**
 * Makes this replica's blocks those of another one, fetching only what differs.
 *
 * <pre>
 *   durable mark "installing"          (by the state machine, before the first block)
 *   manifest of the source             control state exactly at S, list of chunks
 *   slots of chunks that it does not have any more are freed, durable with the mark; then
 *   slots for the chunks that lack one, durable with it too: a restart finds what came so far
 *   per chunk  entries of the tables differ ──> those blocks are fetched or erased
 *              equal                        ──> read from disk here and at the source: blocks
 *                                               whose 128-bit digests differ are fetched, too
 *   durable control state at S, mark off                    (by the state machine)
 * </pre>
 *
 * <p>The source goes on applying meanwhile, so blocks may be newer than S, or a chunk gone: the
 * entries after S, which are applied next, write the same again.
 *
 * <p>A block of which the source finds no good copy is damaged here, too: it must not keep the
 * others from being copied. It keeps its checksum, by which a copy that turns up is known.
 *
 * <p>Reading all kept blocks can take longer than the source can keep its log under a load of
 * writes, and then the next install follows at once. It must not take as long again, or the replica
 * would never get whole: what was read and compared once is not read again before an entry is
 * applied, as long as the tables agree on it.
 */
final class Installer {
  private static final int RUN_BLOCKS = ReplicaMessages.MAX_BLOCKS;

  /** Others' requests wait behind them, on the network thread and in the disk (ADR 043). */
  private static final int FETCHED_BLOCKS = 64;

  private final CopysetKey copyset;
  private final SlotStore store;
  private final ChunkGuards guards;
  private final ReplicaPeer peers;
  private final CatchUp catchUp;
  private volatile boolean stopped;

  /**
   * Blocks found good, or put there. One thread at a time uses it: applying excludes installing.
   */
  private final Map<Slot, BitSet> sound = new HashMap<>();

  Installer(
      CopysetKey copyset, SlotStore store, ChunkGuards guards, ReplicaPeer peers, CatchUp catchUp) {
    this.copyset = copyset;
    this.store = store;
    this.guards = guards;
    this.peers = peers;
    this.catchUp = catchUp;
  }

  @FunctionalInterface
  interface Mark {
    void persist(List<Slot> slots) throws IOException;
  }

  /**
   * Takes a slot for each chunk of the source's checkpoint.
   *
   * @param own the chunks that are here
   * @return what is true once {@link #fetch} is done and it is durable
   * @throws IOException with NoFreeSlot as its cause when they are too few; then none is kept
   */
  CopysetControl prepare(ReplicaId source, LogPosition wanted, List<Slot> own, Mark mark)
      throws IOException, InterruptedException {
    Manifest manifest = peers.manifest(source, copyset);
    if (manifest.at().index() < wanted.index()) {
      throw new IOException(
          copyset
              + ": "
              + source
              + " only has a checkpoint at "
              + manifest.at().index()
              + "; the install needs "
              + wanted.index());
    }
    Map<ChunkAddress, Slot> target = slotsFor(manifest.chunks(), own, mark);
    store.distrustCache();
    CopysetControl control =
        new CopysetControl(
            copyset,
            manifest.at(),
            manifest.membership(),
            false,
            List.copyOf(target.values()),
            manifest.state());
    requireWhole(source, control);
    return control;
  }

  /**
   * @param kind what the blocks fetched count as
   */
  void fetch(ReplicaId source, CatchUp.Kind kind, CopysetControl target)
      throws IOException, InterruptedException {
    for (Slot slot : target.slots()) {
      new OneChunk(source, kind, slot).bringUp();
    }
  }

  /** The replica has caught up: the next install is for another absence. */
  void caughtUp() {
    sound.clear();
  }

  /** Soon no more blocks are written. */
  void stop() {
    stopped = true;
  }

  private void requireRunning() throws IOException {
    if (stopped) {
      throw new IOException(copyset + " was removed from this disk; the install is cancelled");
    }
  }

  /** A defect of the source's is no reason for this replica's process to end. */
  private static void requireWhole(ReplicaId source, CopysetControl control) throws IOException {
    try {
      ControlImages.checkedControl(control);
    } catch (KurveException e) {
      throw new IOException("the checkpoint of " + source + " is malformed", e);
    }
  }

  private static Slot slotOf(Map<ChunkAddress, Slot> slots, ChunkAddress address) {
    Slot slot = slots.get(address);
    if (slot == null) {
      throw new IllegalStateException(address + " has no slot");
    }
    return slot;
  }

  private Map<ChunkAddress, Slot> slotsFor(List<ChunkAddress> chunks, List<Slot> own, Mark mark)
      throws IOException {
    Set<ChunkAddress> wanted = Set.copyOf(chunks);
    List<Slot> kept = own.stream().filter(slot -> wanted.contains(slot.address())).toList();
    if (kept.size() < own.size()) {
      // First, for the disk may have no room for what was and what is to come.
      mark.persist(kept);
      guards.awaitAll();
      own.stream().filter(slot -> !wanted.contains(slot.address())).forEach(store::free);
    }
    Map<ChunkAddress, Slot> have = new LinkedHashMap<>();
    kept.forEach(slot -> have.put(slot.address(), slot));
    List<Slot> fresh = allocate(chunks.stream().filter(chunk -> !have.containsKey(chunk)).toList());
    fresh.forEach(slot -> have.put(slot.address(), slot));
    Map<ChunkAddress, Slot> target = new LinkedHashMap<>();
    chunks.forEach(chunk -> target.put(chunk, slotOf(have, chunk)));
    if (!fresh.isEmpty()) {
      persist(mark, List.copyOf(target.values()), fresh);
    }
    return target;
  }

  /** Slots that no control state names are not used: another try takes its own. */
  private void persist(Mark mark, List<Slot> all, List<Slot> fresh) throws IOException {
    try {
      mark.persist(all);
    } catch (IOException | KurveException e) {
      // Not after a fault of the disk, which ends the process: nothing may be written then.
      fresh.forEach(store::free);
      throw e;
    }
  }

  private List<Slot> allocate(List<ChunkAddress> chunks) throws IOException {
    List<Slot> fresh = new ArrayList<>();
    for (ChunkAddress chunk : chunks) {
      try {
        requireFree(chunks.size() - fresh.size());
        fresh.add(store.allocate(chunk, copyset));
      } catch (NoFreeSlot e) {
        fresh.forEach(store::free);
        throw new IOException(
            copyset + ": no free slot to install the replica: " + e.getMessage(), e);
      }
    }
    return fresh;
  }

  /**
   * Slots that are taken in vain, however briefly, are missing for other copysets' committed
   * writes. Asked before each one, for others take some meanwhile.
   */
  private void requireFree(int needed) throws NoFreeSlot {
    int free = store.slotCount() - store.slotsUsed();
    if (free < needed) {
      throw new NoFreeSlot(needed + " slots are needed and " + free + " are free");
    }
  }

  /** Brings one chunk to the source's state. */
  private final class OneChunk {
    private final ReplicaId source;
    private final CatchUp.Kind kind;
    private final Slot slot;
    private final BitSet sound;

    OneChunk(ReplicaId source, CatchUp.Kind kind, Slot slot) {
      this.source = source;
      this.kind = kind;
      this.slot = slot;
      this.sound = Installer.this.sound.computeIfAbsent(slot, absent -> new BitSet());
    }

    void bringUp() throws IOException, InterruptedException {
      requireRunning();
      Optional<BlockTable> theirs = peers.table(source, copyset, slot.address().chunk());
      if (theirs.isEmpty()) {
        return;
      }
      if (!theirs.get().address().equals(slot.address())) {
        throw new IOException(
            source + " has " + theirs.get().address() + " where its list says " + slot.address());
      }
      BitSet differing = differingEntries(theirs.get());
      BitSet kept = store.written(slot);
      kept.andNot(differing);
      kept.andNot(sound);
      // Of few blocks the digests one by one are less than the table was.
      boolean allTheSame =
          differing.isEmpty() && kept.cardinality() > RUN_BLOCKS && hasTheSourcesContent();
      if (allTheSame) {
        sound.or(kept);
      } else {
        differing.or(differingBytes(kept));
        fetch(differing);
      }
    }

    private BitSet differingEntries(BlockTable theirs) {
      int[] checksums = new int[Geometry.BLOCKS_PER_CHUNK];
      BitSet differing = store.checksums(slot, 0, Geometry.BLOCKS_PER_CHUNK, checksums);
      BitSet kept = store.written(slot);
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
          boolean good = same && !own.unreadable().get(i);
          differing.set(numbers[i], !good);
          sound.set(numbers[i], good);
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

        catchUp.received(kind, fetched.get().written().cardinality() * (long) Geometry.BLOCK_BYTES);
      }
    }

    private void put(int[] numbers, Blocks fetched) throws IOException {
      ByteBuffer data = fetched.data();
      if (data.remaining() != numbers.length * Geometry.BLOCK_BYTES
          || fetched.checksums().length != numbers.length) {
        throw new IOException(
            source + " sent blocks other than those requested for " + slot.address());
      }
      requireRunning();
      Lock guard = guards.changing(slot.address().chunk());
      guard.lock();
      try {
        int first = 0;
        while (first < numbers.length) {
          int end = first + 1;
          if (fetched.lost().get(first)) {
            store.lose(slot, numbers[first], fetched.checksums()[first]);
            sound.clear(numbers[first]);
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
        store.startWriteBack(slot, numbers[0], numbers[numbers.length - 1] - numbers[0] + 1);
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
      sound.set(firstBlock, firstBlock + checksums.length);
    }
  }
}
