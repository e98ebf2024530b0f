package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What people and programs ask of the MDS about shared file systems. Every call may be repeated.
 * Stages end exceptionally with a {@link io.kurve.core.failure.KurveException}.
 */
public interface FileSystems extends FileSystemSnapshots {
  /**
   * Ends when the file system is READY. UNAVAILABLE while no metaserver has formatted it: repeat
   * the call to wait longer, or delete the file system. INVALID_ARGUMENT with the metaserver's
   * reason when the creation has failed; nothing is left behind then.
   *
   * @param requestId a retry with the same one gets the same file system; another one with a taken
   *     name is ALREADY_EXISTS
   */
  CompletionStage<SharedFileSystem> createFileSystem(String requestId, NewFileSystem fileSystem);

  /** NOT_FOUND unless a file system that is CREATING or READY has the name. */
  CompletionStage<SharedFileSystem> fileSystemByName(String name);

  /** In any state; NOT_FOUND once it has been destroyed, or replaced by a rollback. */
  CompletionStage<SharedFileSystem> fileSystemById(long id);

  /** In all states, by id. */
  CompletionStage<List<SharedFileSystem>> listFileSystems();

  /** Raises the quota, and grows the data volume with it. The same quota again is no error. */
  CompletionStage<SharedFileSystem> resizeFileSystem(long id, long quotaBytes);

  /**
   * Moves the file system to the recycle bin and frees its name. One without retention, or one that
   * is still being created, is purged at once. IN_USE while it has live sessions, UNAVAILABLE while
   * no metaserver can say whether it has.
   *
   * @param retention empty: as given at creation, else as the cluster's policy says
   * @param force does not ask for sessions; mounts that remain stop working
   */
  CompletionStage<Void> deleteFileSystem(long id, Optional<Duration> retention, boolean force);

  /**
   * Takes the file system out of the recycle bin. NOT_FOUND when its purge has begun,
   * ALREADY_EXISTS when another file system has the name.
   *
   * @param name that it has from now on
   */
  CompletionStage<SharedFileSystem> restoreFileSystem(long id, String name);

  /**
   * Records a file system again that a recovery of the metadata store has found only as volumes. It
   * keeps its id, and its volumes are hidden again. NOT_FOUND unless the recovery has found its
   * metadata volume, IN_USE while one of its volumes is attached.
   *
   * @param copy the record in its metadata volume
   * @param name that it has from now on
   */
  CompletionStage<SharedFileSystem> recoverFileSystem(SharedFileSystem copy, String name);

  /**
   * Destroys a deleted file system. Ends when that is on record; objects and volumes go in the
   * background. IN_USE when it is not deleted.
   *
   * @param keepObjects leaves the objects in the bucket, for a bucket that can't be reached
   */
  CompletionStage<Void> purgeFileSystem(long id, boolean keepObjects);

  /**
   * Where mounts connect. UNAVAILABLE while the file system is being created or has no metaserver;
   * NOT_FOUND when it is deleted.
   */
  CompletionStage<HostAndPort> locate(long id);

  /**
   * Unwraps the key in a recovery point or in a node's uncommitted data. Its file system may be
   * gone, or of another cluster. KEY_UNAVAILABLE without that version of the master key, which may
   * have any name.
   */
  default CompletionStage<DataKey> unwrapKey(WrappedKey key) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service has no master keys", "upgrade the MDS"));
  }

  /** A volume host repeats its report while anything is wrong, since the MDS does not store it. */
  default CompletionStage<Void> reportHost(HostReport report) {
    return withoutHostReports();
  }

  /**
   * One notice for each host whose disk cache is off, and for each harmful setting of a bucket.
   *
   * @param fileSystem selects its bucket and the hosts that mount it
   */
  default CompletionStage<List<Reason>> fileSystemNotices(Optional<String> fileSystem) {
    return withoutHostReports();
  }

  private static <T> CompletionStage<T> withoutHostReports() {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service keeps no reports of hosts", "upgrade the MDS"));
  }

  /**
   * @param bucket empty: the data is kept on a volume
   * @param retention how long it can be restored once deleted; empty: as the policy says
   * @param masterKey empty: not encrypted
   * @param earlyReplies UNSUPPORTED unless the cluster allows file system format 3
   */
  record NewFileSystem(
      String name,
      long quotaBytes,
      Optional<Bucket> bucket,
      SharedFileSystem.CacheMode cacheMode,
      Optional<Duration> retention,
      String pool,
      Optional<MasterKeyName> masterKey,
      boolean earlyReplies) {
    /** Without early replies. */
    public NewFileSystem(
        String name,
        long quotaBytes,
        Optional<Bucket> bucket,
        SharedFileSystem.CacheMode cacheMode,
        Optional<Duration> retention,
        String pool,
        Optional<MasterKeyName> masterKey) {
      this(name, quotaBytes, bucket, cacheMode, retention, pool, masterKey, false);
    }

    /** Not encrypted. */
    public NewFileSystem(
        String name,
        long quotaBytes,
        Optional<Bucket> bucket,
        SharedFileSystem.CacheMode cacheMode,
        Optional<Duration> retention,
        String pool) {
      this(name, quotaBytes, bucket, cacheMode, retention, pool, Optional.empty());
    }

    /** With its volumes in the default pool. */
    public NewFileSystem(
        String name,
        long quotaBytes,
        Optional<Bucket> bucket,
        SharedFileSystem.CacheMode cacheMode,
        Optional<Duration> retention) {
      this(name, quotaBytes, bucket, cacheMode, retention, Pool.DEFAULT);
    }
  }
}
