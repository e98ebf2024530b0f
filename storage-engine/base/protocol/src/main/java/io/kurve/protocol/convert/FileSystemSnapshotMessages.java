package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.FileSystemMessages.optional;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.NewSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystemSnapshots.Taken;
import io.kurve.protocol.v1.AdoptFileSystemRequest;
import io.kurve.protocol.v1.AncestorRecord;
import io.kurve.protocol.v1.AncestryRecord;
import io.kurve.protocol.v1.CloneFileSystemRequest;
import io.kurve.protocol.v1.CreateFileSystemSnapshotsReply;
import io.kurve.protocol.v1.CreateFileSystemSnapshotsRequest;
import io.kurve.protocol.v1.FileSystemSnapshotInfo;
import io.kurve.protocol.v1.FileSystemSnapshotList;
import java.time.Duration;
import java.util.List;

/** Snapshots and clones of shared file systems. */
public final class FileSystemSnapshotMessages {
  private FileSystemSnapshotMessages() {}

  public static FileSystemSnapshotInfo snapshot(FileSystemSnapshot snapshot) {
    FileSystemSnapshotInfo.Builder message =
        FileSystemSnapshotInfo.newBuilder()
            .setId(snapshot.id().value())
            .setFileSystem(snapshot.fileSystem())
            .setFileSystemName(snapshot.fileSystemName())
            .setName(snapshot.name())
            .setRecoveryPoint(snapshot.kind() == Kind.RECOVERY_POINT)
            .setQuotaBytes(snapshot.quotaBytes())
            .setCreated(PlaceMessages.moment(snapshot.created()))
            .setSource(FileSystemMessages.fileSystem(snapshot.source()));
    snapshot.group().map(SnapshotMessages::group).ifPresent(message::setGroup);
    snapshot.metadata().map(SnapshotMessages::snapshot).ifPresent(message::setMetadata);
    snapshot.data().map(SnapshotMessages::snapshot).ifPresent(message::setData);
    return message.build();
  }

  public static FileSystemSnapshot snapshot(FileSystemSnapshotInfo message) {
    return new FileSystemSnapshot(
        Ids.snapshot(message.getId()),
        message.getFileSystem(),
        message.getFileSystemName(),
        message.getName(),
        kind(message.getRecoveryPoint()),
        message.getQuotaBytes(),
        PlaceMessages.moment(message.getCreated()),
        optional(message.hasGroup(), message.getGroup()).map(SnapshotMessages::group),
        optional(message.hasMetadata(), message.getMetadata()).map(SnapshotMessages::snapshot),
        optional(message.hasData(), message.getData()).map(SnapshotMessages::snapshot),
        FileSystemMessages.fileSystem(message.getSource()));
  }

  public static FileSystemSnapshotList snapshots(List<FileSystemSnapshot> all) {
    return FileSystemSnapshotList.newBuilder()
        .addAllSnapshots(all.stream().map(FileSystemSnapshotMessages::snapshot).toList())
        .build();
  }

  public static List<FileSystemSnapshot> snapshots(FileSystemSnapshotList list) {
    return list.getSnapshotsList().stream().map(FileSystemSnapshotMessages::snapshot).toList();
  }

  public static CreateFileSystemSnapshotsRequest newSnapshots(
      String requestId, NewSnapshots wanted) {
    return CreateFileSystemSnapshotsRequest.newBuilder()
        .setRequestId(requestId)
        .setName(wanted.name())
        .addAllFileSystems(wanted.fileSystems())
        .addAllVolumeIds(wanted.volumes().stream().map(VolumeId::value).toList())
        .setGroup(wanted.group())
        .setRecoveryPoint(wanted.kind() == Kind.RECOVERY_POINT)
        .build();
  }

  public static NewSnapshots newSnapshots(CreateFileSystemSnapshotsRequest request) {
    return new NewSnapshots(
        request.getName(),
        request.getFileSystemsList(),
        request.getVolumeIdsList().stream().map(Ids::volume).toList(),
        request.getGroup(),
        kind(request.getRecoveryPoint()));
  }

  public static CreateFileSystemSnapshotsReply taken(Taken taken) {
    return CreateFileSystemSnapshotsReply.newBuilder()
        .setFileSystems(snapshots(taken.fileSystems()))
        .setVolumes(SnapshotMessages.snapshots(taken.volumes()))
        .build();
  }

  public static Taken taken(CreateFileSystemSnapshotsReply reply) {
    return new Taken(
        snapshots(reply.getFileSystems()), SnapshotMessages.snapshots(reply.getVolumes()));
  }

  public static CloneFileSystemRequest newClone(String requestId, NewClone clone) {
    CloneFileSystemRequest.Builder request =
        CloneFileSystemRequest.newBuilder()
            .setRequestId(requestId)
            .setName(clone.name())
            .setEarlyReplies(clone.earlyReplies());
    switch (clone.source()) {
      case Source.OfSnapshot(SnapshotId snapshot) -> request.setSnapshotId(snapshot.value());
      case Source.OfFileSystem(long id) -> request.setFileSystem(id);
    }
    clone.quotaBytes().ifPresent(request::setQuotaBytes);
    clone.cacheMode().map(FileSystemMessages::cacheMode).ifPresent(request::setCacheMode);
    clone.retention().map(Duration::toMillis).ifPresent(request::setRetentionMillis);
    return request.build();
  }

  public static NewClone newClone(CloneFileSystemRequest request) {
    return new NewClone(
        request.getName(),
        switch (request.getSourceCase()) {
          case SNAPSHOT_ID -> new Source.OfSnapshot(Ids.snapshot(request.getSnapshotId()));
          case FILE_SYSTEM -> new Source.OfFileSystem(request.getFileSystem());
          case SOURCE_NOT_SET -> throw new BadMessage("a clone without a source");
        },
        optional(request.hasQuotaBytes(), request.getQuotaBytes()),
        optional(request.hasCacheMode(), request.getCacheMode()).map(FileSystemMessages::cacheMode),
        optional(request.hasRetentionMillis(), request.getRetentionMillis())
            .map(Duration::ofMillis),
        request.getEarlyReplies());
  }

  public static AdoptFileSystemRequest adoption(String requestId, Adoption adoption) {
    AdoptFileSystemRequest.Builder request =
        AdoptFileSystemRequest.newBuilder()
            .setFileSystem(FileSystemMessages.create(requestId, adoption.fileSystem()))
            .setUuid(Ids.uuid(adoption.uuid()))
            .setMetadataVolume(adoption.metadataVolume().value())
            .addAllAncestors(ancestorRecords(adoption.ancestors()));
    adoption.dataVolume().map(VolumeId::value).ifPresent(request::setDataVolume);
    return request.build();
  }

  public static Adoption adoption(AdoptFileSystemRequest request) {
    return new Adoption(
        FileSystemMessages.create(request.getFileSystem()),
        Ids.uuid(request.getUuid()),
        Ids.volume(request.getMetadataVolume()),
        optional(request.hasDataVolume(), request.getDataVolume()).map(Ids::volume),
        ancestors(request.getAncestorsList()));
  }

  static AncestryRecord ancestry(Ancestry ancestry) {
    AncestryRecord.Builder record =
        AncestryRecord.newBuilder()
            .setCloned(ancestry.cloned())
            .addAllAncestors(ancestorRecords(ancestry.ancestors()))
            .setFlattening(ancestry.flattening())
            .addAllFormerIds(ancestry.formerIds());
    ancestry.origin().ifPresent(record::setOrigin);
    return record.build();
  }

  static Ancestry ancestry(AncestryRecord record) {
    return new Ancestry(
        record.getCloned(),
        optional(record.hasOrigin(), record.getOrigin()),
        ancestors(record.getAncestorsList()),
        record.getFlattening(),
        record.getFormerIdsList());
  }

  private static List<AncestorRecord> ancestorRecords(List<Ancestor> ancestors) {
    return ancestors.stream()
        .map(one ->
            AncestorRecord.newBuilder()
                .setCluster(Ids.uuid(one.cluster().value()))
                .setUuid(Ids.uuid(one.uuid()))
                .setPin(one.pin())
                .build())
        .toList();
  }

  private static List<Ancestor> ancestors(List<AncestorRecord> records) {
    return records.stream()
        .map(one ->
            new Ancestor(
                new ClusterId(Ids.uuid(one.getCluster())), Ids.uuid(one.getUuid()), one.getPin()))
        .toList();
  }

  private static Kind kind(boolean recoveryPoint) {
    return recoveryPoint ? Kind.RECOVERY_POINT : Kind.USER;
  }
}
