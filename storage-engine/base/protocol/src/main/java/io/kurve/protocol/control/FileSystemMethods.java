package io.kurve.protocol.control;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.convert.FileSystemMessages;
import io.kurve.protocol.convert.HostReportMessages;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.v1.CreateFileSystemRequest;
import io.kurve.protocol.v1.DeleteFileSystemRequest;
import io.kurve.protocol.v1.FileSystemName;
import io.kurve.protocol.v1.FileSystemNoticesRequest;
import io.kurve.protocol.v1.FileSystemRef;
import io.kurve.protocol.v1.FileSystemsGrpc;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.PurgeFileSystemRequest;
import io.kurve.protocol.v1.RecoverFileSystemRequest;
import io.kurve.protocol.v1.ReportHostRequest;
import io.kurve.protocol.v1.ResizeFileSystemRequest;
import io.kurve.protocol.v1.RestoreFileSystemRequest;
import io.kurve.protocol.v1.UnwrapKeyRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The methods of {@link FileSystems} on the wire, and their client stub. */
record FileSystemMethods(Caller mds) implements FileSystems, FileSystemSnapshotMethods {
  private static final Rpc<FileSystems, CreateFileSystemRequest, SharedFileSystem>
      CREATE_FILE_SYSTEM =
          Rpc.of(
              FileSystemsGrpc.getCreateFileSystemMethod(),
              (service, request) ->
                  service.createFileSystem(
                      request.getRequestId(), FileSystemMessages.create(request)),
              FileSystemMessages::fileSystem,
              FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> createFileSystem(
      String requestId, NewFileSystem wanted) {
    return CREATE_FILE_SYSTEM
        .call(mds, FileSystemMessages.create(requestId, wanted))
        .thenApply(made -> IgnoredSettings.check(wanted, made));
  }

  private static final Rpc<FileSystems, FileSystemName, SharedFileSystem> FILE_SYSTEM_BY_NAME =
      Rpc.of(
          FileSystemsGrpc.getFileSystemByNameMethod(),
          (service, request) -> service.fileSystemByName(request.getName()),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> fileSystemByName(String name) {
    return FILE_SYSTEM_BY_NAME.call(mds, FileSystemName.newBuilder().setName(name).build());
  }

  private static final Rpc<FileSystems, FileSystemRef, SharedFileSystem> FILE_SYSTEM_BY_ID =
      Rpc.of(
          FileSystemsGrpc.getFileSystemByIdMethod(),
          (service, request) -> service.fileSystemById(request.getId()),
          FileSystemMessages::fileSystem,
          FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> fileSystemById(long id) {
    return FILE_SYSTEM_BY_ID.call(mds, FileSystemRef.newBuilder().setId(id).build());
  }

  private static final Rpc<FileSystems, Nothing, List<SharedFileSystem>> LIST_FILE_SYSTEMS =
      Rpc.of(
          FileSystemsGrpc.getListFileSystemsMethod(),
          (service, _) -> service.listFileSystems(),
          FileSystemMessages::fileSystems,
          FileSystemMessages::fileSystems);

  @Override
  public CompletionStage<List<SharedFileSystem>> listFileSystems() {
    return LIST_FILE_SYSTEMS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<FileSystems, ResizeFileSystemRequest, SharedFileSystem>
      RESIZE_FILE_SYSTEM =
          Rpc.of(
              FileSystemsGrpc.getResizeFileSystemMethod(),
              (service, request) ->
                  service.resizeFileSystem(request.getId(), request.getQuotaBytes()),
              FileSystemMessages::fileSystem,
              FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> resizeFileSystem(long id, long quotaBytes) {
    return RESIZE_FILE_SYSTEM.call(
        mds, ResizeFileSystemRequest.newBuilder().setId(id).setQuotaBytes(quotaBytes).build());
  }

  private static final Rpc<FileSystems, DeleteFileSystemRequest, Void> DELETE_FILE_SYSTEM =
      Rpc.withoutResult(
          FileSystemsGrpc.getDeleteFileSystemMethod(),
          (service, request) ->
              service.deleteFileSystem(
                  request.getId(), FileSystemMessages.retention(request), request.getForce()));

  @Override
  public CompletionStage<Void> deleteFileSystem(
      long id, Optional<Duration> retention, boolean force) {
    return DELETE_FILE_SYSTEM.call(mds, FileSystemMessages.delete(id, retention, force));
  }

  private static final Rpc<FileSystems, RestoreFileSystemRequest, SharedFileSystem>
      RESTORE_FILE_SYSTEM =
          Rpc.of(
              FileSystemsGrpc.getRestoreFileSystemMethod(),
              (service, request) -> service.restoreFileSystem(request.getId(), request.getName()),
              FileSystemMessages::fileSystem,
              FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> restoreFileSystem(long id, String name) {
    return RESTORE_FILE_SYSTEM.call(
        mds, RestoreFileSystemRequest.newBuilder().setId(id).setName(name).build());
  }

  private static final Rpc<FileSystems, PurgeFileSystemRequest, Void> PURGE_FILE_SYSTEM =
      Rpc.withoutResult(
          FileSystemsGrpc.getPurgeFileSystemMethod(),
          (service, request) -> service.purgeFileSystem(request.getId(), request.getKeepObjects()));

  @Override
  public CompletionStage<Void> purgeFileSystem(long id, boolean keepObjects) {
    return PURGE_FILE_SYSTEM.call(
        mds, PurgeFileSystemRequest.newBuilder().setId(id).setKeepObjects(keepObjects).build());
  }

  private static final Rpc<FileSystems, FileSystemRef, HostAndPort> LOCATE =
      Rpc.of(
          FileSystemsGrpc.getLocateMethod(),
          (service, request) -> service.locate(request.getId()),
          PlaceMessages::address,
          PlaceMessages::address);

  @Override
  public CompletionStage<HostAndPort> locate(long id) {
    return LOCATE.call(mds, FileSystemRef.newBuilder().setId(id).build());
  }

  private static final Rpc<FileSystems, RecoverFileSystemRequest, SharedFileSystem>
      RECOVER_FILE_SYSTEM =
          Rpc.of(
              FileSystemsGrpc.getRecoverFileSystemMethod(),
              (service, request) ->
                  service.recoverFileSystem(
                      FileSystemMessages.fileSystem(request.getCopy()), request.getName()),
              FileSystemMessages::fileSystem,
              FileSystemMessages::fileSystem);

  @Override
  public CompletionStage<SharedFileSystem> recoverFileSystem(SharedFileSystem copy, String name) {
    return RECOVER_FILE_SYSTEM.call(
        mds,
        RecoverFileSystemRequest.newBuilder()
            .setCopy(FileSystemMessages.fileSystem(copy))
            .setName(name)
            .build());
  }

  private static final Rpc<FileSystems, ReportHostRequest, Void> REPORT_HOST =
      Rpc.withoutResult(
          FileSystemsGrpc.getReportHostMethod(),
          (service, request) -> service.reportHost(HostReportMessages.report(request)));

  @Override
  public CompletionStage<Void> reportHost(HostReport report) {
    return REPORT_HOST.call(mds, HostReportMessages.report(report));
  }

  private static final Rpc<FileSystems, FileSystemNoticesRequest, List<Reason>>
      FILE_SYSTEM_NOTICES =
          Rpc.of(
              FileSystemsGrpc.getFileSystemNoticesMethod(),
              (service, request) ->
                  service.fileSystemNotices(
                      Optional.of(request.getFileSystem()).filter(name -> !name.isEmpty())),
              HostReportMessages::notices,
              HostReportMessages::notices);

  @Override
  public CompletionStage<List<Reason>> fileSystemNotices(Optional<String> fileSystem) {
    return FILE_SYSTEM_NOTICES.call(
        mds, FileSystemNoticesRequest.newBuilder().setFileSystem(fileSystem.orElse("")).build());
  }

  private static final Rpc<FileSystems, UnwrapKeyRequest, DataKey> UNWRAP_KEY =
      Rpc.of(
          FileSystemsGrpc.getUnwrapKeyMethod(),
          (service, request) ->
              service.unwrapKey(FileSystemMessages.wrappedKey(request.getWrappedKey())),
          FileSystemMessages::unwrapped,
          FileSystemMessages::unwrapped);

  @Override
  public CompletionStage<DataKey> unwrapKey(WrappedKey key) {
    return UNWRAP_KEY.call(mds, FileSystemMessages.unwrap(key));
  }

  static final MdsMethods.Service<FileSystems> TABLE =
      new MdsMethods.Service<>(
          FileSystems.class,
          FileSystemsGrpc.getServiceDescriptor(),
          MdsServices::fileSystems,
          Stream.concat(
                  ROWS.stream(),
                  Stream.of(
                      CREATE_FILE_SYSTEM.requires(Precondition.READY),
                      FILE_SYSTEM_BY_NAME.requires(Precondition.READY),
                      FILE_SYSTEM_BY_ID.requires(Precondition.READY),
                      LIST_FILE_SYSTEMS.requires(Precondition.READY),
                      RESIZE_FILE_SYSTEM.requires(Precondition.READY),
                      DELETE_FILE_SYSTEM.requires(Precondition.READY),
                      RESTORE_FILE_SYSTEM.requires(Precondition.READY),
                      PURGE_FILE_SYSTEM.requires(Precondition.READY),
                      LOCATE.requires(Precondition.READY),
                      UNWRAP_KEY.requires(Precondition.READY),
                      REPORT_HOST.requires(Precondition.LEADER),
                      FILE_SYSTEM_NOTICES.requires(Precondition.LEADER),
                      RECOVER_FILE_SYSTEM.requires(Precondition.READY)))
              .toList());
}
