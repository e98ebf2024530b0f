package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The free space for a new playground, and the disks that fit in it. */
record DiskSpace(Path folder, long freeBytes) {
  /** Three such disks, the metadata and the logs fit into 8 GiB. */
  static final long DEFAULT_DISK_BYTES = 2560L << 20;

  /** For metadata and logs. */
  private static final long SPARE_BYTES = 256L << 20;

  /** Disks whose size the user did not choose leave this much free. */
  private static final long MARGIN_BYTES = 1L << 30;

  static final long STEP_BYTES = 256L << 20;

  /** Measures at the nearest folder that exists. */
  static DiskSpace at(Path directory) throws IOException {
    Path existing = directory;
    while (!Files.exists(existing)) {
      existing = existing.resolve("..").normalize();
    }
    return new DiskSpace(existing, Files.getFileStore(existing).getUsableSpace());
  }

  /** The largest size up to the preferred one that fits. If none fits, the minimum. */
  long fittingDiskBytes(int disks, long preferredBytes) {
    long share = (freeBytes - MARGIN_BYTES) / disks;
    return Math.clamp(share - (share % STEP_BYTES), Geometry.MIN_DISK_BYTES, preferredBytes);
  }

  void require(int disks, long diskBytes) {
    long needed = Math.addExact(Math.multiplyExact(diskBytes, disks), SPARE_BYTES);
    if (freeBytes < needed) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "%d disks of %s need %s, but %s has %s free"
              .formatted(
                  disks,
                  new ByteSize(diskBytes).toHuman(),
                  new ByteSize(needed).toHuman(),
                  folder,
                  new ByteSize(freeBytes).toHuman()),
          diskBytes > Geometry.MIN_DISK_BYTES
              ? "give a smaller --disk-size, or another --dir"
              : "free some space, or give another --dir");
    }
  }
}
