package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;

/**
 * The format in which a cluster stores its data. Software reads every format up to {@link #NEWEST},
 * and writes the cluster's format, so that older software can be put back until the format rises.
 *
 * @param version the format that the cluster writes
 * @param supported the newest format that the MDS and all disks can read
 */
public record ClusterFormat(int version, int supported) {
  public static final int FIRST = 1;

  /** Adds snapshots and clones. */
  public static final int WITH_SNAPSHOTS = 2;

  /** Also adds pools and zones. */
  public static final int WITH_POOLS = 2;

  /** What is written after a snapshot takes only the space of its blocks. */
  public static final int WITH_DENSE_EXTENTS = 3;

  /** Adds the rate limits of volumes. */
  public static final int WITH_RATE_LIMITS = 3;

  /** Also records whether a volume was synced before its snapshot. */
  public static final int WITH_SYNC_OUTCOMES = 3;

  /** Also adds a pool's snapshot reserve. */
  public static final int WITH_SNAPSHOT_RESERVE = 3;

  /** Also adds file systems of format 2, and their snapshots. */
  public static final int WITH_FILE_SYSTEM_SNAPSHOTS = 3;

  /** Also adds encrypted volumes. */
  public static final int WITH_ENCRYPTION = 3;

  /** Also keeps nodes from the attachments of other roles. */
  public static final int WITH_RESTRICTED_ATTACHMENTS = 3;

  /** The disks keep copies of the metadata. */
  public static final int WITH_METADATA_COPIES = 4;

  /** Also records whether a clone was ever opened for writing. */
  public static final int WITH_UNCHANGED_CLONES = 4;

  /** Also adds file systems of format 3. */
  public static final int WITH_FILE_SYSTEM_LEASES = 4;

  /**
   * Also lets exclusive attachments read from followers. An earlier MDS would not wait for them.
   */
  public static final int WITH_LOCAL_READS = 4;

  /** Also adds migratable volumes, for which every chunkserver must compare digests. */
  public static final int WITH_MIGRATABLE_VOLUMES = 4;

  public static final int NEWEST = WITH_METADATA_COPIES;

  /**
   * @throws KurveException INVALID_ARGUMENT, as in earlier releases, if a cluster of that format
   *     can't have migratable volumes
   */
  public static void requireMigrationSupport(int version, String volume) {
    if (version < WITH_MIGRATABLE_VOLUMES) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "volume %s can't be migratable: a shared volume with blocks of 512 bytes needs cluster format 4, and this cluster has format %d"
              .formatted(volume, version),
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 4");
    }
  }

  /**
   * @throws KurveException UNSUPPORTED if a cluster of that format can't have early replies
   */
  public static void requireEarlyReplySupport(int version, String fileSystem) {
    if (version < WITH_FILE_SYSTEM_LEASES) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "file system %s can't have early replies: they need cluster format 4, and this cluster has format %d"
              .formatted(fileSystem, version),
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 4");
    }
  }
}
