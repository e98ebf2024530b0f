package io.kurve.protocol.control;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.RangeMessages;
import io.kurve.protocol.convert.SnapshotMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.CloneVolumeRequest;
import io.kurve.protocol.v1.CreateSnapshotsRequest;
import io.kurve.protocol.v1.FromSnapshotRequest;
import io.kurve.protocol.v1.ListSnapshotsRequest;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.SnapshotByNameRequest;
import io.kurve.protocol.v1.SnapshotDiffRequest;
import io.kurve.protocol.v1.SnapshotRef;
import io.kurve.protocol.v1.SnapshotsGrpc;
import io.kurve.protocol.v1.SyncVolumesReply;
import io.kurve.protocol.v1.SyncVolumesRequest;
import io.kurve.protocol.v1.VolumeRef;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The methods of {@link Snapshots} on the wire, and their client stub. */
record SnapshotMethods(Caller mds) implements Snapshots {
  private static final Rpc<Snapshots, CreateSnapshotsRequest, List<Snapshot>> CREATE_SNAPSHOTS =
      Rpc.of(
          SnapshotsGrpc.getCreateSnapshotsMethod(),
          (service, request) ->
              service.createSnapshots(
                  request.getRequestId(),
                  request.getVolumeIdsList().stream().map(Ids::volume).toList(),
                  request.getName(),
                  request.getGroup()),
          SnapshotMessages::snapshots,
          SnapshotMessages::snapshots);

  @Override
  public CompletionStage<List<Snapshot>> createSnapshots(
      String requestId, List<VolumeId> volumes, String name, boolean group) {
    return CREATE_SNAPSHOTS.call(
        mds,
        CreateSnapshotsRequest.newBuilder()
            .setRequestId(requestId)
            .addAllVolumeIds(volumes.stream().map(VolumeId::value).toList())
            .setName(name)
            .setGroup(group)
            .build());
  }

  private static final Rpc<Snapshots, ListSnapshotsRequest, List<Snapshot>> LIST_SNAPSHOTS =
      Rpc.of(
          SnapshotsGrpc.getListSnapshotsMethod(),
          (service, request) ->
              service.listSnapshots(
                  request.hasVolumeId()
                      ? Optional.of(Ids.volume(request.getVolumeId()))
                      : Optional.empty()),
          SnapshotMessages::snapshots,
          SnapshotMessages::snapshots);

  @Override
  public CompletionStage<List<Snapshot>> listSnapshots(Optional<VolumeId> volume) {
    ListSnapshotsRequest.Builder request = ListSnapshotsRequest.newBuilder();
    volume.map(VolumeId::value).ifPresent(request::setVolumeId);
    return LIST_SNAPSHOTS.call(mds, request.build());
  }

  private static final Rpc<Snapshots, SnapshotRef, Snapshot> SNAPSHOT_BY_ID =
      Rpc.of(
          SnapshotsGrpc.getSnapshotByIdMethod(),
          (service, request) -> service.snapshotById(Ids.snapshot(request.getId())),
          SnapshotMessages::snapshot,
          SnapshotMessages::snapshot);

  @Override
  public CompletionStage<Snapshot> snapshotById(SnapshotId snapshot) {
    return SNAPSHOT_BY_ID.call(mds, SnapshotRef.newBuilder().setId(snapshot.value()).build());
  }

  private static final Rpc<Snapshots, SnapshotByNameRequest, Snapshot> SNAPSHOT_BY_NAME =
      Rpc.of(
          SnapshotsGrpc.getSnapshotByNameMethod(),
          (service, request) -> service.snapshotByName(request.getVolumeName(), request.getName()),
          SnapshotMessages::snapshot,
          SnapshotMessages::snapshot);

  @Override
  public CompletionStage<Snapshot> snapshotByName(String volumeName, String name) {
    return SNAPSHOT_BY_NAME.call(
        mds, SnapshotByNameRequest.newBuilder().setVolumeName(volumeName).setName(name).build());
  }

  private static final Rpc<Snapshots, SnapshotRef, Void> DELETE_SNAPSHOT =
      Rpc.withoutResult(
          SnapshotsGrpc.getDeleteSnapshotMethod(),
          (service, request) -> service.deleteSnapshot(Ids.snapshot(request.getId())));

  @Override
  public CompletionStage<Void> deleteSnapshot(SnapshotId snapshot) {
    return DELETE_SNAPSHOT.call(mds, SnapshotRef.newBuilder().setId(snapshot.value()).build());
  }

  private static final Rpc<Snapshots, CloneVolumeRequest, Volume> CLONE_VOLUME =
      Rpc.of(
          SnapshotsGrpc.getCloneVolumeMethod(),
          (service, request) ->
              service.cloneVolume(request.getRequestId(), SnapshotMessages.newClone(request)),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> cloneVolume(String requestId, NewClone clone) {
    CloneVolumeRequest request = SnapshotMessages.newClone(requestId, clone);
    if (!clone.migratable()) {
      return CLONE_VOLUME.call(mds, request);
    }
    // An older MDS would skip the unknown field, and make another kind of clone.
    return new FormatUpgradeMethods(mds)
        .format()
        .thenCompose(format -> {
          ClusterFormat.requireMigrationSupport(format.version(), clone.name());
          return CLONE_VOLUME.call(mds, request);
        });
  }

  private static final Rpc<Snapshots, FromSnapshotRequest, Volume> ROLLBACK =
      Rpc.of(
          SnapshotsGrpc.getRollbackMethod(),
          (service, request) ->
              service.rollback(request.getRequestId(), Ids.snapshot(request.getSnapshotId())),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> rollback(String requestId, SnapshotId snapshot) {
    return ROLLBACK.call(mds, fromSnapshot(requestId, snapshot));
  }

  private static final Rpc<Snapshots, VolumeRef, Void> FLATTEN =
      Rpc.withoutResult(
          SnapshotsGrpc.getFlattenMethod(),
          (service, request) -> service.flatten(Ids.volume(request.getId())));

  @Override
  public CompletionStage<Void> flatten(VolumeId volume) {
    return FLATTEN.call(mds, VolumeRef.newBuilder().setId(volume.value()).build());
  }

  private static final Rpc<Snapshots, VolumeRef, Optional<CloneOrigin>> ORIGIN_OF =
      Rpc.of(
          SnapshotsGrpc.getOriginOfMethod(),
          (service, request) -> service.originOf(Ids.volume(request.getId())),
          SnapshotMessages::origin,
          SnapshotMessages::origin);

  @Override
  public CompletionStage<Optional<CloneOrigin>> originOf(VolumeId volume) {
    return ORIGIN_OF.call(mds, VolumeRef.newBuilder().setId(volume.value()).build());
  }

  private static final Rpc<Snapshots, Nothing, Map<VolumeId, CloneOrigin>> ORIGINS =
      Rpc.of(
          SnapshotsGrpc.getOriginsMethod(),
          (service, _) -> service.origins(),
          SnapshotMessages::origins,
          SnapshotMessages::origins);

  @Override
  public CompletionStage<Map<VolumeId, CloneOrigin>> origins() {
    return ORIGINS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Snapshots, SnapshotDiffRequest, List<ByteRange>> CHANGED_BLOCKS =
      Rpc.of(
          SnapshotsGrpc.getChangedBlocksMethod(),
          (service, request) ->
              service.changedBlocks(
                  Ids.snapshot(request.getSnapshotId()),
                  request.hasSinceSnapshotId()
                      ? Optional.of(Ids.snapshot(request.getSinceSnapshotId()))
                      : Optional.empty(),
                  request.getSegmentIndex()),
          RangeMessages::ranges,
          RangeMessages::ranges);

  @Override
  public CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
    SnapshotDiffRequest.Builder request =
        SnapshotDiffRequest.newBuilder()
            .setSnapshotId(snapshot.value())
            .setSegmentIndex(segmentIndex);
    since.map(SnapshotId::value).ifPresent(request::setSinceSnapshotId);
    return CHANGED_BLOCKS.call(mds, request.build());
  }

  private static final Rpc<Snapshots, FromSnapshotRequest, Volume> CREATE_READER =
      Rpc.of(
          SnapshotsGrpc.getCreateReaderMethod(),
          (service, request) ->
              service.createReader(request.getRequestId(), Ids.snapshot(request.getSnapshotId())),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> createReader(String requestId, SnapshotId snapshot) {
    return CREATE_READER.call(mds, fromSnapshot(requestId, snapshot));
  }

  private static final Rpc<Snapshots, SyncVolumesRequest, VolumeSync.Progress> SYNC_VOLUMES =
      Rpc.of(
          SnapshotsGrpc.getSyncVolumesMethod(),
          (service, request) ->
              service.syncVolumes(
                  request.getRequestId(),
                  request.getVolumeIdsList().stream().map(Ids::volume).toList()),
          progress ->
              SyncVolumesReply.newBuilder()
                  .setDone(progress.done())
                  .addAllWarnings(progress.warnings())
                  .build(),
          reply -> new VolumeSync.Progress(reply.getDone(), List.copyOf(reply.getWarningsList())));

  @Override
  public CompletionStage<VolumeSync.Progress> syncVolumes(
      String requestId, List<VolumeId> volumes) {
    return SYNC_VOLUMES.call(
        mds,
        SyncVolumesRequest.newBuilder()
            .setRequestId(requestId)
            .addAllVolumeIds(volumes.stream().map(VolumeId::value).toList())
            .build());
  }

  static final MdsMethods.Service<Snapshots> TABLE =
      new MdsMethods.Service<>(
          Snapshots.class,
          SnapshotsGrpc.getServiceDescriptor(),
          MdsServices::snapshots,
          List.of(
              SYNC_VOLUMES.requires(Precondition.READY),
              CREATE_SNAPSHOTS.requires(Precondition.READY),
              LIST_SNAPSHOTS.requires(Precondition.READY),
              SNAPSHOT_BY_ID.requires(Precondition.READY),
              SNAPSHOT_BY_NAME.requires(Precondition.READY),
              DELETE_SNAPSHOT.requires(Precondition.READY),
              CLONE_VOLUME.requires(Precondition.READY),
              ROLLBACK.requires(Precondition.READY),
              FLATTEN.requires(Precondition.READY),
              ORIGIN_OF.requires(Precondition.READY),
              ORIGINS.requires(Precondition.READY),
              CHANGED_BLOCKS.requires(Precondition.READY),
              CREATE_READER.requires(Precondition.READY)));

  private static FromSnapshotRequest fromSnapshot(String requestId, SnapshotId snapshot) {
    return FromSnapshotRequest.newBuilder()
        .setRequestId(requestId)
        .setSnapshotId(snapshot.value())
        .build();
  }
}
