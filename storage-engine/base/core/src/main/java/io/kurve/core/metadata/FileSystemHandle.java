package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import java.util.Optional;

/**
 * Names a shared file system among those of all clusters, for ever: {@code CLUSTER-UUID:fs:NUMBER}.
 * It is what a PersistentVolume keeps. No {@link VolumeHandle} has this form.
 *
 * @param id the first that the file system had; a rollback gives it another
 */
public record FileSystemHandle(ClusterId cluster, long id) implements StorageHandle {

  private static final String MARK = ":fs:";

  /** Empty when no file system can have it. */
  public static Optional<FileSystemHandle> parse(String text) {
    return Optional.of(text)
        .filter(marked -> marked.contains(MARK))
        .flatMap(marked -> VolumeHandle.parse(marked.replace(MARK, ":")))
        .map(parts -> new FileSystemHandle(parts.cluster(), parts.volume().value()));
  }

  /**
   * The file system in any state, after all its rollbacks.
   *
   * @throws KurveException NOT_FOUND once it has been destroyed
   */
  public SharedFileSystem resolve(FileSystems mds) {
    try {
      return Stages.await(mds.currentFileSystem(id));
    } catch (KurveException e) {
      if (e.code() != ErrorCode.UNSUPPORTED) {
        throw e;
      }
      return Stages.await(mds.fileSystemById(id)); // an MDS of a release without rollbacks
    }
  }

  @Override
  public String toString() {
    return cluster + MARK + id;
  }
}
