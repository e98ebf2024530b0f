package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Progress;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The volumes of a file system that is being imported or restored. Their names, and the new file
 * system's UUID, are the same for every attempt, so a repeated command continues an interrupted
 * one.
 */
final class StagedFileSystem {
  private final FileSystemTarget target;
  private final ClusterAccess cluster;
  private final FileSystems.NewFileSystem wanted;

  private final Progress progress;
  private final String namePrefix;

  StagedFileSystem(
      FileSystemTarget target,
      FileSystems.NewFileSystem wanted,
      BackupId backup,
      Progress progress) {
    this.target = target;
    this.cluster = target.cluster();
    this.wanted = wanted;

    this.progress = progress;
    String name = wanted.name();
    String attempt =
        name
            + " "
            + backup
            + " "
            + wanted.pool()
            + wanted.masterKey().map(master -> " " + master).orElse("");
    this.namePrefix = RestoreVolumeNames.stagedPrefix(name, attempt);
  }

  /**
   * Restores the metadata, and adopts it once the data is in place.
   *
   * @param prepare puts the data in place for the given prefix and metadata volume, and returns the
   *     data volume if any
   * @param undo takes back what {@code prepare} did in the bucket, after a failure that is final
   */
  SharedFileSystem create(
      Repository repository,
      Download metadata,
      List<Ancestry.Ancestor> ancestors,
      BiFunction<FileSystemPrefix, Volume, Optional<VolumeId>> prepare,
      Consumer<FileSystemPrefix> undo) {
    requireFreeName();
    if (wanted.earlyReplies()) {
      // The MDS would refuse only after the copy.
      ClusterFormat.requireEarlyReplySupport(target.clusterFormat(), wanted.name());
    }
    Volume volume = restore(repository, metadata, "metadata");
    FileSystemPrefix prefix = prefixOf(cluster.id(), volume);
    try {
      return target.adopt(
          new FileSystemSnapshots.Adoption(
              wanted, prefix.uuid(), volume.id(), prepare.apply(prefix, volume), ancestors));
    } catch (KurveException failure) {
      if (BackupRestorer.isPermanent(failure) || failure.code() == ErrorCode.INVALID_ARGUMENT) {
        try {
          discard(prefix, undo);
        } catch (KurveException unfinished) {
          progress.warn("the failed command could not clean up: " + unfinished.oneLine());
        }
      }
      throw failure;
    }
  }

  static FileSystemPrefix prefixOf(ClusterId cluster, Volume metadata) {
    String identity = cluster + " " + metadata.id() + " " + metadata.created();
    return new FileSystemPrefix(
        cluster, UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8)));
  }

  private void requireFreeName() {
    if (target.fileSystems().stream()
        .filter(one -> one.name().equals(wanted.name()))
        .map(SharedFileSystem::state)
        .anyMatch(state ->
            state == SharedFileSystem.State.READY || state == SharedFileSystem.State.CREATING)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "file system " + wanted.name() + " exists already",
          "choose another name (for `fs import`, with --as), or delete the file system first");
    }
  }

  Volume restore(Repository repository, Download backup, String part) {
    String name = namePrefix + part;
    return staged()
        .filter(volume -> volume.name().equals(name))
        .findFirst()
        .orElseGet(() ->
            new BackupRestorer(repository, cluster)
                .restore(
                    backup,
                    name,
                    wanted.pool(),
                    new EncryptedVolumes.Choice(wanted.masterKey(), false),
                    progress)
                .volume());
  }

  /** Fences an interrupted attempt that still has the volume open. */
  void read(Volume staged, Consumer<BlockVolume> reader) {
    await(cluster.volumes().list()).stream()
        .filter(use -> use.volume().id().equals(staged.id()))
        .flatMap(use -> use.attachments().stream())
        .forEach(attachment -> await(cluster.volumes().fence(attachment.id())));
    try (TemporaryVolume volume = new TemporaryVolume(cluster, staged)) {
      volume.setKept(true);
      reader.accept(volume.open());
    }
  }

  /** Once the volumes are gone, no other command can make a file system with this prefix. */
  private void discard(FileSystemPrefix prefix, Consumer<FileSystemPrefix> undo) {
    staged()
        .forEach(
            volume -> await(cluster.volumes().delete(volume.id(), Optional.of(Duration.ZERO))));
    if (target.fileSystems().stream()
        .noneMatch(one ->
            one.uuid().equals(prefix.uuid()) && one.state() != SharedFileSystem.State.PURGING)) {
      undo.accept(prefix);
    }
  }

  private Stream<Volume> staged() {
    return await(cluster.volumes().list()).stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .filter(volume -> volume.state() == Volume.State.ACTIVE)
        .filter(volume -> volume.name().startsWith(namePrefix));
  }
}
