package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.Superblock.Copy;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Replaces a store with an empty one, so that a crash at any point leaves the old store unchanged,
 * or the new store, or a disk that is known to be half erased (rule 53).
 *
 * <pre>
 *   1 both superblocks name a checkpoint that cannot exist    no software opens the old store again
 *   2 the metadata and the WAL become those of the new store
 *   3 superblock A, then superblock B, become the new store's
 * </pre>
 *
 * Until step 3 ends, a superblock of step 1 remains, and the next start begins again with step 1.
 */
public final class StoreErasure {
  private static final long ERASING = Long.MAX_VALUE;

  private final Disk disk;
  private final Superblock old;

  /** Writes the WAL of the new store. */
  @FunctionalInterface
  public interface WalFormat {
    void write(Region region) throws IOException;
  }

  private StoreErasure(Disk disk, Superblock old) {
    this.disk = disk;
    this.old = old;
  }

  /**
   * Reads only.
   *
   * @throws KurveException BAD_STORE if the disk has no usable superblock
   */
  public static StoreErasure of(Disk disk) {
    return new StoreErasure(
        disk,
        Superblocks.read(disk).stream()
            .flatMap(copy -> marked(copy).stream())
            .findFirst()
            .orElseGet(() -> Superblocks.load(disk).current()));
  }

  private static Optional<Superblock> marked(Copy copy) {
    return copy instanceof Copy.Valid(_, Superblock found) && found.controlSequence() == ERASING
        ? Optional.of(found)
        : Optional.empty();
  }

  /** Whether an earlier erasure was cut off. Nothing of the old store can be used then. */
  public boolean hasBegun() {
    return old.controlSequence() == ERASING;
  }

  public StoreIdentity identity() {
    return old.identity();
  }

  public ClusterMemory memory() {
    return old.memory();
  }

  public Region walRegion() {
    return old.layout().wal();
  }

  /** Keeps the layout, and the count of failed writes, which is about the device. */
  public void run(StoreIdentity next, WalFormat wal) throws IOException {
    DiskFaults faults = DiskFaults.load(disk);
    // What an earlier process left in the cache must not reach the disk after the new store.
    disk.sync();
    mark();
    StoreFormatter.writeEmptyRegions(disk, old.layout(), next);
    if (faults.failedWrites() > 0) {
      faults.save(disk);
    }
    wal.write(walRegion());
    StoreFormatter.writeFirstSuperblocks(disk, old.layout(), next);
  }

  /** A copy that is marked already is left alone: it may be the only intact one. */
  private void mark() throws IOException {
    Superblock marked = old.next(old.memory(), old.generation(), ERASING, false);
    if (!hasBegun()) {
      Superblocks.load(disk).write(marked);
      return;
    }
    ByteBuffer page = Page.allocate();
    marked.encode(page);
    for (Copy copy : Superblocks.read(disk)) {
      if (marked(copy).isEmpty()) {
        disk.writeDurably(copy.offset(), page.clear());
      }
    }
  }
}
