package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;

/** How large a file system's volumes are, and whether they fit into the pool. */
final class FileSystemSizes {
  private FileSystemSizes() {}

  static void checkQuota(long quotaBytes) {
    if (quotaBytes < SharedFileSystem.SMALLEST_QUOTA_BYTES
        || quotaBytes > SharedFileSystem.LARGEST_QUOTA_BYTES) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "a file system can't have a size of " + quotaBytes + " bytes",
          "use a size from 1MiB to 1024TiB");
    }
  }

  /** Only for a new quota, so that a file system that has a larger one keeps working. */
  static void checkQuotaWithoutBucket(String name, long quotaBytes) {
    ByteSize limit = new ByteSize(SharedFileSystem.MAX_QUOTA_WITHOUT_BUCKET_BYTES);
    if (quotaBytes > limit.bytes()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system %s can't have %s: the limit without a bucket is %s"
              .formatted(name, new ByteSize(quotaBytes).toExact(), limit.toExact()),
          "ask for at most " + limit.toArgument() + ", or create a file system with --s3");
    }
  }

  static long dataVolumeBytes(long quotaBytes) {
    return roundUp(quotaBytes + Math.ceilDiv(quotaBytes, 4) + SharedFileSystem.DATA_SLACK_BYTES);
  }

  /** To the next size that a volume can have. */
  static long roundUp(long bytes) {
    return Math.ceilDiv(bytes, Geometry.VOLUME_GRANULE_BYTES) * Geometry.VOLUME_GRANULE_BYTES;
  }

  /**
   * @param dataBytes what the data volume could have at most; 0 for a file system with a bucket
   */
  static KurveException noSpace(
      String name, long neededBytes, long availableBytes, long dataBytes) {
    long mostQuota = SharedFileSystem.quotaFor(dataBytes);
    return new KurveException(
        ErrorCode.NO_SPACE,
        "file system %s does not fit: its volumes need %s of the pool, which has %s left"
            .formatted(
                name, new ByteSize(neededBytes).toExact(), new ByteSize(availableBytes).toExact()),
        (mostQuota == 0 ? "" : "ask for at most " + new ByteSize(mostQuota).toArgument() + ", ")
            + "delete volumes or file systems, purge deleted ones, or add disks");
  }
}
