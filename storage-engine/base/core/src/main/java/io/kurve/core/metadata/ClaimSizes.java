package io.kurve.core.metadata;

import io.kurve.core.unit.Geometry;

/** How the size that a claim requests relates to the size of its volume. */
public final class ClaimSizes {

  /** mkfs.xfs refuses less than 300 MB. */
  public static final long SMALLEST_XFS_BYTES = 304L << 20;

  private ClaimSizes() {}

  /**
   * The smallest request that can be rounded up to this size. Kubernetes gets it as the size of a
   * snapshot, because it refuses to restore a snapshot into a claim that requests less (ADR 137).
   */
  public static long smallestRequestFor(long volumeBytes) {
    long granule = Geometry.VOLUME_GRANULE_BYTES;
    return volumeBytes == SMALLEST_XFS_BYTES ? 1 : (volumeBytes - 1) / granule * granule + 1;
  }

  /** The same for a shared file system, whose quota is only rounded up to the smallest one. */
  public static long smallestRequestForQuota(long quotaBytes) {
    return quotaBytes == SharedFileSystem.SMALLEST_QUOTA_BYTES ? 1 : quotaBytes;
  }
}
