package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.Superblock.Copy;
import io.kurve.core.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out whose data a disk holds, from its first and last mebibyte. Reads only. */
public final class DiskContent {
  static final int EDGE_BYTES = 1 << 20;

  private DiskContent() {}

  /**
   * @param everOpened by a chunkserver: before that it holds nothing
   * @param slotsEnd the offset behind its last slot, which is fixed when it is formatted
   * @param sequence rises with each change of the superblock
   */
  public record Store(
      StoreIdentity identity, boolean everOpened, long slotsEnd, int format, long sequence) {}

  /** The store of which a superblock can be read. */
  public static Optional<Store> store(Disk disk) {
    return Superblocks.read(disk).stream()
        .flatMap(copy ->
            copy instanceof Copy.Valid valid ? Stream.of(valid.superblock()) : Stream.empty())
        .max(Comparator.comparingLong(Superblock::generation))
        .map(newest ->
            new Store(
                newest.identity(),
                newest.generation() > 0,
                newest.layout().slots().end(),
                newest.format(),
                newest.sequence()));
  }

  /** What is there, in words; empty when both edges are zeros, but for a {@link DiskMarker}. */
  public static Optional<String> describe(Disk disk) throws IOException {
    for (Copy copy : Superblocks.read(disk)) {
      switch (copy) {
        case Copy.Valid(_, Superblock found) -> {
          return Optional.of(
              "the Kurve store "
                  + found.identity().store()
                  + " of cluster "
                  + found.identity().cluster());
        }
        case Copy.Newer(_, int version) -> {
          return Optional.of("a Kurve store of the newer format version " + version);
        }
        case Copy.Bad bad -> {
          if (bad.hasMagic()) {
            return Optional.of("a damaged Kurve store");
          }
        }
      }
    }
    int length = (int) Math.min(EDGE_BYTES, disk.sizeBytes());
    ByteBuffer start = ByteBuffer.allocate(length);
    ByteBuffer end = ByteBuffer.allocate(length);
    disk.read(0, start);
    disk.read(disk.sizeBytes() - length, end);
    Optional<String> signature = DiskSignature.find(disk.sizeBytes(), start.flip(), end.flip());
    if (signature.isPresent()) {
      return signature;
    }
    DiskMarker.ignoreIn(start);
    if (start.mismatch(ByteBuffer.allocate(length)) >= 0) {
      return Optional.of("unknown data at its start");
    }
    if (end.mismatch(ByteBuffer.allocate(length)) >= 0) {
      return Optional.of("unknown data at its end");
    }
    return Optional.empty();
  }
}
