package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import java.util.Optional;

/** What a PersistentVolume of Kurve's stands for. {@code toString} gives the text that it keeps. */
public sealed interface StorageHandle permits VolumeHandle, FileSystemHandle {
  ClusterId cluster();

  /** Empty when the text is a handle of neither kind. */
  static Optional<StorageHandle> parse(String text) {
    return VolumeHandle.parse(text)
        .map(StorageHandle.class::cast)
        .or(() -> FileSystemHandle.parse(text));
  }
}
