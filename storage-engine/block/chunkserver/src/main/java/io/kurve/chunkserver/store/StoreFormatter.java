package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.FormatRequest.ExistingData;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.unit.ByteSize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes a store of a disk.
 *
 * <p>The superblocks go first and come last: a format that was cut off leaves no store. The WAL,
 * the control areas and the slot headers become zeros, so that no old byte can be taken for theirs.
 * Slots and their checksums are not touched: an allocation writes all checksums of its slot.
 */
public final class StoreFormatter {
  /** Beyond this, the chunk list leaves too little of a control area. */
  private static final ByteSize MOST_BYTES = new ByteSize(64L << 40);

  private static final int ZEROS_BYTES = 4 << 20;

  private static final long FIRST_CHECKPOINT = 1;

  private StoreFormatter() {}

  /**
   * @throws KurveException {@link ErrorCode#REFUSED} when the disk holds something and may not be
   *     overwritten; {@link ErrorCode#NO_SPACE} when it is too small; {@link
   *     ErrorCode#INVALID_ARGUMENT} when it is too large. Nothing has been changed then
   */
  public static StoreLayout format(Disk disk, FormatRequest request) throws IOException {
    if (disk.sizeBytes() > MOST_BYTES.bytes()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "%s is too large: it has %s, and a store can have at most %s"
              .formatted(disk.name(), new ByteSize(disk.sizeBytes()), MOST_BYTES),
          "divide it into partitions, and use each as a disk");
    }
    StoreLayout layout =
        StoreLayout.of(
            new ByteSize(disk.sizeBytes()), request.walBytes(), request.controlAreaBytes());
    if (request.existing() == ExistingData.REFUSE) {
      requireEmpty(disk);
    }
    // What others left in the cache must not reach the disk after what is written past it.
    disk.sync();
    ByteBuffer page = Page.allocate();
    disk.writeDurably(0, page);
    disk.writeDurably(layout.superblockBOffset(), page.clear());

    writeEmptyRegions(disk, layout, request.identity());
    writeFirstSuperblocks(disk, layout, request.identity());
    return layout;
  }

  /** Everything between the superblocks, except the slots and their checksums. */
  static void writeEmptyRegions(Disk disk, StoreLayout layout, StoreIdentity identity)
      throws IOException {
    // Written for real: in a file, the first write to a zeroed range costs a journal commit.
    writeZeros(disk, new Region(Page.BYTES, layout.wal().end() - Page.BYTES), true);
    // Each region in the way in which it will be used: past the cache, or through it.
    if (!disk.zero(layout.controls())) {
      writeZeros(disk, layout.controls(), true);
    }
    if (!disk.zero(layout.headers())) {
      writeZeros(disk, layout.headers(), false);
    }
    disk.sync();

    ControlImage empty = new ControlImage(FIRST_CHECKPOINT, 0, new TreeMap<>());
    new ControlAreas(disk, layout, identity.store()).write(0, empty);
  }

  /** Copy A, then copy B. */
  static void writeFirstSuperblocks(Disk disk, StoreLayout layout, StoreIdentity identity)
      throws IOException {
    Superblock first =
        new Superblock(
            ClusterFormat.FIRST,
            identity,
            layout,
            ClusterMemory.EMPTY,
            0,
            1,
            FIRST_CHECKPOINT,
            true);
    Superblocks.of(disk, first).write(first);
  }

  private static void requireEmpty(Disk disk) throws IOException {
    Optional<String> found = DiskContent.describe(disk);
    if (found.isPresent()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          disk.name() + " is not empty: it holds " + found.get(),
          "check that it is the right disk; if its contents may be destroyed, overwrite its first"
              + " and last MiB with zeros");
    }
  }

  private static void writeZeros(Disk disk, Region region, boolean pastTheCache)
      throws IOException {
    ByteBuffer zeros = Disk.allocateAligned(ZEROS_BYTES);
    long at = region.offset();
    while (at < region.end()) {
      int length = (int) Math.min(ZEROS_BYTES, region.end() - at);
      zeros.clear().limit(length);
      if (pastTheCache) {
        disk.writeDurably(at, zeros);
      } else {
        disk.write(at, zeros);
      }
      at += length;
    }
  }
}
