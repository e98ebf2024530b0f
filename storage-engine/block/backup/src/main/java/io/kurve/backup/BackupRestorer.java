package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.MasterKeyName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Restores backups into new volumes. The data goes into a volume with a temporary name, which gets
 * the wanted name only when it is complete. An interrupted restore leaves that volume, and the next
 * restore of the same backup continues in it.
 */
public final class BackupRestorer {
  /** Repeating the command does not help after these, so the partial volume is deleted. */
  private static final Set<ErrorCode> PERMANENT =
      Set.of(
          ErrorCode.BAD_STORE,
          ErrorCode.NOT_FOUND,
          ErrorCode.ALREADY_EXISTS,
          ErrorCode.UNSUPPORTED,
          ErrorCode.DATA_LOST);

  public record Restored(Backup backup, Volume volume) {}

  private final Repository repository;
  private final ClusterAccess cluster;

  public BackupRestorer(Repository repository, ClusterAccess cluster) {
    this.repository = repository;
    this.cluster = cluster;
  }

  /**
   * @param name a valid volume name
   */
  public Restored restore(
      Selection selection, String name, Optional<EncryptionKey> key, Progress progress) {
    return restore(selection, name, Pool.DEFAULT, key, progress);
  }

  /** The same into a pool of the caller's choice; a backup does not record its volume's pool. */
  public Restored restore(
      Selection selection,
      String name,
      String pool,
      Optional<EncryptionKey> key,
      Progress progress) {
    return restore(selection, name, pool, key, EncryptedVolumes.Choice.NONE, progress);
  }

  /** The same, optionally into an encrypted volume, which gets a new data key. */
  public Restored restore(
      Selection selection,
      String name,
      String pool,
      Optional<EncryptionKey> key,
      EncryptedVolumes.Choice encryption,
      Progress progress) {
    try (Download download =
        new Download(repository, selection, key, cluster.id() + "/" + name, progress)) {
      return restore(download, name, pool, encryption, progress);
    } catch (KurveException failure) {
      if (isPermanent(failure)) {
        try {
          warnOfLeftovers(
              use -> use.volume().name().equals(RestoreVolumeNames.partial(name)), progress);
        } catch (KurveException unlisted) {
          failure.addSuppressed(unlisted);
        }
      }
      throw failure;
    }
  }

  /** For a caller that holds the backup's lease already. */
  Restored restore(
      Download download,
      String name,
      String pool,
      EncryptedVolumes.Choice encryption,
      Progress progress) {
    EncryptedVolumes.requireConsent(download.description(), encryption);
    warnOfLeftovers(
        use ->
            use.attachments().isEmpty()
                && !use.volume().name().equals(RestoreVolumeNames.partial(name)),
        progress);
    return restore(download, name, pool, encryption.masterKey());
  }

  static boolean isPermanent(KurveException failure) {
    return PERMANENT.contains(failure.code());
  }

  /** Deletes none, because a mistyped backup name must not cost an almost complete restore. */
  private void warnOfLeftovers(Predicate<VolumeAdmin.VolumeUse> which, Progress progress) {
    await(cluster.volumes().list()).stream()
        .filter(use -> use.volume().state() == Volume.State.ACTIVE && which.test(use))
        .map(use -> use.volume().name())
        .filter(RestoreVolumeNames::isPartial)
        .forEach(name ->
            progress.warn(
                "volume %s of an unfinished restore takes space — repeat that restore, or run `kurve volume delete %s --retention 0`; otherwise it is deleted after a week"
                    .formatted(name, name)));
  }

  private Restored restore(
      Download download, String name, String pool, Optional<MasterKeyName> masterKey) {
    Description.Shape shape = download.shape();
    VolumeAdmin.NewVolume wanted =
        new VolumeAdmin.NewVolume(
            RestoreVolumeNames.partial(name),
            shape.sizeBytes(),
            shape.logicalBlockBytes(),
            shape.shared(),
            pool,
            masterKey);
    return takeOverLeftover(name, wanted)
        .flatMap(leftover -> fill(download, leftover, name, true))
        .or(() -> fill(download, create(wanted), name, false))
        .orElseThrow();
  }

  private Volume create(VolumeAdmin.NewVolume wanted) {
    return await(
        cluster
            .volumes()
            .create(RestoreVolumeNames.REQUEST_PREFIX + repository.newId(Stream.empty()), wanted));
  }

  /** Empty if the volume is a leftover that cannot be resumed. It is deleted then. */
  private Optional<Restored> fill(
      Download download, Volume partial, String name, boolean isLeftover) {
    try (TemporaryVolume target = new TemporaryVolume(cluster, partial)) {
      target.setKept(true);
      try {
        BlockVolume volume = target.open();
        if (partial.shared()) {
          fenceOthers(volume);
        }
        RestoreWriter writer = new RestoreWriter(volume, download);
        if (isLeftover && !writer.resume()) {
          target.setKept(false);
          return Optional.empty();
        }
        writer.run();
        download
            .shape()
            .formatted()
            .ifPresent(fileSystem -> await(cluster.recordFileSystem(volume, fileSystem)));
        return Optional.of(
            new Restored(download.backup(), target.keepAs(name, Duration.ofHours(1))));
      } catch (KurveException failure) {
        if (isPermanent(failure)) {
          target.setKept(false);
          throw failure;
        }
        throw resumable(failure, partial);
      }
    }
  }

  private static KurveException resumable(KurveException failure, Volume partial) {
    String remedy = "repeat the restore to resume it, or delete volume " + partial.name();
    return new KurveException(
        failure.code(),
        failure.text(),
        failure.cure().isEmpty() ? remedy : failure.cure() + "; " + remedy,
        failure);
  }

  /** A second command could write its resume point over the first block of the finished volume. */
  private void fenceOthers(BlockVolume volume) {
    await(cluster.volumes().list()).stream()
        .filter(use -> use.volume().id().equals(volume.volume().id()))
        .flatMap(use -> use.attachments().stream())
        .filter(attachment -> !attachment.id().equals(volume.attachment()))
        .forEach(attachment -> await(cluster.volumes().fence(attachment.id())));
  }

  /** Fences earlier attempts, and deletes their volumes unless one is what is wanted. */
  private Optional<Volume> takeOverLeftover(String name, VolumeAdmin.NewVolume wanted) {
    VolumeAdmin volumes = cluster.volumes();
    List<VolumeAdmin.VolumeUse> existing = await(volumes.list());
    if (existing.stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .anyMatch(volume -> volume.name().equals(name) && volume.state() == Volume.State.ACTIVE)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "volume " + name + " exists already",
          "restore under another name, or delete the volume first");
    }
    Optional<Volume> fitting = Optional.empty();
    for (VolumeAdmin.VolumeUse use : existing) {
      Volume leftover = use.volume();
      if (leftover.name().equals(wanted.name())) {
        use.attachments().forEach(attachment -> await(volumes.fence(attachment.id())));
        if (leftover.state() == Volume.State.ACTIVE
            && leftover.sizeBytes() == wanted.sizeBytes()
            && leftover.pool().equals(wanted.pool())
            && leftover.masterKey().equals(wanted.masterKey())) {
          fitting = Optional.of(leftover);
        } else {
          await(volumes.delete(leftover.id(), Optional.of(Duration.ZERO)));
        }
      }
    }
    return fitting;
  }
}
