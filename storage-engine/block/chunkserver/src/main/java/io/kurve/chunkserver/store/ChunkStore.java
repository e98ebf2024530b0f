package io.kurve.chunkserver.store;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the chunks of one disk in fixed-size slots, with a checksum for each block. It also stores
 * the checkpoints of the disk's copysets. {@link StoreLayout} says where everything is.
 *
 * <p>Writes are not synced, because the WAL can repeat them. A checkpoint makes them durable:
 *
 * <pre>
 *   write, erase, allocate --> data, table, headers in the disk's cache; may be newer on the disk
 *                              than the last checkpoint, torn, or lost: the WAL writes them again
 *   checkpoint             --> 1 is the store still ours?       else halt
 *                              2 sync: all data, table, headers  else halt
 *                              3 control image, or what changed  else halt
 *                              4 superblock names its sequence   else halt
 *                              5 slots freed and not in the image are free
 * </pre>
 *
 * <p>At startup, the newest durable checkpoint decides which slots are in use. All other slots are
 * free, whatever their headers and checksums say. The replay of the WAL repeats later allocations
 * and frees. No slot of the previous image is reused before step 5, so each of the two images stays
 * valid for as long as a startup may choose it.
 *
 * <p>The caller owns the disk, and closes it after closing this store.
 */
public final class ChunkStore implements SlotStore, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ChunkStore.class);
  private static final int CONTROL_WARNING_PERCENT = 50;
  private static final int MAX_LOGGED_HEADERS = 100;

  private final Disk disk;
  private final FaultHandler faults;
  private final Superblocks superblocks;
  private final StoreLayout layout;
  private final ControlAreas areas;
  private final SlotHeaders headers;
  private final ChecksumTable table;
  private final DeviceReader device;
  private final SlotAllocator allocator;
  private final DirtySlots dirty = new DirtySlots();
  private final MetadataCopyStore copies = new MetadataCopyStore(this);

  /** Changes only during startup. */
  private int damagedHeaders;

  /**
   * Guards {@link #areas}, {@link #newest} and {@link #held}. It is held during the I/O of a
   * checkpoint, but not during the sync of all data. Reads and writes never take it, and {@link
   * #allocate} takes it only on a full disk.
   */
  private final ReentrantLock checkpointLock = new ReentrantLock();

  /** The newest durable checkpoint. It is replaced, never modified, so readers need no lock. */
  private volatile ControlAreas.Stored newest;

  /** The numbers of the slots that the newest durable checkpoint names. */
  private final BitSet held = new BitSet();

  /**
   * Guards the superblocks; taken after checkpointLock. Heartbeats need only this lock, so they do
   * not wait for a large checkpoint.
   */
  private final ReentrantLock superblockLock = new ReentrantLock();

  /** Set before the fault handler is called, so that nothing is done after a failed sync. */
  private volatile boolean halted;

  private volatile boolean closed;

  /**
   * Set after an unclean stop. The previous process may have left writes that are only in the
   * disk's cache.
   */
  private volatile boolean cacheIsInherited;

  /**
   * Opens the store and takes ownership of it by raising its generation. The new generation is
   * durable when this method returns.
   *
   * @throws KurveException {@link ErrorCode#BAD_STORE} if the store is damaged, truncated or of a
   *     newer format; {@link ErrorCode#REFUSED} if it belongs to another cluster. The disk is then
   *     unchanged
   */
  public static ChunkStore open(Disk disk, ClusterId cluster, FaultHandler faults) {
    Superblocks superblocks = Superblocks.load(disk);
    StoreIdentity identity = superblocks.current().identity();
    if (!identity.cluster().equals(cluster)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          disk.name() + " belongs to cluster " + identity.cluster() + ", not to " + cluster,
          "check the path and the cluster's configuration");
    }
    ControlAreas areas = new ControlAreas(disk, superblocks.current().layout(), identity.store());
    ControlAreas.Stored chosen = areas.choose(superblocks.current().controlSequence());
    @Nullable Slot[] inUse = slotsByNumber(disk, superblocks.current().layout(), chosen.image());
    superblocks.followEnd();
    return new ChunkStore(disk, faults, superblocks, areas, chosen, inUse);
  }

  private ChunkStore(
      Disk disk,
      FaultHandler faults,
      Superblocks superblocks,
      ControlAreas areas,
      ControlAreas.Stored chosen,
      @Nullable Slot[] byNumber) {
    Superblock found = superblocks.current();
    this.disk = disk;
    this.faults = faults;
    this.superblocks = superblocks;
    this.layout = found.layout();
    this.areas = areas;
    headers = new SlotHeaders(disk, layout, found.identity().store());
    table = new ChecksumTable(disk, layout, found.identity().store());
    device = new DeviceReader(disk, layout, table);
    cacheIsInherited = !found.closedCleanly();
    newest = chosen;
    long generation = found.generation() + 1;
    List<Slot> inUse = slotsOf(chosen.image().controls().values());
    inUse.forEach(slot -> held.set(slot.number()));
    allocator = new SlotAllocator(layout.slotCount(), generation, inUse);
    try {
      areas.eraseAllBut(chosen, found.format());
      superblocks.write(found.next(found.memory(), generation, chosen.image().sequence(), false));
      headers.check(byNumber, this::repairHeader);
    } catch (IOException e) {
      throw halt("can't write to " + disk.name() + " at startup", e);
    }
    log.info(
        "{}: store {} opened in generation {}, checkpoint {}, {} copysets, {} of {} slots in use{}",
        disk.name(),
        found.identity().store(),
        generation,
        chosen.image().sequence(),
        controls().size(),
        inUse.size(),
        layout.slotCount(),
        found.closedCleanly() ? "" : ", after an unclean stop");
  }

  private static @Nullable Slot[] slotsByNumber(Disk disk, StoreLayout layout, ControlImage image) {
    @Nullable Slot[] slots = new Slot[layout.slotCount()];
    for (Slot slot : slotsOf(image.controls().values())) {
      if (slot.number() < 0 || slot.number() >= slots.length || slots[slot.number()] != null) {
        throw new KurveException(
            ErrorCode.BAD_STORE,
            disk.name() + ": checkpoint " + image.sequence() + " holds an invalid " + slot,
            KurveException.GO_ON_WITHOUT_IT);
      }
      slots[slot.number()] = slot;
    }
    return slots;
  }

  private static List<Slot> slotsOf(Collection<CopysetControl> controls) {
    List<Slot> slots = new ArrayList<>();
    controls.forEach(control -> slots.addAll(control.slots()));
    return slots;
  }

  private void repairHeader(Slot slot, String problem) throws IOException {
    damagedHeaders++;
    if (damagedHeaders <= MAX_LOGGED_HEADERS) {
      log.warn(
          "{}: the header of {} is damaged ({}); it is written again from the checkpoint",
          disk.name(),
          slot,
          problem);
    }
    headers.write(slot, true);
  }

  public StoreIdentity identity() {
    return superblocks.current().identity();
  }

  public StoreLayout layout() {
    return layout;
  }

  /** The generation that this process gave the store when it opened it. */
  public StoreGeneration generation() {
    return new StoreGeneration(superblocks.current().generation());
  }

  public Region walRegion() {
    return layout.wal();
  }

  /** How many slots in use had a damaged header at startup. Those headers were rewritten. */
  public int damagedHeaders() {
    return damagedHeaders;
  }

  public ClusterMemory memory() {
    return superblocks.current().memory();
  }

  /**
   * Durably records what the chunkserver has seen of the cluster. Each recorded number only rises.
   *
   * @throws KurveException {@link ErrorCode#REFUSED} when the store has another chunkserver id
   */
  public void remember(ClusterMemory seen) {
    superblockLock.lock();
    try {
      requireAlive();
      Superblock now = superblocks.current();
      long id = now.memory().chunkserverId();
      if (id != 0 && seen.chunkserverId() != 0 && id != seen.chunkserverId()) {
        throw new KurveException(
            ErrorCode.REFUSED,
            "store %s is chunkserver %d, not %d"
                .formatted(now.identity().store(), id, seen.chunkserverId()),
            "a chunkserver id is bound to its store permanently: check which disk this is");
      }
      ClusterMemory raised = now.memory().raisedBy(seen);
      if (!raised.equals(now.memory())) {
        writeSuperblock(now.next(raised, now.generation(), now.controlSequence(), false));
      }
    } finally {
      superblockLock.unlock();
    }
  }

  /**
   * Durably raises the store's format, so that software that does not know the format refuses the
   * store. A lower format changes nothing.
   */
  public void raiseFormat(int format) {
    superblockLock.lock();
    try {
      requireAlive();
      Superblock now = superblocks.current();
      if (format > now.format()) {
        writeSuperblock(now.inFormat(format));
        log.info("{}: the store now has format {}", disk.name(), format);
      }
    } finally {
      superblockLock.unlock();
    }
  }

  /**
   * Raises the superblock's sequence, which shows other machines that the store is in use. A
   * recovery may claim only stores whose superblocks have stopped changing (rule 59).
   */
  public void markInUse() {
    superblockLock.lock();
    try {
      if (format() >= ClusterFormat.WITH_METADATA_COPIES) {
        commit(superblocks.current().controlSequence(), false);
      }
    } finally {
      superblockLock.unlock();
    }
  }

  @Override
  public Map<CopysetKey, CopysetControl> controls() {
    return Collections.unmodifiableNavigableMap(newest.image().copysets());
  }

  public MetadataCopyStore copies() {
    return copies;
  }

  Optional<StoredCopy> metadataCopy() {
    return StoredCopy.in(newest.image());
  }

  /** The revision of the store's copy of the metadata; zero if it has none. */
  public long metadataCopyRevision() {
    return metadataCopy().map(copy -> copy.header().revision()).orElse(0L);
  }

  @Override
  public Slot allocate(ChunkAddress address, CopysetKey copyset) throws NoFreeSlot {
    requireAlive();
    SlotAllocator.Taken taken = take(copyset);
    Slot slot = new Slot(taken.number(), taken.generation(), address, copyset);
    try {
      table.reset(slot);
      headers.write(slot, true);
    } catch (IOException e) {
      throw halt("can't write the header and checksums of " + slot + " to " + disk.name(), e);
    }
    return slot;
  }

  private SlotAllocator.Taken take(CopysetKey owner) throws NoFreeSlot {
    try {
      return allocator.take(owner);
    } catch (NoFreeSlot full) {
      if (owner.equals(StoredCopy.OWNER)) {
        throw full;
      }
      return copies.yieldSlot(allocator, owner);
    }
  }

  @Override
  public void free(Slot slot) {
    checkpointLock.lock();
    try {
      requireAlive();
      allocator.free(slot);
      if (!held.get(slot.number())) {
        release(List.of(slot));
      }
    } finally {
      checkpointLock.unlock();
    }
  }

  @Override
  public int format() {
    return superblocks.current().format();
  }

  @Override
  public int slotCount() {
    return layout.slotCount();
  }

  @Override
  public long controlCapacityBytes() {
    return areas.capacityBytes();
  }

  @Override
  public int slotsUsed() {
    return allocator.used();
  }

  @Override
  public void write(Slot slot, int firstBlock, ByteBuffer blocks, int[] checksums) {
    int count = blocks.remaining() / Geometry.BLOCK_BYTES;
    if (count * Geometry.BLOCK_BYTES != blocks.remaining() || checksums.length < count) {
      throw new IllegalArgumentException(
          blocks.remaining() + " bytes and " + checksums.length + " checksums are not blocks");
    }
    requireBlocks(slot, firstBlock, count);
    try {
      disk.write(layout.blockOffset(slot.number(), firstBlock), blocks);
      table.write(slot, firstBlock, count, checksums);
    } catch (IOException e) {
      throw halt("can't write block " + firstBlock + " of " + slot + " to " + disk.name(), e);
    }
    if (dirty.written(slot.number(), count)) {
      writeDataBack(slot.number());
    }
    for (int scattered : dirty.excess()) {
      writeDataBack(scattered);
      // Scattered writes dirty as many pages of checksums as of data.
      startWriteBack(
          scattered, layout.checksumOffset(scattered, 0), StoreLayout.CHECKSUM_BYTES_A_SLOT);
    }
  }

  @Override
  public void prepareChange(Slot slot, int firstBlock, int count) {
    if (!halted && !closed) {
      table.readAhead(slot, firstBlock, count);
    }
  }

  /**
   * Starts the write-back of dirty blocks, on average {@code blocks} for each call. This makes
   * nothing durable.
   */
  public void writeSomeBack(int blocks) {
    requireAlive();
    dirty.turn(blocks).forEach(this::writeDataBack);
  }

  private void writeDataBack(int slot) {
    startWriteBack(slot, layout.blockOffset(slot, 0), Geometry.CHUNK_BYTES);
  }

  private void startWriteBack(int slot, long offset, long bytes) {
    try {
      disk.startWriteBack(offset, bytes);
    } catch (IOException e) {
      throw halt("can't write slot " + slot + " back to " + disk.name(), e);
    }
  }

  @Override
  public void lose(Slot slot, int block, int checksum) {
    requireBlocks(slot, block, 1);
    try {
      if (checksum == 0) {
        table.lose(slot, block);
      } else {
        // Overwrite what the slot's previous owner left here, which might match the checksum.
        disk.write(
            layout.blockOffset(slot.number(), block), ByteBuffer.allocate(Geometry.BLOCK_BYTES));
        table.write(slot, block, 1, new int[] {checksum});
      }
    } catch (IOException e) {
      throw halt("can't mark block " + block + " of " + slot + " on " + disk.name(), e);
    }
  }

  @Override
  public void erase(Slot slot, int firstBlock, int count) {
    requireBlocks(slot, firstBlock, count);
    try {
      table.erase(slot, firstBlock, count);
    } catch (IOException e) {
      throw halt("can't erase block " + firstBlock + " of " + slot + " on " + disk.name(), e);
    }
  }

  @Override
  public BitSet read(Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums) {
    requireBlocks(slot, firstBlock, count);
    byte[] kinds = table.read(slot, firstBlock, count, checksums);
    BlockReader reader = new BlockReader(disk, layout, slot, firstBlock, target);
    return reader.read(kinds, count, checksums);
  }

  @Override
  public boolean readIfCached(
      Slot slot, int firstBlock, int count, ByteBuffer target, int[] checksums) {
    requireBlocks(slot, firstBlock, count);
    byte[] kinds = table.readIfCached(slot, firstBlock, count, checksums);
    return kinds != null
        && new BlockReader(disk, layout, slot, firstBlock, target)
            .readIfCached(kinds, count, checksums);
  }

  @Override
  public BitSet checksums(Slot slot, int firstBlock, int count, int[] checksums) {
    requireBlocks(slot, firstBlock, count);
    byte[] kinds = table.read(slot, firstBlock, count, checksums);
    BitSet damaged = new BitSet();
    for (int n = 0; n < count; n++) {
      if (kinds[n] == ChecksumTable.DAMAGED) {
        damaged.set(n);
      }
    }
    return damaged;
  }

  @Override
  public DeviceCheck checkDevice(Slot slot, int firstBlock, int count) {
    requireAlive();
    return device.check(slot, firstBlock, count);
  }

  /**
   * A block with a damaged checksum entry counts as written, so that it is never taken for a hole.
   */
  @Override
  public BitSet written(Slot slot) {
    int count = Geometry.BLOCKS_PER_CHUNK;
    requireBlocks(slot, 0, count);
    byte[] kinds = table.read(slot, 0, count, new int[count]);
    BitSet written = new BitSet(count);
    for (int n = 0; n < count; n++) {
      if (kinds[n] != ChecksumTable.NEVER_WRITTEN) {
        written.set(n);
      }
    }
    return written;
  }

  private void requireBlocks(Slot slot, int firstBlock, int count) {
    requireAlive();
    if (firstBlock < 0 || count < 0 || firstBlock + count > Geometry.BLOCKS_PER_CHUNK) {
      throw new IllegalArgumentException(
          "a chunk has no blocks " + firstBlock + " to " + (firstBlock + count - 1));
    }
    allocator.requireLive(slot);
  }

  @Override
  public void distrustCache() {
    requireAlive();
    if (cacheIsInherited) {
      try {
        disk.dropCache();
      } catch (IOException e) {
        throw halt("can't flush the cache of " + disk.name(), e);
      }
      table.forgetRecent();
      cacheIsInherited = false;
    }
  }

  /**
   * {@inheritDoc}
   *
   * @throws KurveException {@link ErrorCode#NO_SPACE} when the control states do not fit; nothing
   *     has been changed then
   */
  @Override
  public void checkpoint(List<CopysetControl> changed, Set<CopysetKey> removed) {
    // The log can enable dense extents before a heartbeat raises the format. Older software would
    // take their layers for damage, so raise the format first.
    if (changed.stream().anyMatch(control -> !control.layers().isEmpty())) {
      raiseFormat(ClusterFormat.WITH_DENSE_EXTENTS);
    }
    syncData();
    checkpointLock.lock();
    try {
      requireAlive();
      requireOwner();
      ControlImage image = nextImage(changed, removed);
      ControlAreas.Stored stored;
      try {
        stored = areas.writeNext(newest, image, superblocks.current().format());
      } catch (IOException e) {
        throw halt("checkpoint " + image.sequence() + " of " + disk.name() + " failed", e);
      }
      commit(image.sequence(), false);
      hold(changed, removed);
      newest = stored;
      if (!removed.isEmpty()) {
        rewriteHeaders(changed);
      }
      release(unheld(allocator.pending()));
    } finally {
      checkpointLock.unlock();
    }
  }

  /**
   * Rewrites the headers of the owners' slots, which may still name a removed copyset. Otherwise
   * the next startup would report those headers as damaged.
   */
  private void rewriteHeaders(List<CopysetControl> owners) {
    try {
      for (CopysetControl owner : owners) {
        for (Slot slot : owner.slots()) {
          headers.write(slot, true);
        }
      }
    } catch (IOException e) {
      throw halt("can't write the header of a slot to " + disk.name(), e);
    }
  }

  /** Runs without {@link #checkpointLock}, because the sync may take seconds. */
  private void syncData() {
    requireAlive();
    requireOwner();
    dirty.synced();
    try {
      disk.sync();
    } catch (IOException e) {
      throw halt("the sync before a checkpoint of " + disk.name() + " failed", e);
    }
  }

  private ControlImage nextImage(List<CopysetControl> changed, Set<CopysetKey> removed) {
    NavigableMap<CopysetKey, CopysetControl> next = new TreeMap<>(newest.image().controls());
    removed.forEach(next::remove);
    for (CopysetControl control : changed) {
      for (Slot slot : control.slots()) {
        if (!allocator.isLive(slot) || !slot.copyset().equals(control.copyset())) {
          throw new IllegalArgumentException(control.copyset() + " does not own " + slot);
        }
      }
      next.put(control.copyset(), control);
    }
    Superblock now = superblocks.current();
    ControlImage image = new ControlImage(now.controlSequence() + 1, now.generation(), next);
    long needed = image.payloadBytes();
    long capacity = areas.capacityBytes();
    if (needed > capacity) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the control states of %d copysets need %s and a control area of %s has %s"
              .formatted(next.size(), new ByteSize(needed), disk.name(), new ByteSize(capacity)),
          "delete volumes to make the control states smaller");
    }
    if (needed > capacity / 100 * CONTROL_WARNING_PERCENT) {
      log.warn(
          "{}: the control states use {} of {}; deleting volumes makes them smaller",
          disk.name(),
          new ByteSize(needed),
          new ByteSize(capacity));
    }
    return image;
  }

  /** Updates {@link #held} from the newest checkpoint to the checkpoint that has these changes. */
  private void hold(List<CopysetControl> changed, Set<CopysetKey> removed) {
    Stream.concat(removed.stream(), changed.stream().map(CopysetControl::copyset))
        .flatMap(copyset -> Stream.ofNullable(newest.image().controls().get(copyset)))
        .forEach(replaced -> replaced.slots().forEach(slot -> held.clear(slot.number())));
    changed.forEach(control -> control.slots().forEach(slot -> held.set(slot.number())));
  }

  private List<Slot> unheld(List<Slot> pending) {
    return pending.stream().filter(slot -> !held.get(slot.number())).toList();
  }

  private void release(List<Slot> freed) {
    try {
      // Mark the header free before the slot can be allocated, or this write could overwrite the
      // next owner's header.
      for (Slot slot : freed) {
        headers.write(slot, false);
      }
    } catch (IOException e) {
      throw halt("can't write the header of a free slot to " + disk.name(), e);
    }
    allocator.release(freed);
  }

  /** Syncs the disk and marks the store as closed cleanly. After a fault, it writes nothing. */
  @Override
  public void close() {
    checkpointLock.lock();
    try {
      if (closed || halted) {
        return;
      }
      requireOwner();
      try {
        disk.sync();
      } catch (IOException e) {
        throw halt("the last sync of " + disk.name() + " failed", e);
      }
      commit(newest.image().sequence(), true);
    } finally {
      checkpointLock.unlock();
    }
  }

  private void commit(long controlSequence, boolean closing) {
    superblockLock.lock();
    try {
      requireAlive();
      Superblock now = superblocks.current();
      writeSuperblock(now.next(now.memory(), now.generation(), controlSequence, closing));
      closed = closing;
    } finally {
      superblockLock.unlock();
    }
  }

  private void writeSuperblock(Superblock next) {
    requireOwner();
    try {
      superblocks.write(next);
    } catch (IOException e) {
      throw halt("can't write the superblock of " + disk.name(), e);
    }
  }

  private void requireOwner() {
    Optional<String> usurper;
    superblockLock.lock();
    try {
      usurper = superblocks.usurper();
    } finally {
      superblockLock.unlock();
    }
    if (usurper.isPresent()) {
      String what = disk.name() + " was taken over by another process: " + usurper.get();
      throw halt(what, new IllegalStateException(what));
    }
  }

  private void requireAlive() {
    if (halted || closed) {
      throw new IllegalStateException(
          "the store on " + disk.name() + (halted ? " had a fault" : " is closed"));
    }
  }

  private Error halt(String what, Throwable cause) {
    halted = true;
    return faults.halt(what, cause);
  }
}
