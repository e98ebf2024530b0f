package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Refuses every call about snapshots, because all file systems have format 1. */
interface NoSnapshots extends FileSystemSnapshots {
  @Override
  default CompletionStage<Taken> createFileSystemSnapshots(
      String requestId, NewSnapshots snapshots) {
    return unsupported();
  }

  @Override
  default CompletionStage<List<FileSystemSnapshot>> listFileSystemSnapshots(
      Optional<Long> fileSystem) {
    return unsupported();
  }

  @Override
  default CompletionStage<FileSystemSnapshot> fileSystemSnapshotById(SnapshotId snapshot) {
    return unsupported();
  }

  @Override
  default CompletionStage<FileSystemSnapshot> fileSystemSnapshotByName(
      String fileSystem, String name) {
    return unsupported();
  }

  @Override
  default CompletionStage<Void> deleteFileSystemSnapshot(SnapshotId snapshot) {
    return unsupported();
  }

  @Override
  default CompletionStage<Void> dropBlockSnapshots(SnapshotId snapshot) {
    return unsupported();
  }

  @Override
  default CompletionStage<SharedFileSystem> cloneFileSystem(String requestId, NewClone clone) {
    return unsupported();
  }

  @Override
  default CompletionStage<SharedFileSystem> adoptFileSystem(String requestId, Adoption adoption) {
    return unsupported();
  }

  @Override
  default CompletionStage<SharedFileSystem> rollbackFileSystem(
      String requestId, SnapshotId snapshot) {
    return unsupported();
  }

  @Override
  default CompletionStage<SharedFileSystem> currentFileSystem(long id) {
    return unsupported();
  }

  @Override
  default CompletionStage<Void> flattenFileSystem(long id) {
    return unsupported();
  }

  @Override
  default CompletionStage<SharedFileSystem> upgradeFileSystem(long id) {
    return unsupported();
  }

  @Override
  default CompletionStage<Void> releasePin(long fileSystem, long pin) {
    return unsupported();
  }

  static <T> CompletionStage<T> unsupported() {
    return java.util.concurrent.CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED,
            "this MDS takes no snapshots of file systems",
            "upgrade the MDS"));
  }
}
