package io.kurve.protocol.convert;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.protocol.v1.CloneOriginList;
import io.kurve.protocol.v1.CloneOriginReply;
import io.kurve.protocol.v1.CloneVolumeRequest;
import io.kurve.protocol.v1.SnapshotInfo;
import io.kurve.protocol.v1.SnapshotList;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Snapshots and clones, as clients of the MDS see them. */
public final class SnapshotMessages {
  private SnapshotMessages() {}

  public static SnapshotInfo snapshot(Snapshot snapshot) {
    SnapshotInfo.Builder message =
        SnapshotInfo.newBuilder()
            .setId(snapshot.id().value())
            .setVolumeId(snapshot.volume().value())
            .setVolumeName(snapshot.volumeName())
            .setName(snapshot.name())
            .setMasterKey(KeyMessages.masterKeyField(snapshot.masterKey()))
            .setSizeBytes(snapshot.sizeBytes())
            .setLogicalBlockBytes(snapshot.logicalBlockBytes())
            .setCreated(PlaceMessages.moment(snapshot.created()));
    snapshot.formatted().map(VolumeMessages::formatted).ifPresent(message::setFormatted);
    snapshot.group().map(SnapshotMessages::group).ifPresent(message::setGroup);
    snapshot.sync().map(VolumeSync.Result::problem).ifPresent(message::setSyncProblem);
    return message.build();
  }

  public static Snapshot snapshot(SnapshotInfo message) {
    return Ids.checked(() ->
        new Snapshot(
            Ids.snapshot(message.getId()),
            Ids.volume(message.getVolumeId()),
            message.getVolumeName(),
            message.getName(),
            message.getSizeBytes(),
            message.getLogicalBlockBytes(),
            ifSet(message.hasFormatted(), message.getFormatted()).map(VolumeMessages::formatted),
            PlaceMessages.moment(message.getCreated()),
            ifSet(message.hasGroup(), message.getGroup()).map(SnapshotMessages::group),
            ifSet(message.hasSyncProblem(), message.getSyncProblem()).map(VolumeSync.Result::new),
            KeyMessages.masterKey(message.getMasterKey())));
  }

  static SnapshotInfo.Group group(Snapshot.Group group) {
    return SnapshotInfo.Group.newBuilder().setId(group.id().value()).setName(group.name()).build();
  }

  static Snapshot.Group group(SnapshotInfo.Group group) {
    return new Snapshot.Group(Ids.snapshot(group.getId()), group.getName());
  }

  public static SnapshotList snapshots(List<Snapshot> snapshots) {
    return SnapshotList.newBuilder()
        .addAllSnapshots(snapshots.stream().map(SnapshotMessages::snapshot).toList())
        .build();
  }

  public static List<Snapshot> snapshots(SnapshotList list) {
    return list.getSnapshotsList().stream().map(SnapshotMessages::snapshot).toList();
  }

  public static CloneVolumeRequest newClone(String requestId, NewClone clone) {
    CloneVolumeRequest.Builder request =
        switch (clone.source()) {
          case Source.OfSnapshot source ->
              CloneVolumeRequest.newBuilder().setSnapshotId(source.snapshot().value());
          case Source.OfVolume source ->
              CloneVolumeRequest.newBuilder().setVolumeId(source.volume().value());
        };
    clone.sizeBytes().ifPresent(request::setSizeBytes);
    clone.shared().ifPresent(request::setShared);
    clone.pool().ifPresent(request::setPool);
    clone.provisioned().map(SnapshotMessages::provisioned).ifPresent(request::setProvisioned);
    return request
        .setRequestId(requestId)
        .setName(clone.name())
        .setMigratable(clone.migratable())
        .build();
  }

  public static NewClone newClone(CloneVolumeRequest request) {
    return new NewClone(
        request.getName(),
        switch (request.getSourceCase()) {
          case SNAPSHOT_ID -> new Source.OfSnapshot(Ids.snapshot(request.getSnapshotId()));
          case VOLUME_ID -> new Source.OfVolume(Ids.volume(request.getVolumeId()));
          case SOURCE_NOT_SET ->
              throw new BadMessage("unknown source of clone " + request.getName());
        },
        ifSet(request.hasSizeBytes(), request.getSizeBytes()),
        ifSet(request.hasShared(), request.getShared()),
        ifSet(request.hasProvisioned(), request.getProvisioned())
            .map(SnapshotMessages::provisioned),
        ifSet(request.hasPool(), request.getPool()),
        request.getMigratable());
  }

  private static CloneVolumeRequest.Provisioned provisioned(NewClone.Provisioned provisioned) {
    CloneVolumeRequest.Provisioned.Builder message = CloneVolumeRequest.Provisioned.newBuilder();
    provisioned.retention().map(Duration::toMillis).ifPresent(message::setRetentionMillis);
    return message.build();
  }

  private static NewClone.Provisioned provisioned(CloneVolumeRequest.Provisioned message) {
    return new NewClone.Provisioned(
        ifSet(message.hasRetentionMillis(), message.getRetentionMillis()).map(Duration::ofMillis));
  }

  public static CloneOriginReply origin(Optional<CloneOrigin> origin) {
    CloneOriginReply.Builder reply = CloneOriginReply.newBuilder();
    origin.map(CloneOrigin::name).ifPresent(reply::setName);
    origin.flatMap(CloneOrigin::flattenedPercent).ifPresent(reply::setFlattenedPercent);
    return reply.build();
  }

  public static Optional<CloneOrigin> origin(CloneOriginReply reply) {
    return ifSet(
        reply.hasName(),
        new CloneOrigin(
            reply.getName(), ifSet(reply.hasFlattenedPercent(), reply.getFlattenedPercent())));
  }

  public static CloneOriginList origins(Map<VolumeId, CloneOrigin> origins) {
    CloneOriginList.Builder list = CloneOriginList.newBuilder();
    origins.forEach((clone, origin) -> list.putOrigins(clone.value(), origin(Optional.of(origin))));
    return list.build();
  }

  public static Map<VolumeId, CloneOrigin> origins(CloneOriginList list) {
    Map<VolumeId, CloneOrigin> origins = new TreeMap<>();
    list.getOriginsMap()
        .forEach((id, reply) -> origin(reply).ifPresent(one -> origins.put(Ids.volume(id), one)));
    return origins;
  }

  private static <T> Optional<T> ifSet(boolean isSet, T value) {
    return isSet ? Optional.of(value) : Optional.empty();
  }
}
