package io.kurve.protocol.control;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.protocol.convert.FileSystemMessages;
import io.kurve.protocol.convert.FileSystemSnapshotMessages;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.v1.AdoptFileSystemRequest;
import io.kurve.protocol.v1.CloneFileSystemRequest;
import io.kurve.protocol.v1.CreateFileSystemSnapshotsRequest;
import io.kurve.protocol.v1.FileSystemRef;
import io.kurve.protocol.v1.FileSystemSnapshotName;
import io.kurve.protocol.v1.FileSystemsGrpc;
import io.kurve.protocol.v1.ReleasePinRequest;
import io.kurve.protocol.v1.RollbackFileSystemRequest;
import io.kurve.protocol.v1.SnapshotRef;
import io.kurve.protocol.v1.UpgradeFileSystemRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The methods of {@link FileSystemSnapshots} on the wire; a part of {@link FileSystemMethods}. */
interface FileSystemSnapshotMethods extends FileSystemSnapshots {
  Caller mds();

  Rpc<FileSystems, CreateFileSystemSnapshotsRequest, Taken> CREATE_FILE_SYSTEM_SNAPSHOTS =
      Rpc.of(
          FileSystemsGrpc.getCreateFileSystemSnapshotsMethod(),
          (service, request) ->
              service.createFileSystemSnapshots(
                  request.getRequestId(), FileSystemSnapshotMessages.newSnapshots(request)),
          FileSystemSnapshotMessages::taken,
          FileSystemSnapshotMessages::taken);

  @Override
  default CompletionStage<Taken> createFileSystemSnapshots(
      String requestId, NewSnapshots snapshots) {
    return CREATE_FILE_SYSTEM_SNAPSHOTS.call(
        mds(), FileSystemSnapshotMessages.newSnapshots(requestId, snapshots));
  }

  Rpc<FileSystems, FileSystemRef, List<FileSystemSnapshot>> LIST_FILE_SYSTEM_SNAPSHOTS =
      Rpc.of(
          FileSystemsGrpc.getListFileSystemSnapshotsMethod(),
          (service, request) ->
              service.listFileSystemSnapshots(Optional.of(request.getId()).filter(id -> id != 0)),
          FileSystemSnapshotMessages::snapshots,
          FileSystemSnapshotMessages::snapshots);

  @Override
  default CompletionStage<List<FileSystemSnapshot>> listFileSystemSnapshots(
      Optional<Long> fileSystem) {
    return LIST_FILE_SYSTEM_SNAPSHOTS.call(
        mds(), FileSystemRef.newBuilder().setId(fileSystem.orElse(0L)).build());
  }

  Rpc<FileSystems, SnapshotRef, FileSystemSnapshot> FILE_SYSTEM_SNAPSHOT_BY_ID =
      Rpc.of(
          FileSystemsGrpc.getFileSystemSnapshotByIdMethod(),
          (service, request) -> service.fileSystemSnapshotById(Ids.snapshot(request.getId())),
          FileSystemSnapshotMessages::snapshot,
          FileSystemSnapshotMessages::snapshot);

  @Override
  default CompletionStage<FileSystemSnapshot> fileSystemSnapshotById(SnapshotId snapshot) {
    return FILE_SYSTEM_SNAPSHOT_BY_ID.call(
        mds(), SnapshotRef.newBuilder().setId(snapshot.value()).build());
  }

  Rpc<FileSystems, FileSystemSnapshotName, FileSystemSnapshot> FILE_SYSTEM_SNAPSHOT_BY_NAME =
      Rpc.of(
          FileSystemsGrpc.getFileSystemSnapshotByNameMethod(),
          (service, request) ->
              service.fileSystemSnapshotByName(request.getFileSystem(), request.getName()),
          FileSystemSnapshotMessages::snapshot,
          FileSystemSnapshotMessages::snapshot);

  @Override
  default CompletionStage<FileSystemSnapshot> fileSystemSnapshotByName(
      String fileSystem, String name) {
    return FILE_SYSTEM_SNAPSHOT_BY_NAME.call(
        mds(), FileSystemSnapshotName.newBuilder().setFileSystem(fileSystem).setName(name).build());
  }

  Rpc<FileSystems, SnapshotRef, Void> DELETE_FILE_SYSTEM_SNAPSHOT =
      Rpc.withoutResult(
          FileSystemsGrpc.getDeleteFileSystemSnapshotMethod(),
          (service, request) -> service.deleteFileSystemSnapshot(Ids.snapshot(request.getId())));

  @Override
  default CompletionStage<Void> deleteFileSystemSnapshot(SnapshotId snapshot) {
    return DELETE_FILE_SYSTEM_SNAPSHOT.call(
        mds(), SnapshotRef.newBuilder().setId(snapshot.value()).build());
  }

  Rpc<FileSystems, SnapshotRef, Void> DROP_BLOCK_SNAPSHOTS =
      Rpc.withoutResult(
          FileSystemsGrpc.getDropBlockSnapshotsMethod(),
          (service, request) -> service.dropBlockSnapshots(Ids.snapshot(request.getId())));

  @Override
  default CompletionStage<Void> dropBlockSnapshots(SnapshotId snapshot) {
    return DROP_BLOCK_SNAPSHOTS.call(
        mds(), SnapshotRef.newBuilder().setId(snapshot.value()).build());
  }

  Rpc<FileSystems, CloneFileSystemRequest, SharedFileSystem> CLONE_FILE_SYSTEM =
      Rpc.of(
          FileSystemsGrpc.getCloneFileSystemMethod(),
          (service, request) ->
              service.cloneFileSystem(
                  request.getRequestId(), FileSystemSnapshotMessages.newClone(request)),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  default CompletionStage<SharedFileSystem> cloneFileSystem(String requestId, NewClone clone) {
    return CLONE_FILE_SYSTEM
        .call(mds(), FileSystemSnapshotMessages.newClone(requestId, clone))
        .thenApply(made -> IgnoredSettings.checkEarlyReplies(clone.earlyReplies(), made));
  }

  Rpc<FileSystems, AdoptFileSystemRequest, SharedFileSystem> ADOPT_FILE_SYSTEM =
      Rpc.of(
          FileSystemsGrpc.getAdoptFileSystemMethod(),
          (service, request) ->
              service.adoptFileSystem(
                  request.getFileSystem().getRequestId(),
                  FileSystemSnapshotMessages.adoption(request)),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  default CompletionStage<SharedFileSystem> adoptFileSystem(String requestId, Adoption adoption) {
    return ADOPT_FILE_SYSTEM
        .call(mds(), FileSystemSnapshotMessages.adoption(requestId, adoption))
        .thenApply(
            made -> IgnoredSettings.checkEarlyReplies(adoption.fileSystem().earlyReplies(), made));
  }

  Rpc<FileSystems, RollbackFileSystemRequest, SharedFileSystem> ROLLBACK_FILE_SYSTEM =
      Rpc.of(
          FileSystemsGrpc.getRollbackFileSystemMethod(),
          (service, request) ->
              service.rollbackFileSystem(
                  request.getRequestId(), Ids.snapshot(request.getSnapshotId())),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  default CompletionStage<SharedFileSystem> rollbackFileSystem(
      String requestId, SnapshotId snapshot) {
    return ROLLBACK_FILE_SYSTEM.call(
        mds(),
        RollbackFileSystemRequest.newBuilder()
            .setRequestId(requestId)
            .setSnapshotId(snapshot.value())
            .build());
  }

  Rpc<FileSystems, FileSystemRef, SharedFileSystem> CURRENT_FILE_SYSTEM =
      Rpc.of(
          FileSystemsGrpc.getCurrentFileSystemMethod(),
          (service, request) -> service.currentFileSystem(request.getId()),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  default CompletionStage<SharedFileSystem> currentFileSystem(long id) {
    return CURRENT_FILE_SYSTEM.call(mds(), FileSystemRef.newBuilder().setId(id).build());
  }

  Rpc<FileSystems, FileSystemRef, Void> FLATTEN_FILE_SYSTEM =
      Rpc.withoutResult(
          FileSystemsGrpc.getFlattenFileSystemMethod(),
          (service, request) -> service.flattenFileSystem(request.getId()));

  @Override
  default CompletionStage<Void> flattenFileSystem(long id) {
    return FLATTEN_FILE_SYSTEM.call(mds(), FileSystemRef.newBuilder().setId(id).build());
  }

  Rpc<FileSystems, UpgradeFileSystemRequest, SharedFileSystem> UPGRADE_FILE_SYSTEM =
      Rpc.of(
          FileSystemsGrpc.getUpgradeFileSystemMethod(),
          (service, request) ->
              service.upgradeFileSystem(
                  request.getId(),
                  request.hasMaxFormat()
                      ? request.getMaxFormat()
                      : SharedFileSystem.FORMAT_WITH_SNAPSHOTS),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  default CompletionStage<SharedFileSystem> upgradeFileSystem(long id, int maxFormat) {
    return UPGRADE_FILE_SYSTEM.call(
        mds(), UpgradeFileSystemRequest.newBuilder().setId(id).setMaxFormat(maxFormat).build());
  }

  Rpc<FileSystems, ReleasePinRequest, Void> RELEASE_PIN =
      Rpc.withoutResult(
          FileSystemsGrpc.getReleasePinMethod(),
          (service, request) -> service.releasePin(request.getFileSystem(), request.getPin()));

  @Override
  default CompletionStage<Void> releasePin(long fileSystem, long pin) {
    return RELEASE_PIN.call(
        mds(), ReleasePinRequest.newBuilder().setFileSystem(fileSystem).setPin(pin).build());
  }

  List<MdsMethods.Row<FileSystems>> ROWS =
      List.of(
          CREATE_FILE_SYSTEM_SNAPSHOTS.requires(Precondition.READY),
          LIST_FILE_SYSTEM_SNAPSHOTS.requires(Precondition.READY),
          FILE_SYSTEM_SNAPSHOT_BY_ID.requires(Precondition.READY),
          FILE_SYSTEM_SNAPSHOT_BY_NAME.requires(Precondition.READY),
          DELETE_FILE_SYSTEM_SNAPSHOT.requires(Precondition.READY),
          DROP_BLOCK_SNAPSHOTS.requires(Precondition.READY),
          CLONE_FILE_SYSTEM.requires(Precondition.READY),
          ADOPT_FILE_SYSTEM.requires(Precondition.READY),
          ROLLBACK_FILE_SYSTEM.requires(Precondition.READY),
          CURRENT_FILE_SYSTEM.requires(Precondition.READY),
          FLATTEN_FILE_SYSTEM.requires(Precondition.READY),
          UPGRADE_FILE_SYSTEM.requires(Precondition.READY),
          RELEASE_PIN.requires(Precondition.READY));
}
