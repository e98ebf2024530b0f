package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import java.util.Optional;

/**
 * Names a shared file system among those of all clusters, for ever: {@code CLUSTER-UUID:fs:NUMBER}.
 * It is what a PersistentVolume keeps. No {@link VolumeHandle} has this form.
 */
public record FileSystemHandle(ClusterId cluster, long id) {

  private static final String MARK = ":fs:";

  /** Empty when no file system can have it. */
  public static Optional<FileSystemHandle> parse(String text) {
    return Optional.of(text)
        .filter(marked -> marked.contains(MARK))
        .flatMap(marked -> VolumeHandle.parse(marked.replace(MARK, ":")))
        .map(parts -> new FileSystemHandle(parts.cluster(), parts.volume().value()));
  }

  @Override
  public String toString() {
    return cluster + MARK + id;
  }
}
