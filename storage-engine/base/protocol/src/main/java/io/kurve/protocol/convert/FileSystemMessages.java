package io.kurve.protocol.convert;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.BucketFault;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.Metaserver;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.v1.AssignmentList;
import io.kurve.protocol.v1.AssignmentRecord;
import io.kurve.protocol.v1.AssignmentRef;
import io.kurve.protocol.v1.AssignmentReport;
import io.kurve.protocol.v1.BackingVolumeRecord;
import io.kurve.protocol.v1.CacheMode;
import io.kurve.protocol.v1.CreateFileSystemRequest;
import io.kurve.protocol.v1.DeleteFileSystemRequest;
import io.kurve.protocol.v1.FileSystemList;
import io.kurve.protocol.v1.FileSystemState;
import io.kurve.protocol.v1.MetaserverHeartbeatRequest;
import io.kurve.protocol.v1.MetaserverRecord;
import io.kurve.protocol.v1.MountSession;
import io.kurve.protocol.v1.PinOrderRecord;
import io.kurve.protocol.v1.ServingReport;
import io.kurve.protocol.v1.SharedFileSystemRecord;
import io.kurve.protocol.v1.UnwrapKeyReply;
import io.kurve.protocol.v1.UnwrapKeyRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Shared file systems, and what metaservers and the MDS tell each other. */
public final class FileSystemMessages {
  private FileSystemMessages() {}

  public static SharedFileSystemRecord fileSystem(SharedFileSystem fileSystem) {
    SharedFileSystemRecord.Builder record =
        SharedFileSystemRecord.newBuilder()
            .setId(fileSystem.id())
            .setUuid(Ids.uuid(fileSystem.uuid()))
            .setName(fileSystem.name())
            .setPool(PoolMessages.poolField(fileSystem.pool()))
            .setQuotaBytes(fileSystem.quotaBytes())
            .setCacheMode(cacheMode(fileSystem.cacheMode()))
            .setEarlyReplies(fileSystem.earlyReplies())
            .setMetadataVolume(volume(fileSystem.metadataVolume()))
            .setState(state(fileSystem.state()))
            .setRetained(fileSystem.state() == State.RETAINED)
            .setCreated(PlaceMessages.moment(fileSystem.created()));
    record.setFormat(formatField(fileSystem.format()));
    if (!fileSystem.ancestry().equals(Ancestry.NONE)) {
      record.setAncestry(FileSystemSnapshotMessages.ancestry(fileSystem.ancestry()));
    }
    fileSystem.bucket().map(Bucket::url).ifPresent(record::setBucketUrl);
    fileSystem.dataVolume().ifPresent(volume -> record.setDataVolume(volume(volume)));
    fileSystem.bin().ifPresent(bin -> record.setBin(VolumeMessages.bin(bin)));
    fileSystem.metaserver().ifPresent(server -> record.setMetaserver(metaserver(server)));
    fileSystem.report().ifPresent(report -> record.setReport(report(report)));
    fileSystem
        .wrappedKey()
        .ifPresent(key -> record.setWrappedKey(ByteString.copyFrom(key.toBytes())));
    return record.build();
  }

  public static SharedFileSystem fileSystem(SharedFileSystemRecord record) {
    return new SharedFileSystem(
        record.getId(),
        Ids.uuid(record.getUuid()),
        record.getName(),
        record.getQuotaBytes(),
        optional(record.hasBucketUrl(), record.getBucketUrl()).map(Bucket::parse),
        cacheMode(record.getCacheMode()),
        volume(record.getMetadataVolume()),
        optional(record.hasDataVolume(), record.getDataVolume()).map(FileSystemMessages::volume),
        record.getRetained() ? State.RETAINED : state(record.getState()),
        PlaceMessages.moment(record.getCreated()),
        optional(record.hasBin(), record.getBin()).map(VolumeMessages::bin),
        optional(record.hasMetaserver(), record.getMetaserver())
            .map(FileSystemMessages::metaserver),
        optional(record.hasReport(), record.getReport()).map(FileSystemMessages::report),
        PoolMessages.poolOf(record.getPool()),
        formatOf(record.getFormat()),
        FileSystemSnapshotMessages.ancestry(record.getAncestry()),
        optional(!record.getWrappedKey().isEmpty(), record.getWrappedKey())
            .map(FileSystemMessages::wrappedKey),
        record.getEarlyReplies());
  }

  public static FileSystemList fileSystems(List<SharedFileSystem> all) {
    return FileSystemList.newBuilder()
        .addAllFileSystems(all.stream().map(FileSystemMessages::fileSystem).toList())
        .build();
  }

  public static List<SharedFileSystem> fileSystems(FileSystemList list) {
    return list.getFileSystemsList().stream().map(FileSystemMessages::fileSystem).toList();
  }

  public static CreateFileSystemRequest create(String requestId, NewFileSystem wanted) {
    CreateFileSystemRequest.Builder request =
        CreateFileSystemRequest.newBuilder()
            .setRequestId(requestId)
            .setName(wanted.name())
            .setPool(PoolMessages.poolField(wanted.pool()))
            .setQuotaBytes(wanted.quotaBytes())
            .setCacheMode(cacheMode(wanted.cacheMode()))
            .setEarlyReplies(wanted.earlyReplies());
    wanted.bucket().map(Bucket::url).ifPresent(request::setBucketUrl);
    wanted.retention().map(Duration::toMillis).ifPresent(request::setRetentionMillis);
    wanted.masterKey().map(MasterKeyName::value).ifPresent(request::setMasterKey);
    return request.build();
  }

  public static NewFileSystem create(CreateFileSystemRequest request) {
    return new NewFileSystem(
        request.getName(),
        request.getQuotaBytes(),
        optional(request.hasBucketUrl(), request.getBucketUrl()).map(Bucket::parse),
        cacheMode(request.getCacheMode()),
        optional(request.hasRetentionMillis(), request.getRetentionMillis())
            .map(Duration::ofMillis),
        PoolMessages.poolOf(request.getPool()),
        optional(request.hasMasterKey(), request.getMasterKey()).map(MasterKeyName::parse),
        request.getEarlyReplies());
  }

  public static UnwrapKeyRequest unwrap(WrappedKey key) {
    return UnwrapKeyRequest.newBuilder().setWrappedKey(ByteString.copyFrom(key.toBytes())).build();
  }

  public static WrappedKey wrappedKey(ByteString bytes) {
    try {
      return WrappedKey.parse(bytes.toByteArray());
    } catch (IllegalArgumentException malformed) {
      throw new BadMessage("a wrapped key is malformed: " + malformed.getMessage());
    }
  }

  public static UnwrapKeyReply unwrapped(DataKey key) {
    return UnwrapKeyReply.newBuilder().setDataKey(ByteString.copyFrom(key.bytes())).build();
  }

  public static DataKey unwrapped(UnwrapKeyReply reply) {
    if (reply.getDataKey().size() != DataKey.BYTES) {
      throw new BadMessage("a data key has the wrong length");
    }
    return new DataKey(reply.getDataKey().toByteArray());
  }

  public static DeleteFileSystemRequest delete(
      long id, Optional<Duration> retention, boolean force) {
    DeleteFileSystemRequest.Builder request =
        DeleteFileSystemRequest.newBuilder().setId(id).setForce(force);
    retention.map(Duration::toMillis).ifPresent(request::setRetentionMillis);
    return request.build();
  }

  public static Optional<Duration> retention(DeleteFileSystemRequest request) {
    return optional(request.hasRetentionMillis(), request.getRetentionMillis())
        .map(Duration::ofMillis);
  }

  public static MetaserverHeartbeatRequest heartbeat(Heartbeat heartbeat) {
    MetaserverHeartbeatRequest.Builder request =
        MetaserverHeartbeatRequest.newBuilder()
            .setMetaserver(metaserver(heartbeat.metaserver()))
            .setStopping(heartbeat.stopping())
            .setNewestFormat(formatField(heartbeat.newestFormat()));
    heartbeat.host().ifPresent(request::setHost);
    heartbeat
        .reports()
        .forEach((id, report) ->
            request.addReports(
                AssignmentReport.newBuilder()
                    .setAssignment(assignment(id))
                    .setReport(report(report))));
    return request.build();
  }

  public static Heartbeat heartbeat(MetaserverHeartbeatRequest request) {
    Map<AssignmentId, Report> reports = new HashMap<>();
    request
        .getReportsList()
        .forEach(one -> reports.put(assignment(one.getAssignment()), report(one.getReport())));
    return new Heartbeat(
        metaserver(request.getMetaserver()),
        reports,
        request.getStopping(),
        formatOf(request.getNewestFormat()),
        optional(!request.getHost().isEmpty(), request.getHost()));
  }

  public static AssignmentList assignments(List<Assignment> assignments) {
    AssignmentList.Builder list = AssignmentList.newBuilder();
    for (Assignment one : assignments) {
      list.addAssignments(
          AssignmentRecord.newBuilder()
              .setEpoch(one.epoch())
              .setMountPause(one.mountPause())
              .addAllPinOrders(one.pinOrders().stream().map(FileSystemMessages::pinOrder).toList())
              .setFileSystem(fileSystem(one.fileSystem())));
    }
    return list.build();
  }

  public static List<Assignment> assignments(AssignmentList list) {
    return list.getAssignmentsList().stream()
        .map(one ->
            new Assignment(
                one.getEpoch(),
                fileSystem(one.getFileSystem()),
                one.getPinOrdersList().stream().map(FileSystemMessages::pinOrder).toList(),
                one.getMountPause()))
        .toList();
  }

  public static AssignmentRef assignment(AssignmentId id) {
    return AssignmentRef.newBuilder().setFileSystem(id.fileSystem()).setEpoch(id.epoch()).build();
  }

  public static AssignmentId assignment(AssignmentRef ref) {
    return new AssignmentId(ref.getFileSystem(), ref.getEpoch());
  }

  public static PinOrderRecord pinOrder(PinOrder order) {
    return PinOrderRecord.newBuilder()
        .setPin(order.pin())
        .setStep(
            switch (order.step()) {
              case OPEN -> PinOrderRecord.Step.OPEN;
              case CLOSE -> PinOrderRecord.Step.CLOSE;
              case RELEASE -> PinOrderRecord.Step.RELEASE;
            })
        .build();
  }

  public static PinOrder pinOrder(PinOrderRecord record) {
    return new PinOrder(
        record.getPin(),
        switch (record.getStep()) {
          case OPEN -> PinOrder.Step.OPEN;
          case CLOSE -> PinOrder.Step.CLOSE;
          case RELEASE -> PinOrder.Step.RELEASE;
          case STEP_UNSPECIFIED, UNRECOGNIZED -> throw new BadMessage("unknown step of a pin");
        });
  }

  /** The first format is left out, so that its record is the one that earlier releases wrote. */
  private static int formatField(int format) {
    return format == SharedFileSystem.FIRST_FORMAT ? 0 : format;
  }

  private static int formatOf(int field) {
    return Math.max(field, SharedFileSystem.FIRST_FORMAT);
  }

  private static BackingVolumeRecord volume(BackingVolume volume) {
    return BackingVolumeRecord.newBuilder()
        .setId(volume.id().value())
        .setName(volume.name())
        .setSizeBytes(volume.sizeBytes())
        .build();
  }

  private static BackingVolume volume(BackingVolumeRecord record) {
    return new BackingVolume(Ids.volume(record.getId()), record.getName(), record.getSizeBytes());
  }

  private static MetaserverRecord metaserver(Metaserver server) {
    return MetaserverRecord.newBuilder()
        .setName(server.name())
        .setAddress(PlaceMessages.address(server.address()))
        .build();
  }

  private static Metaserver metaserver(MetaserverRecord record) {
    return new Metaserver(record.getName(), PlaceMessages.address(record.getAddress()));
  }

  private static ServingReport report(Report report) {
    ServingReport.Builder record =
        ServingReport.newBuilder()
            .setServing(report.serving())
            .setDamaged(report.damaged())
            .setUnchanged(report.unchanged())
            .setUsedBytes(report.usedBytes())
            .setInodes(report.inodes())
            .setFormat(formatField(report.format()))
            .addAllPins(report.pins().ids().stream().sorted().toList())
            .setHeldBytes(report.pins().heldBytes());
    for (Session session : report.sessions()) {
      record.addSessions(
          MountSession.newBuilder()
              .setId(session.id())
              .setHost(session.host())
              .setUnresponsiveMillis(session.unresponsive().toMillis()));
    }
    report.problem().ifPresent(record::setProblem);
    report.mountPause().ifPresent(record::setMountPause);
    record.setBucketUnavailable(report.bucketFault().equals(Optional.of(BucketFault.UNAVAILABLE)));
    record.setBucketDenied(report.bucketFault().equals(Optional.of(BucketFault.DENIED)));
    if (!report.notices().isEmpty()) {
      record.setNotices(HostReportMessages.notices(report.notices()));
    }
    return record.build();
  }

  private static Report report(ServingReport record) {
    return new Report(
        record.getServing(),
        record.getUsedBytes(),
        record.getInodes(),
        record.getSessionsList().stream()
            .map(one ->
                new Session(
                    one.getId(), one.getHost(), Duration.ofMillis(one.getUnresponsiveMillis())))
            .toList(),
        optional(record.hasProblem(), record.getProblem()),
        optional(record.getBucketUnavailable(), BucketFault.UNAVAILABLE)
            .or(() -> optional(record.getBucketDenied(), BucketFault.DENIED)),
        HostReportMessages.notices(record.getNotices()),
        formatOf(record.getFormat()),
        new SharedFileSystem.Pins(Set.copyOf(record.getPinsList()), record.getHeldBytes()),
        record.getDamaged(),
        record.getUnchanged(),
        record.hasMountPause() ? OptionalLong.of(record.getMountPause()) : OptionalLong.empty());
  }

  static CacheMode cacheMode(SharedFileSystem.CacheMode mode) {
    return switch (mode) {
      case THROUGH -> CacheMode.CACHE_THROUGH;
      case BACK -> CacheMode.CACHE_BACK;
    };
  }

  static SharedFileSystem.CacheMode cacheMode(CacheMode mode) {
    return switch (mode) {
      case CACHE_THROUGH -> SharedFileSystem.CacheMode.THROUGH;
      case CACHE_BACK -> SharedFileSystem.CacheMode.BACK;
      case CACHE_MODE_UNSPECIFIED, UNRECOGNIZED -> throw new BadMessage("unknown cache mode");
    };
  }

  private static FileSystemState state(State state) {
    return switch (state) {
      case CREATING -> FileSystemState.FILE_SYSTEM_CREATING;
      case READY -> FileSystemState.FILE_SYSTEM_READY;
      case DELETED -> FileSystemState.FILE_SYSTEM_DELETED;
      case PURGING, RETAINED -> FileSystemState.FILE_SYSTEM_PURGING;
    };
  }

  private static State state(FileSystemState state) {
    return switch (state) {
      case FILE_SYSTEM_CREATING -> State.CREATING;
      case FILE_SYSTEM_READY -> State.READY;
      case FILE_SYSTEM_DELETED -> State.DELETED;
      case FILE_SYSTEM_PURGING -> State.PURGING;
      case FILE_SYSTEM_STATE_UNSPECIFIED, UNRECOGNIZED ->
          throw new BadMessage("unknown file system state");
    };
  }

  static <T> Optional<T> optional(boolean present, T value) {
    return present ? Optional.of(value) : Optional.empty();
  }
}
