package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The hidden volumes of shared file systems. The methods return changes, so that a file system and
 * its volumes change in one transaction.
 */
public final class BackingVolumes {
  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final VolumeTable volumeTable;
  private final Volumes volumes;
  private final Fencing fencing;

  public BackingVolumes(LeaderContext context, Volumes volumes, Fencing fencing) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.volumes = volumes;
    this.fencing = fencing;
  }

  /**
   * What the pool can still give to volumes.
   *
   * @throws KurveException UNAVAILABLE before the pool has its disks
   */
  public long availableBytes(String pool) {
    VolumeSpace space = volumes.space(pool);
    space.requireFounded("a file system");
    return Math.min(space.availableBytes(), VolumeRules.MAX_BYTES);
  }

  public String poolOf(VolumeId id) {
    return volumeTable.volume(id).orElseThrow().pool();
  }

  /** Empty for a plain volume. */
  public Optional<WrappedKey> keyOf(VolumeId id) {
    return volumeTable.keyOf(id);
  }

  /** A new epoch keeps out every host without a publication. */
  public List<Change> create(
      VolumeId id,
      long fileSystem,
      String purpose,
      long sizeBytes,
      String pool,
      Optional<WrappedKey> key) {
    String name = name(fileSystem, purpose);
    volumeTable.requireWithinLimits(name, 1, sizeBytes);
    // No request id is blank, so no request to create a volume can match this one.
    VolumeRecord volume =
        VolumeRecord.create(
            id,
            "",
            new NewVolume(name, sizeBytes, Geometry.BLOCK_BYTES, false, pool),
            context.now());
    List<Change> changes = new ArrayList<>(List.of(new Change.Put(volume)));
    key.ifPresent(wrapped -> changes.add(new Change.Put(new VolumeKeyRecord(id, wrapped))));
    changes.add(new Change.Put(attachmentTable.provision(id).published(List.of())));
    return changes;
  }

  /**
   * Hides a volume that a recovery has found, and gives it at least this size.
   *
   * @return empty if the recovery has found no such volume
   */
  public Optional<List<Change>> adopt(
      VolumeId id, long fileSystem, String purpose, long sizeBytes) {
    return volumeTable
        .volume(id)
        .filter(found -> found.requestId().equals(VolumeRecord.recoveredName(id)))
        .map(found -> {
          requireUnused(found);
          return hide(
              found.withSize(Math.max(sizeBytes, found.sizeBytes())), fileSystem, purpose, 0);
        });
  }

  private static String name(long fileSystem, String purpose) {
    return VolumeRecord.HIDDEN_PREFIX + fileSystem + "/" + purpose;
  }

  /** Gives a volume that has content to a file system, with at least this size. */
  public List<Change> hide(VolumeRecord volume, long fileSystem, String purpose, long sizeBytes) {
    VolumeRecord hidden = volume.named(name(fileSystem, purpose), "");
    List<Change> changes =
        new ArrayList<>(
            sizeBytes > hidden.sizeBytes()
                ? volumes.decideResize(hidden, sizeBytes).changes()
                : List.of(new Change.Put(hidden)));
    changes.add(new Change.Put(attachmentTable.provision(volume.id()).published(List.of())));
    return changes;
  }

  /**
   * A user's volume that {@link #hide} may take.
   *
   * @throws KurveException NOT_FOUND, IN_USE or INVALID_ARGUMENT
   */
  public VolumeRecord adoptable(VolumeId id, String pool, Optional<MasterKeyName> masterKey) {
    VolumeRecord volume =
        volumeTable
            .volume(id)
            .filter(one -> !one.isInternal())
            .orElseThrow(() -> VolumeRules.notFound(id.toString()));
    requireUnused(volume);
    SnapshotTable snapshots = context.table(SnapshotTable.class);
    if (snapshots.hasSnapshots(id) || !snapshots.firstId(id).equals(id)) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "volume "
              + volume.name()
              + " has snapshots or was rolled back, and can't become a part of a file system",
          "use a new volume");
    }
    if (volume.shared() || !volume.pool().equals(pool)) {
      throw VolumeRules.invalid(
          "volume " + volume.name() + " can't become a part of a file system in pool " + pool,
          "use a volume in that pool that is not shared");
    }
    if (!volumeTable.masterKeyOf(id).equals(masterKey)) {
      throw VolumeRules.invalid(
          "volume " + volume.name() + " is not encrypted as its file system is to be",
          "give the file system and its volumes the same master key, or none");
    }
    return volume;
  }

  private void requireUnused(VolumeRecord volume) {
    if (volume.state() != Volume.State.ACTIVE) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the file system's volume " + volume.name() + " is deleted",
          "restore it with `kurve volume undelete " + volume.name() + "`");
    }
    if (!entries(volume.id()).stream().allMatch(AttachmentEntry::fencing)) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "the file system's volume " + volume.name() + " is attached",
          "detach it first");
    }
  }

  public BackingVolume describe(VolumeId id) {
    return find(id).orElseThrow(() -> VolumeRules.notFound(id.toString()));
  }

  /** In any state, because snapshots can keep a destroyed volume. */
  public Optional<BackingVolume> find(VolumeId id) {
    return volumeTable
        .volume(id)
        .map(volume -> new BackingVolume(id, volume.name(), volume.sizeBytes()));
  }

  public boolean isActive(VolumeId id) {
    return volumeTable
        .volume(id)
        .filter(volume -> volume.state() == Volume.State.ACTIVE)
        .isPresent();
  }

  /** No change when the volume is large enough. */
  public List<Change> grow(VolumeId id, long sizeBytes) {
    VolumeRecord volume = volumes.active(id);
    if (sizeBytes <= volume.sizeBytes()) {
      return List.of();
    }
    VolumeRules.size(volume.name(), sizeBytes);
    if (volume.isFileSystemMetadata() && context.table(SnapshotTable.class).hasSnapshots(id)) {
      // Its full snapshot reserve grows by as much again.
      volumes
          .space(volume.pool())
          .refuseTooMuch(volume.name(), 2 * sizeBytes - volume.sizeBytes(), volume.sizeBytes());
    }
    return volumes.decideResize(volume, sizeBytes).changes();
  }

  public Optional<Publication> publication(VolumeId id) {
    return attachmentTable.provision(id).publications().stream().findFirst();
  }

  /** Whether a host has the volume open, or is still being fenced. */
  public boolean isAttached(VolumeId id) {
    return !entries(id).isEmpty();
  }

  public Change publish(VolumeId id, String host) {
    ProvisionRecord record = attachmentTable.provision(id);
    Publication publication = new Publication(record.epoch() + 1, host, new Access(false, false));
    return new Change.Put(record.published(List.of(publication)));
  }

  /** Call {@link #continueFences} when the changes are committed. */
  public List<Change> unpublish(VolumeId id) {
    return List.of(
        new Change.Put(attachmentTable.provision(id).published(List.of())),
        new Change.Put(
            new AttachmentsRecord(
                id, entries(id).stream().map(AttachmentEntry::nowFencing).toList())));
  }

  public void continueFences(VolumeId id) {
    entries(id).stream()
        .filter(AttachmentEntry::fencing)
        .forEach(entry -> fencing.carryOn(entry.id()));
  }

  /** Hands the volume to {@link Purge}. */
  public Change destroy(VolumeId id) {
    return new Change.Put(volumeTable.volume(id).orElseThrow().deleting());
  }

  private List<AttachmentEntry> entries(VolumeId id) {
    return attachmentTable.attachments(id).record().entries();
  }
}
