package io.kurve.core.metadata;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/**
 * A shared file system, as the MDS knows it.
 *
 * @param id never given to another file system or volume of the cluster
 * @param bucket holds the data; present exactly when there is no data volume
 * @param bin present in the state DELETED only
 * @param metaserver to which the file system is assigned
 * @param report the latest of that metaserver; empty until the leading MDS has received one
 * @param format of the records in its metadata volume
 * @param wrappedKey of its metadata volume; present exactly when the file system is encrypted
 * @param earlyReplies its metaserver may answer a change before it is durable; fixed at creation
 */
public record SharedFileSystem(
    long id,
    UUID uuid,
    String name,
    long quotaBytes,
    Optional<Bucket> bucket,
    CacheMode cacheMode,
    BackingVolume metadataVolume,
    Optional<BackingVolume> dataVolume,
    State state,
    Instant created,
    Optional<VolumeAdmin.InBin> bin,
    Optional<Metaserver> metaserver,
    Optional<Report> report,
    String pool,
    int format,
    Ancestry ancestry,
    Optional<WrappedKey> wrappedKey,
    boolean earlyReplies) {

  public static final int FIRST_FORMAT = 1;

  /** Adds snapshots and clones, among other things. */
  public static final int FORMAT_WITH_SNAPSHOTS = 2;

  /** Adds leases, and allows early replies. */
  public static final int FORMAT_WITH_LEASES = 3;

  public static final int NEWEST_FORMAT = FORMAT_WITH_LEASES;

  public static final long SMALLEST_QUOTA_BYTES = 1L << 20;
  public static final long LARGEST_QUOTA_BYTES = 1L << 50;

  /** A metaserver uses no more of a data volume. File systems of earlier releases may have more. */
  public static final long MAX_QUOTA_WITHOUT_BUCKET_BYTES = 8L << 40;

  public static final long FIRST_METADATA_BYTES = 64L << 20;

  /** Beyond a quarter of the quota: for uncommitted slices and for compaction. */
  public static final long DATA_SLACK_BYTES = 64L << 20;

  /** A file system of format 1. Released clients link against this constructor. */
  public SharedFileSystem(
      long id,
      UUID uuid,
      String name,
      long quotaBytes,
      Optional<Bucket> bucket,
      CacheMode cacheMode,
      BackingVolume metadataVolume,
      Optional<BackingVolume> dataVolume,
      State state,
      Instant created,
      Optional<VolumeAdmin.InBin> bin,
      Optional<Metaserver> metaserver,
      Optional<Report> report,
      String pool) {
    this(
        id,
        uuid,
        name,
        quotaBytes,
        bucket,
        cacheMode,
        metadataVolume,
        dataVolume,
        state,
        created,
        bin,
        metaserver,
        report,
        pool,
        FIRST_FORMAT,
        Ancestry.NONE);
  }

  /** Without early replies. Released clients link against this form. */
  public SharedFileSystem(
      long id,
      UUID uuid,
      String name,
      long quotaBytes,
      Optional<Bucket> bucket,
      CacheMode cacheMode,
      BackingVolume metadataVolume,
      Optional<BackingVolume> dataVolume,
      State state,
      Instant created,
      Optional<VolumeAdmin.InBin> bin,
      Optional<Metaserver> metaserver,
      Optional<Report> report,
      String pool,
      int format,
      Ancestry ancestry,
      Optional<WrappedKey> wrappedKey) {
    this(
        id,
        uuid,
        name,
        quotaBytes,
        bucket,
        cacheMode,
        metadataVolume,
        dataVolume,
        state,
        created,
        bin,
        metaserver,
        report,
        pool,
        format,
        ancestry,
        wrappedKey,
        false);
  }

  /** Not encrypted. */
  public SharedFileSystem(
      long id,
      UUID uuid,
      String name,
      long quotaBytes,
      Optional<Bucket> bucket,
      CacheMode cacheMode,
      BackingVolume metadataVolume,
      Optional<BackingVolume> dataVolume,
      State state,
      Instant created,
      Optional<VolumeAdmin.InBin> bin,
      Optional<Metaserver> metaserver,
      Optional<Report> report,
      String pool,
      int format,
      Ancestry ancestry) {
    this(
        id,
        uuid,
        name,
        quotaBytes,
        bucket,
        cacheMode,
        metadataVolume,
        dataVolume,
        state,
        created,
        bin,
        metaserver,
        report,
        pool,
        format,
        ancestry,
        Optional.empty());
  }

  /** A file system of the first format, with its volumes in the default pool. */
  public SharedFileSystem(
      long id,
      UUID uuid,
      String name,
      long quotaBytes,
      Optional<Bucket> bucket,
      CacheMode cacheMode,
      BackingVolume metadataVolume,
      Optional<BackingVolume> dataVolume,
      State state,
      Instant created,
      Optional<VolumeAdmin.InBin> bin,
      Optional<Metaserver> metaserver,
      Optional<Report> report) {
    this(
        id,
        uuid,
        name,
        quotaBytes,
        bucket,
        cacheMode,
        metadataVolume,
        dataVolume,
        state,
        created,
        bin,
        metaserver,
        report,
        Pool.DEFAULT,
        FIRST_FORMAT,
        Ancestry.NONE);
  }

  /** Empty unless the file system is encrypted. */
  public Optional<MasterKeyName> masterKey() {
    return wrappedKey.map(WrappedKey::masterKey);
  }

  /** The id with which it was created, for a {@link FileSystemHandle}; no rollback changes it. */
  public long firstId() {
    return ancestry.formerIds().isEmpty() ? id : ancestry.formerIds().getFirst();
  }

  /** The largest quota, in whole MiB, that a data volume of this size supports; 0 if none. */
  public static long quotaFor(long dataVolumeBytes) {
    long quota = Math.max(0, dataVolumeBytes - DATA_SLACK_BYTES) / 5 * 4;
    return quota - quota % SMALLEST_QUOTA_BYTES;
  }

  public enum State {
    /** A metaserver has yet to probe the bucket and format the volumes. */
    CREATING,
    READY,
    /** In the recycle bin: the data is kept, and no metaserver serves it. */
    DELETED,
    /** Being destroyed; it cannot be restored. */
    PURGING,
    /**
     * Purged or replaced by a rollback, but kept for its snapshots and clones. Users do not see it.
     */
    RETAINED
  }

  public enum CacheMode {
    /** Closing or syncing a file uploads and commits its data. */
    THROUGH,
    /** Closing or syncing a file leaves its data in the node's cache. */
    BACK
  }

  /** A hidden volume, which only the assigned metaserver can open, by this name. */
  public record BackingVolume(VolumeId id, String name, long sizeBytes) {}

  /**
   * @param name unique for each start of the process; also its host name when it opens volumes
   * @param address where mounts connect
   */
  public record Metaserver(String name, HostAndPort address) {}

  /** A failure as a metaserver reports it. The line has the cause and the remedy. */
  public record Problem(String line, Optional<BucketFault> bucketFault) {
    public static Problem of(KurveException failure) {
      return new Problem(failure.oneLine(), failure.bucketFault());
    }

    public Problem during(String work) {
      return new Problem(work + " fails: " + line, bucketFault);
    }
  }

  /**
   * What a metaserver says about a file system. The MDS shows this and does not store it.
   *
   * @param serving whether the file system is open; if not, the usage and sessions mean nothing
   * @param problem what keeps the file system from working fully, in one line
   * @param bucketFault present if the problem is one; an earlier release reports none
   * @param notices about harmful settings of its bucket
   * @param format that its metadata volume has durably
   * @param damaged its stored metadata cannot be read, so no later attempt will open it either
   * @param unchanged it is a clone in which no mount has changed a file
   * @param mountPause the pause that had kept new mounts out when the report began, or 0. Empty
   *     from releases before 0.6.0, which never pause
   */
  public record Report(
      boolean serving,
      long usedBytes,
      long inodes,
      List<Session> sessions,
      Optional<String> problem,
      Optional<BucketFault> bucketFault,
      List<Reason> notices,
      int format,
      Pins pins,
      boolean damaged,
      boolean unchanged,
      OptionalLong mountPause) {

    public Report {
      sessions = List.copyOf(sessions);
      notices = List.copyOf(notices);
    }

    /** Not damaged. Released clients link against this form. */
    public Report(
        boolean serving,
        long usedBytes,
        long inodes,
        List<Session> sessions,
        Optional<String> problem,
        Optional<BucketFault> bucketFault,
        List<Reason> notices,
        int format,
        Pins pins) {
      this(
          serving,
          usedBytes,
          inodes,
          sessions,
          problem,
          bucketFault,
          notices,
          format,
          pins,
          false,
          false,
          OptionalLong.empty());
    }

    public Report(
        boolean serving,
        long usedBytes,
        long inodes,
        List<Session> sessions,
        Optional<String> problem) {
      this(
          serving,
          usedBytes,
          inodes,
          sessions,
          problem,
          Optional.empty(),
          List.of(),
          FIRST_FORMAT,
          Pins.NONE);
    }

    public Report withFormat(int stored, Pins held) {
      return new Report(
          serving,
          usedBytes,
          inodes,
          sessions,
          problem,
          bucketFault,
          notices,
          stored,
          held,
          damaged,
          unchanged,
          mountPause);
    }

    public Report withMountCheck(long pause, boolean found) {
      return new Report(
          serving,
          usedBytes,
          inodes,
          sessions,
          problem,
          bucketFault,
          notices,
          format,
          pins,
          damaged,
          found,
          OptionalLong.of(pause));
    }

    public Report withNotices(List<Reason> found) {
      return new Report(
          serving,
          usedBytes,
          inodes,
          sessions,
          problem,
          bucketFault,
          found,
          format,
          pins,
          damaged,
          unchanged,
          mountPause);
    }

    public Report withProblem(Problem found) {
      return new Report(
          serving,
          usedBytes,
          inodes,
          sessions,
          Optional.of(found.line()),
          found.bucketFault(),
          notices,
          format,
          pins,
          damaged,
          unchanged,
          mountPause);
    }

    public static Report failed(KurveException failure) {
      return new Report(
          false,
          0,
          0,
          List.of(),
          Optional.of(failure.oneLine()),
          failure.bucketFault(),
          List.of(),
          FIRST_FORMAT,
          Pins.NONE,
          failure.code() == ErrorCode.BAD_STORE || failure.code() == ErrorCode.DATA_LOST,
          false,
          OptionalLong.empty());
    }

    /**
     * The report for a file system that is being formatted, opened or purged, or that cannot be
     * opened.
     */
    public static Report notServing(Optional<String> problem) {
      return new Report(false, 0, 0, List.of(), problem);
    }
  }

  /**
   * The pins of a file system in S3.
   *
   * @param heldBytes of the objects that only pins keep; they do not count against the quota
   */
  public record Pins(Set<Long> ids, long heldBytes) {
    public static final Pins NONE = new Pins(Set.of(), 0);

    public Pins {
      ids = Set.copyOf(ids);
    }
  }

  /**
   * A mount.
   *
   * @param unresponsive the time since its last renewal
   */
  public record Session(long id, String host, Duration unresponsive) {
    private static final Duration LIVE_FOR = Duration.ofSeconds(60);

    public boolean isLive() {
      return unresponsive.compareTo(LIVE_FOR) < 0;
    }
  }
}
