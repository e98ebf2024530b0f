package io.kurve.core.metadata;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.security.MasterKeyName;
import java.time.Instant;
import java.util.Optional;

/**
 * A complete snapshot of a block volume.
 *
 * @param volume the volume that the snapshot is listed under; it may have been deleted
 * @param volumeName that volume's name, or its last name
 * @param sizeBytes of the volume when the snapshot was taken
 * @param formatted the file system that was on record when the snapshot was taken
 * @param group shared by the snapshots that were taken together
 * @param sync empty if no sync was requested, or none is on record
 * @param masterKey as of the volume
 */
public record Snapshot(
    SnapshotId id,
    VolumeId volume,
    String volumeName,
    String name,
    long sizeBytes,
    int logicalBlockBytes,
    Optional<Volume.Formatted> formatted,
    Instant created,
    Optional<Group> group,
    Optional<VolumeSync.Result> sync,
    Optional<MasterKeyName> masterKey) {
  public Snapshot(
      SnapshotId id,
      VolumeId volume,
      String volumeName,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      Optional<Volume.Formatted> formatted,
      Instant created,
      Optional<Group> group,
      Optional<VolumeSync.Result> sync) {
    this(
        id,
        volume,
        volumeName,
        name,
        sizeBytes,
        logicalBlockBytes,
        formatted,
        created,
        group,
        sync,
        Optional.empty());
  }

  public Snapshot(
      SnapshotId id,
      VolumeId volume,
      String volumeName,
      String name,
      long sizeBytes,
      int logicalBlockBytes,
      Optional<Volume.Formatted> formatted,
      Instant created,
      Optional<Group> group) {
    this(
        id,
        volume,
        volumeName,
        name,
        sizeBytes,
        logicalBlockBytes,
        formatted,
        created,
        group,
        Optional.empty());
  }

  /** The form that people type and read: {@code VOLUME@NAME}. */
  public String fullName() {
    return volumeName + "@" + name;
  }

  /**
   * @param id the id of the group's first snapshot
   */
  public record Group(SnapshotId id, String name) {}
}
