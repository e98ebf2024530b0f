package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.NoFreeSlot;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.checksum.BlockChecksum;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one copy of the cluster's metadata in a store. A new copy fills fresh slots, and one
 * checkpoint exchanges them for the old slots (rule 56).
 *
 * <p>The slots are only borrowed from the disk's reserve: a copyset that finds no other slot gets
 * them.
 */
public final class MetadataCopyStore {
  private static final Logger log = LoggerFactory.getLogger(MetadataCopyStore.class);

  private final ChunkStore store;

  /** Guards the fields below it and the copy's slots. Taken before the store's locks. */
  private final ReentrantLock lock = new ReentrantLock();

  /** The slots of the copy that is being received. No checkpoint names them yet. */
  private final List<Slot> fresh = new ArrayList<>();

  private final CRC32 checksum = new CRC32();
  private @Nullable CopyHeader receiving;
  private int nextPiece;

  MetadataCopyStore(ChunkStore store) {
    this.store = store;
  }

  /** A first piece abandons an incomplete copy, and so does every failure. */
  public void write(CopyPiece piece) {
    lock.lock();
    try {
      if (piece.index() == 0) {
        begin(piece.header());
      }
      append(piece);
      if (piece.isLast()) {
        commit(piece.header());
      }
    } catch (KurveException refusal) {
      abandon();
      throw refusal;
    } finally {
      lock.unlock();
    }
  }

  private void begin(CopyHeader header) {
    abandon();
    if (store.format() < ClusterFormat.WITH_METADATA_COPIES) {
      throw failure(
          ErrorCode.UNAVAILABLE, "needs a newer format", "try again after the next heartbeat");
    }
    if (header.revision() < store.metadataCopyRevision()) {
      throw failure(
          ErrorCode.REFUSED, "is newer than revision " + header.revision(), "send a newer copy");
    }
    if (header.bytes() > DiskCopies.maxBytes(store.slotCount())) {
      throw failure(
          ErrorCode.NO_SPACE, "can't grow to " + new ByteSize(header.bytes()), "use a larger disk");
    }
    receiving = header;
  }

  private void append(CopyPiece piece) {
    if (!piece.header().equals(receiving) || piece.index() != nextPiece) {
      throw failure(
          ErrorCode.REFUSED, "got piece " + piece.index() + " out of order", "send the copy again");
    }
    int firstBlock = StoredCopy.firstBlockOf(piece.index());
    if (firstBlock == 0) {
      try {
        fresh.add(store.allocate(StoredCopy.addressOfSlot(fresh.size()), StoredCopy.OWNER));
      } catch (NoFreeSlot full) {
        throw failure(
            ErrorCode.NO_SPACE,
            "can't be replaced: " + full.getMessage(),
            "free space on the disk");
      }
    }
    ByteBuffer blocks = blocksFor(piece.data().size()).put(piece.data().view()).clear();
    store.write(fresh.getLast(), firstBlock, blocks.duplicate(), BlockChecksum.ofBlocks(blocks));
    checksum.update(piece.data().view());
    nextPiece++;
  }

  private void commit(CopyHeader header) {
    if ((int) checksum.getValue() != header.checksum()) {
      throw failure(ErrorCode.REFUSED, "arrived with a wrong checksum", "send the copy again");
    }
    List<Slot> old = store.metadataCopy().map(StoredCopy::slots).orElse(List.of());
    store.checkpoint(List.of(new StoredCopy(header, fresh).control()), Set.of());
    fresh.clear();
    old.forEach(store::free);
  }

  /**
   * Takes a slot for a copyset on a full disk. Gives up an incomplete copy first, and the stored
   * copy last.
   */
  SlotAllocator.Taken yieldSlot(SlotAllocator allocator, CopysetKey copyset) throws NoFreeSlot {
    lock.lock();
    try {
      abandon();
      try {
        return allocator.take(copyset);
      } catch (NoFreeSlot full) {
        StoredCopy copy = store.metadataCopy().orElseThrow(() -> full);
        log.warn("removing the metadata copy, because {} needs its slots", copyset);
        store.checkpoint(List.of(), Set.of(StoredCopy.OWNER));
        copy.slots().forEach(store::free);
        return allocator.take(copyset);
      }
    } finally {
      lock.unlock();
    }
  }

  private void abandon() {
    fresh.forEach(store::free);
    fresh.clear();
    checksum.reset();
    receiving = null;
    nextPiece = 0;
  }

  /**
   * @throws KurveException NOT_FOUND if there is no such piece, BAD_STORE if the piece is damaged
   */
  public CopyPiece read(int index) {
    lock.lock();
    try {
      return readPiece(index);
    } finally {
      lock.unlock();
    }
  }

  private CopyPiece readPiece(int index) {
    StoredCopy copy =
        store
            .metadataCopy()
            .filter(found -> index >= 0 && index < found.header().pieces())
            .orElseThrow(() ->
                failure(ErrorCode.NOT_FOUND, "has no piece " + index, "use another disk's copy"));
    int bytes = copy.header().bytesOfPiece(index);
    ByteBuffer blocks = blocksFor(bytes);
    int count = blocks.capacity() / Geometry.BLOCK_BYTES;
    if (!store
        .read(copy.slotOf(index), StoredCopy.firstBlockOf(index), count, blocks, new int[count])
        .isEmpty()) {
      throw failure(ErrorCode.BAD_STORE, "is damaged", "use another disk's copy");
    }
    return new CopyPiece(copy.header(), index, Bytes.copyOf(blocks.clear().limit(bytes)));
  }

  private static ByteBuffer blocksFor(int bytes) {
    return ByteBuffer.allocate(Math.ceilDiv(bytes, Geometry.BLOCK_BYTES) * Geometry.BLOCK_BYTES);
  }

  private KurveException failure(ErrorCode code, String cause, String remedy) {
    return new KurveException(
        code, "the metadata copy in store " + store.identity().store() + " " + cause, remedy);
  }
}
