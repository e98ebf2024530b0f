package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A volume that one backup or restore has created and opened. Closing destroys it, unless it is
 * kept.
 */
final class TemporaryVolume implements AutoCloseable {
  /** The client waits for a quorum without limit, but a command must end. */
  private static final Duration STALL_LIMIT = Duration.ofMinutes(5);

  private final ClusterAccess cluster;
  private final Volume created;
  private final boolean canBeRenamed;
  private @Nullable BlockVolume opened;
  private boolean kept;

  TemporaryVolume(ClusterAccess cluster, Volume created) {
    this(cluster, created, true);
  }

  private TemporaryVolume(ClusterAccess cluster, Volume created, boolean canBeRenamed) {
    this.cluster = cluster;
    this.created = created;
    this.canBeRenamed = canBeRenamed;
  }

  /** For the reader of a snapshot, which never becomes a user's volume. */
  static TemporaryVolume ofReader(ClusterAccess cluster, Volume reader) {
    return new TemporaryVolume(cluster, reader, false);
  }

  BlockVolume open() {
    BlockVolume volume = await(cluster.open(created.name()));
    opened = volume;
    if (!volume.volume().id().equals(created.id())) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "another command has replaced volume " + created.name(),
          "run only one such command at a time");
    }
    return volume;
  }

  static void awaitIo(BlockVolume volume, CompletionStage<Void> request) {
    if (!Stages.ends(request, STALL_LIMIT)) {
      String text =
          "volume %s has not answered for %s"
              .formatted(volume.volume().name(), TimeSpan.toHuman(STALL_LIMIT));
      volume.abort(text);
      throw new KurveException(
          ErrorCode.DEADLINE_EXCEEDED,
          text,
          "look for a full pool or a lost quorum in `kurve cluster status`, then repeat the command");
    }
    await(request);
  }

  /**
   * Keeps the volume under another name. The MDS renames a volume only as it leaves the recycle
   * bin, so the volume passes through there.
   */
  Volume keepAs(String name, Duration retentionIfInterrupted) {
    detach();
    await(cluster.volumes().delete(created.id(), Optional.of(retentionIfInterrupted)));
    Volume renamed = await(cluster.volumes().undelete(created.id(), name));
    kept = true;
    return renamed;
  }

  /** Whether closing leaves the volume for a later command. */
  void setKept(boolean kept) {
    this.kept = kept;
  }

  private void detach() {
    if (opened != null) {
      await(opened.close());
      opened = null;
    }
  }

  @Override
  public void close() {
    detach();
    // After an unknown outcome of the renaming, the volume may be the user's already.
    if (!kept && !(canBeRenamed && isRenamed())) {
      await(cluster.volumes().delete(created.id(), Optional.of(Duration.ZERO)));
    }
  }

  private boolean isRenamed() {
    return await(cluster.volumes().list()).stream()
        .map(VolumeAdmin.VolumeUse::volume)
        .anyMatch(
            volume -> volume.id().equals(created.id()) && !volume.name().equals(created.name()));
  }
}
