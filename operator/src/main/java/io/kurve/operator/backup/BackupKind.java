package io.kurve.operator.backup;

import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;

/** What a claim is backed up as, or restored from. The annotations of Jobs store these names. */
enum BackupKind {
  VOLUME,
  FILE_SYSTEM,
  RECOVERY_POINT;

  static BackupKind of(StorageHandle handle) {
    return switch (handle) {
      case VolumeHandle _ -> VOLUME;
      case FileSystemHandle _ -> FILE_SYSTEM;
    };
  }

  boolean isShared() {
    return this != VOLUME;
  }
}
