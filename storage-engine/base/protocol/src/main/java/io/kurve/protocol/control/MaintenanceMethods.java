package io.kurve.protocol.control;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.MaintenanceMessages;
import io.kurve.protocol.v1.ChangeRebuildLimitsRequest;
import io.kurve.protocol.v1.MaintenanceGrpc;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.PermitStopRequest;
import io.kurve.protocol.v1.RemoveDiskRequest;
import io.kurve.protocol.v1.ServerName;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link Maintenance} on the wire, and their client stub. */
record MaintenanceMethods(Caller mds) implements Maintenance {
  private static final Rpc<Maintenance, PermitStopRequest, StopAnswer> PERMIT_STOP =
      Rpc.of(
          MaintenanceGrpc.getPermitStopMethod(),
          (service, request) ->
              service.permitStop(request.getServer(), Duration.ofMillis(request.getLengthMillis())),
          MaintenanceMessages::answer,
          MaintenanceMessages::answer);

  @Override
  public CompletionStage<StopAnswer> permitStop(String server, Duration length) {
    return PERMIT_STOP.call(
        mds,
        PermitStopRequest.newBuilder()
            .setServer(server)
            .setLengthMillis(length.toMillis())
            .build());
  }

  private static final Rpc<Maintenance, ServerName, Void> END_STOP =
      Rpc.withoutResult(
          MaintenanceGrpc.getEndStopMethod(),
          (service, request) -> service.endStop(request.getServer()));

  @Override
  public CompletionStage<Void> endStop(String server) {
    return END_STOP.call(mds, ServerName.newBuilder().setServer(server).build());
  }

  private static final Rpc<Maintenance, RemoveDiskRequest, Void> REMOVE_DISK =
      Rpc.withoutResult(
          MaintenanceGrpc.getRemoveDiskMethod(),
          (service, request) -> service.removeDisk(Ids.chunkserver(request.getChunkserver())));

  @Override
  public CompletionStage<Void> removeDisk(ChunkserverId disk) {
    return REMOVE_DISK.call(
        mds, RemoveDiskRequest.newBuilder().setChunkserver(disk.value()).build());
  }

  private static final Rpc<Maintenance, Nothing, RebuildLimits> REBUILD_LIMITS =
      Rpc.of(
          MaintenanceGrpc.getRebuildLimitsMethod(),
          (service, _) -> service.rebuildLimits(),
          MaintenanceMessages::limits,
          MaintenanceMessages::limits);

  @Override
  public CompletionStage<RebuildLimits> rebuildLimits() {
    return REBUILD_LIMITS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Maintenance, ChangeRebuildLimitsRequest, RebuildLimits>
      CHANGE_REBUILD_LIMITS =
          Rpc.of(
              MaintenanceGrpc.getChangeRebuildLimitsMethod(),
              (service, request) ->
                  service.changeRebuildLimits(MaintenanceMessages.change(request)),
              MaintenanceMessages::limits,
              MaintenanceMessages::limits);

  @Override
  public CompletionStage<RebuildLimits> changeRebuildLimits(RebuildLimits.Change change) {
    return CHANGE_REBUILD_LIMITS.call(mds, MaintenanceMessages.change(change));
  }

  static final MdsMethods.Service<Maintenance> TABLE =
      new MdsMethods.Service<>(
          Maintenance.class,
          MaintenanceGrpc.getServiceDescriptor(),
          MdsServices::maintenance,
          List.of(
              PERMIT_STOP.requires(Precondition.READY),
              END_STOP.requires(Precondition.READY),
              // A recovery of the metadata may be waiting for a disk to be declared lost.
              REMOVE_DISK.requires(Precondition.CURRENT_METADATA),
              REBUILD_LIMITS.requires(Precondition.READY),
              CHANGE_REBUILD_LIMITS.requires(Precondition.READY)));
}
