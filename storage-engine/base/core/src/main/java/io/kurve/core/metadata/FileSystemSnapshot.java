package io.kurve.core.metadata;

import io.kurve.core.id.SnapshotId;
import java.time.Instant;
import java.util.Optional;

/**
 * A complete snapshot of a shared file system: one cut of its volumes, and for data in S3 a pin.
 *
 * @param id never that of a block snapshot; also the number of its pin
 * @param fileSystem the id that it is listed under, which follows rollbacks; it may be deleted
 * @param fileSystemName that file system's name, or its last name
 * @param quotaBytes when the snapshot was taken
 * @param group shared with the snapshots of volumes and file systems that were taken together
 * @param metadata the block snapshot of the metadata volume, for {@link Snapshots#createReader} and
 *     {@link Snapshots#changedBlocks}; empty for a recovery point that has dropped it
 * @param data the block snapshot of the data volume
 * @param source the file system that was cut, as it is now; a rollback may have replaced it
 */
public record FileSystemSnapshot(
    SnapshotId id,
    long fileSystem,
    String fileSystemName,
    String name,
    Kind kind,
    long quotaBytes,
    Instant created,
    Optional<Snapshot.Group> group,
    Optional<Snapshot> metadata,
    Optional<Snapshot> data,
    SharedFileSystem source) {

  public enum Kind {
    /** Stays until it is deleted, even if its file system is purged. */
    USER,
    /** Pins the objects that a backup of the metadata names. It goes with its file system. */
    RECOVERY_POINT
  }

  /** The form that people type and read: {@code NAME@SNAPSHOT}. */
  public String fullName() {
    return fileSystemName + "@" + name;
  }
}
