package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Restores backups into new volumes. The data goes into a volume with a temporary name, which gets
 * the wanted name only when it is complete.
 */
public final class BackupRestorer {
  private static final int NAME_CHARACTERS = 40;
  private static final int HASH_DIGITS = 12;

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
    try (Download download =
        new Download(repository, selection, key, cluster.id() + "/" + name, progress)) {
      return restore(download, name, pool);
    }
  }

  private Restored restore(Download download, String name, String pool) {
    Description.Shape shape = download.shape();
    try (TemporaryVolume target =
        new TemporaryVolume(cluster, createTemporary(name, pool, shape))) {
      BlockVolume volume = target.open();
      download.run((offset, range) ->
          TemporaryVolume.awaitIo(volume, volume.write(offset, ByteBuffer.wrap(range))));
      TemporaryVolume.awaitIo(volume, volume.flush());
      shape
          .formatted()
          .ifPresent(fileSystem -> await(cluster.recordFileSystem(volume, fileSystem)));
      return new Restored(download.backup(), target.keepAs(name));
    }
  }

  private Volume createTemporary(String name, String pool, Description.Shape shape) {
    VolumeAdmin volumes = cluster.volumes();
    String temporary = temporaryName(name);
    List<VolumeAdmin.VolumeUse> existing = await(volumes.list());
    if (existing.stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .anyMatch(volume -> volume.name().equals(name) && volume.state() == Volume.State.ACTIVE)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "volume " + name + " exists already",
          "restore under another name, or delete the volume first");
    }
    for (VolumeAdmin.VolumeUse leftover : existing) {
      if (leftover.volume().name().equals(temporary)) {
        leftover.attachments().forEach(attachment -> await(volumes.fence(attachment.id())));
        await(volumes.delete(leftover.volume().id(), Optional.of(Duration.ZERO)));
      }
    }
    return await(
        volumes.create(
            "restore-" + repository.newId(Stream.empty()),
            new VolumeAdmin.NewVolume(
                temporary, shape.sizeBytes(), shape.logicalBlockBytes(), shape.shared(), pool)));
  }

  /** The same for every attempt, so that an attempt finds what an interrupted one has left. */
  private static String temporaryName(String name) {
    return "restoring-%s-%s"
        .formatted(
            name.substring(0, Math.min(name.length(), NAME_CHARACTERS)),
            Sha256.hex(name.getBytes(StandardCharsets.UTF_8)).substring(0, HASH_DIGITS));
  }
}
