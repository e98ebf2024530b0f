package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Removes what unfinished restores and imports have left (rule R14). Their volumes go first. A new
 * file system's prefix derives from its staged metadata volume, so without that volume no command
 * can complete the file system, and its objects and keep marks are garbage.
 */
public final class AbandonedRestores {
  /** An empty object that is in a new prefix from before its first write until its adoption. */
  private static final String MARKER = "restoring";

  /** The object that a metaserver writes when it serves the file system (ADR 095). */
  private static final String OWNER = "owner";

  private final FileSystemTarget target;
  private final ClusterAccess cluster;

  public AbandonedRestores(FileSystemTarget target) {
    this.target = target;
    this.cluster = target.cluster();
  }

  static void mark(Repository bucket, FileSystemPrefix prefix) {
    bucket.put(prefix.folder(bucket, "").key(MARKER), new byte[0]);
  }

  /** A marker that stays is harmless, so a failure does not fail the finished restore. */
  static void unmark(Repository bucket, FileSystemPrefix prefix, Progress progress) {
    try {
      bucket.delete(prefix.folder(bucket, "").key(MARKER));
    } catch (KurveException failure) {
      progress.warn("the restore's empty marker stays in the bucket: " + failure.text());
    }
  }

  /** Ends all attempts to restore or import under this name. Returns the deleted volumes' names. */
  public List<String> deleteVolumesOf(String name) {
    return delete(use ->
        use.volume().name().equals(RestoreVolumeNames.partial(name))
            || (isStagedFor(name, use) && (isIdle(use) || RestoreVolumeNames.isUnambiguous(name))));
  }

  /** Deletes the earlier attempts of a restore that has succeeded. */
  public List<String> deleteSuperseded(String name) {
    return delete(
        use -> RestoreVolumeNames.isUnambiguous(name) && isIdle(use) && isStagedFor(name, use));
  }

  /** Moves a standby to the recycle bin, with its snapshots. */
  public List<String> deleteStandby(String name) {
    String standby = RestoreVolumeNames.standby(name);
    return StandbyPoint.deleteStandbys(cluster.volumes(), cluster.snapshots(), standby::equals)
        ? List.of(standby)
        : List.of();
  }

  private static boolean isIdle(VolumeAdmin.VolumeUse use) {
    return use.attachments().stream().noneMatch(one -> one.state() == Attachment.State.OPEN);
  }

  private static boolean isStagedFor(String name, VolumeAdmin.VolumeUse use) {
    return RestoreVolumeNames.isStagedFor(name, use.volume().name());
  }

  private List<String> delete(Predicate<VolumeAdmin.VolumeUse> which) {
    List<String> deleted = new ArrayList<>();
    for (VolumeAdmin.VolumeUse use : await(cluster.volumes().list())) {
      if (use.volume().state() == Volume.State.ACTIVE && which.test(use)) {
        use.attachments().forEach(attachment -> await(cluster.volumes().fence(attachment.id())));
        // The restore may have completed meanwhile, and then the volume is the user's.
        if (StandbyVolume.active(await(cluster.volumes().list()), use.volume().name())
            .filter(still -> still.volume().id().equals(use.volume().id()))
            .isPresent()) {
          await(cluster.volumes().delete(use.volume().id(), Optional.of(Duration.ZERO)));
          deleted.add(use.volume().name());
        }
      }
    }
    return deleted;
  }

  /**
   * Deletes the objects and keep marks of restores whose volumes are gone. Returns their prefixes.
   */
  public List<String> collect(Repository bucket) {
    // In this order: a prefix is written after its volume exists, and an adoption replaces the
    // volume.
    List<FileSystemPrefix> all = FileSystemPrefix.allIn(bucket);
    Set<UUID> inUse = new HashSet<>();
    await(cluster.volumes().list()).stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .filter(volume -> volume.state() != Volume.State.DELETING)
        .forEach(volume -> inUse.add(StagedFileSystem.prefixOf(cluster.id(), volume).uuid()));
    target.fileSystems().forEach(fileSystem -> inUse.add(fileSystem.uuid()));
    List<String> deleted = new ArrayList<>();
    for (FileSystemPrefix prefix : all) {
      Repository folder = prefix.folder(bucket, "");
      if (prefix.cluster().equals(cluster.id())
          && !inUse.contains(prefix.uuid())
          && has(folder, MARKER)
          && !has(folder, OWNER)) {
        bucket.workers().forEach(all, new KeepMarks(bucket, prefix)::removeFrom);
        deletePrefix(bucket, prefix);
        deleted.add(folder.key(""));
      }
    }
    return deleted;
  }

  /** The marker goes last, so that an interrupted deletion is continued. */
  static void deletePrefix(Repository bucket, FileSystemPrefix prefix) {
    Repository folder = prefix.folder(bucket, "");
    folder.deleteAllBut(folder.key(MARKER));
    folder.delete(folder.key(MARKER));
  }

  private static boolean has(Repository folder, String object) {
    return folder.list(folder.key(object), "", 1).contains(folder.key(object));
  }
}
