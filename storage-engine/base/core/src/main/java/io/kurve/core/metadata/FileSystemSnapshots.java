package io.kurve.core.metadata;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * Snapshots, clones and rollback of shared file systems. Every call may be repeated: a retry with
 * the same request id gets the result of the first attempt. Creating anything is UNSUPPORTED for a
 * file system of format 1.
 */
public interface FileSystemSnapshots {
  /**
   * Takes a snapshot of each file system and volume, all at one instant and with one name. Ends
   * when all are complete; after a failure, none exists. ALREADY_EXISTS if the name is taken,
   * NO_SPACE without a full snapshot reserve for the metadata, UNAVAILABLE while a file system in
   * S3 has no metaserver.
   */
  CompletionStage<Taken> createFileSystemSnapshots(String requestId, NewSnapshots snapshots);

  /**
   * By id and of both kinds, including those of deleted file systems.
   *
   * @param fileSystem any id that it has had; empty: of all file systems
   */
  CompletionStage<List<FileSystemSnapshot>> listFileSystemSnapshots(Optional<Long> fileSystem);

  /** NOT_FOUND also for the id of a block snapshot. */
  CompletionStage<FileSystemSnapshot> fileSystemSnapshotById(SnapshotId snapshot);

  /**
   * Looks only at the file system that has the name now, if there is one. INVALID_ARGUMENT if
   * several deleted file systems match.
   */
  CompletionStage<FileSystemSnapshot> fileSystemSnapshotByName(String fileSystem, String name);

  /**
   * Frees the name at once, and the space in the background when no clone needs the snapshot any
   * more. Succeeds for a snapshot that does not exist.
   */
  CompletionStage<Void> deleteFileSystemSnapshot(SnapshotId snapshot);

  /**
   * Deletes the block snapshots of a recovery point and keeps its pin; it can't be cloned any more.
   * Does not wait for the metaserver. INVALID_ARGUMENT for a user's snapshot. Call it only once a
   * newer point is complete: it lets the MDS purge a file system that a rollback has replaced.
   */
  CompletionStage<Void> dropBlockSnapshots(SnapshotId recoveryPoint);

  /** Ends and fails as {@link FileSystems#createFileSystem} does. */
  CompletionStage<SharedFileSystem> cloneFileSystem(String requestId, NewClone clone);

  /**
   * Makes a file system of two ordinary volumes, or of one and a bucket, into which the caller has
   * restored a backup. The volumes become hidden. Ends and fails as {@link
   * FileSystems#createFileSystem} does; IN_USE while a volume is attached or has snapshots.
   */
  CompletionStage<SharedFileSystem> adoptFileSystem(String requestId, Adoption adoption);

  /**
   * Replaces the snapshot's file system with a clone that has a new id, and the same name, quota
   * and snapshots. Mounts of the old id fail. IN_USE while it is mounted.
   */
  CompletionStage<SharedFileSystem> rollbackFileSystem(String requestId, SnapshotId snapshot);

  /** As {@link FileSystems#fileSystemById}, but follows rollbacks. */
  CompletionStage<SharedFileSystem> currentFileSystem(long anyId);

  /** Starts to copy what a clone has inherited, unless that has been started or finished. */
  CompletionStage<Void> flattenFileSystem(long id);

  /**
   * Raises the file system to the newest format that the cluster's format allows, up to {@code
   * maxFormat}. This can't be undone. UNSUPPORTED if the cluster allows only the first format, or a
   * metaserver is too old.
   */
  CompletionStage<SharedFileSystem> upgradeFileSystem(long id, int maxFormat);

  /** Raises the file system to format 2. Programs for version 0.5.0 call this method. */
  default CompletionStage<SharedFileSystem> upgradeFileSystem(long id) {
    return upgradeFileSystem(id, SharedFileSystem.FORMAT_WITH_SNAPSHOTS);
  }

  /** Releases a pin whose snapshot the MDS does not know. IN_USE if it knows the snapshot. */
  CompletionStage<Void> releasePin(long fileSystem, long pin);

  /**
   * @param volumes block volumes that are cut at the same instant
   * @param group required for more than one member
   */
  record NewSnapshots(
      String name,
      List<Long> fileSystems,
      List<VolumeId> volumes,
      boolean group,
      FileSystemSnapshot.Kind kind) {
    public NewSnapshots {
      fileSystems = List.copyOf(fileSystems);
      volumes = List.copyOf(volumes);
    }

    public static NewSnapshots of(long fileSystem, String name, FileSystemSnapshot.Kind kind) {
      return new NewSnapshots(name, List.of(fileSystem), List.of(), false, kind);
    }
  }

  /** Both lists are in the order of the request. */
  record Taken(List<FileSystemSnapshot> fileSystems, List<Snapshot> volumes) {
    public Taken {
      fileSystems = List.copyOf(fileSystems);
      volumes = List.copyOf(volumes);
    }
  }

  /** What a clone is made from. */
  sealed interface Source {
    record OfSnapshot(SnapshotId snapshot) implements Source {}

    /** The file system as it is now, through a hidden snapshot. */
    record OfFileSystem(long id) implements Source {}
  }

  /**
   * A clone has the bucket and the pool of its source.
   *
   * @param quotaBytes at least the source's; empty: the source's
   * @param cacheMode empty: the source's
   * @param retention empty: as the policy says
   * @param earlyReplies never inherited, because a released caller could not decline them
   */
  record NewClone(
      String name,
      Source source,
      Optional<Long> quotaBytes,
      Optional<SharedFileSystem.CacheMode> cacheMode,
      Optional<Duration> retention,
      boolean earlyReplies) {
    /** Without early replies. */
    public NewClone(
        String name,
        Source source,
        Optional<Long> quotaBytes,
        Optional<SharedFileSystem.CacheMode> cacheMode,
        Optional<Duration> retention) {
      this(name, source, quotaBytes, cacheMode, retention, false);
    }
  }

  /**
   * @param fileSystem its pool must be that of the volumes
   * @param uuid new and random; with the cluster's id, it names the prefix in the bucket
   * @param dataVolume present exactly when there is no bucket
   * @param ancestors see {@link Ancestry#ancestors}
   */
  record Adoption(
      FileSystems.NewFileSystem fileSystem,
      UUID uuid,
      VolumeId metadataVolume,
      Optional<VolumeId> dataVolume,
      List<Ancestry.Ancestor> ancestors) {
    public Adoption {
      ancestors = List.copyOf(ancestors);
    }
  }
}
