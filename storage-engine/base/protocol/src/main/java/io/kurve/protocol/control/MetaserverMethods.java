package io.kurve.protocol.control;

import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.protocol.convert.FileSystemMessages;
import io.kurve.protocol.v1.AssignmentRef;
import io.kurve.protocol.v1.CreationFailedRequest;
import io.kurve.protocol.v1.GrowMetadataVolumeReply;
import io.kurve.protocol.v1.GrowMetadataVolumeRequest;
import io.kurve.protocol.v1.MetaserverHeartbeatRequest;
import io.kurve.protocol.v1.MetaserverRegistryGrpc;
import io.kurve.protocol.v1.PinOrderDoneRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link MetaserverRegistry} on the wire, and their client stub. */
record MetaserverMethods(Caller mds) implements MetaserverRegistry {
  private static final Rpc<MetaserverRegistry, MetaserverHeartbeatRequest, List<Assignment>>
      METASERVER_HEARTBEAT =
          Rpc.of(
              MetaserverRegistryGrpc.getMetaserverHeartbeatMethod(),
              (service, request) ->
                  service.metaserverHeartbeat(FileSystemMessages.heartbeat(request)),
              FileSystemMessages::assignments,
              FileSystemMessages::assignments);

  @Override
  public CompletionStage<List<Assignment>> metaserverHeartbeat(Heartbeat heartbeat) {
    return METASERVER_HEARTBEAT.call(mds, FileSystemMessages.heartbeat(heartbeat));
  }

  private static final Rpc<MetaserverRegistry, AssignmentRef, Void> CREATION_SUCCEEDED =
      Rpc.withoutResult(
          MetaserverRegistryGrpc.getCreationSucceededMethod(),
          (service, request) -> service.creationSucceeded(FileSystemMessages.assignment(request)));

  @Override
  public CompletionStage<Void> creationSucceeded(AssignmentId assignment) {
    return CREATION_SUCCEEDED.call(mds, FileSystemMessages.assignment(assignment));
  }

  private static final Rpc<MetaserverRegistry, CreationFailedRequest, Void> CREATION_FAILED =
      Rpc.withoutResult(
          MetaserverRegistryGrpc.getCreationFailedMethod(),
          (service, request) ->
              service.creationFailed(
                  FileSystemMessages.assignment(request.getAssignment()), request.getReason()));

  @Override
  public CompletionStage<Void> creationFailed(AssignmentId assignment, String reason) {
    return CREATION_FAILED.call(
        mds,
        CreationFailedRequest.newBuilder()
            .setAssignment(FileSystemMessages.assignment(assignment))
            .setReason(reason)
            .build());
  }

  private static final Rpc<MetaserverRegistry, GrowMetadataVolumeRequest, Long>
      GROW_METADATA_VOLUME =
          Rpc.of(
              MetaserverRegistryGrpc.getGrowMetadataVolumeMethod(),
              (service, request) ->
                  service.growMetadataVolume(
                      FileSystemMessages.assignment(request.getAssignment()),
                      request.getSizeBytes()),
              size -> GrowMetadataVolumeReply.newBuilder().setSizeBytes(size).build(),
              GrowMetadataVolumeReply::getSizeBytes);

  @Override
  public CompletionStage<Long> growMetadataVolume(AssignmentId assignment, long sizeBytes) {
    return GROW_METADATA_VOLUME.call(
        mds,
        GrowMetadataVolumeRequest.newBuilder()
            .setAssignment(FileSystemMessages.assignment(assignment))
            .setSizeBytes(sizeBytes)
            .build());
  }

  private static final Rpc<MetaserverRegistry, AssignmentRef, Void> PREFIX_EMPTIED =
      Rpc.withoutResult(
          MetaserverRegistryGrpc.getPrefixEmptiedMethod(),
          (service, request) -> service.prefixEmptied(FileSystemMessages.assignment(request)));

  @Override
  public CompletionStage<Void> prefixEmptied(AssignmentId assignment) {
    return PREFIX_EMPTIED.call(mds, FileSystemMessages.assignment(assignment));
  }

  private static final Rpc<MetaserverRegistry, PinOrderDoneRequest, Void> PIN_ORDER_DONE =
      Rpc.withoutResult(
          MetaserverRegistryGrpc.getPinOrderDoneMethod(),
          (service, request) ->
              service.pinOrderDone(
                  FileSystemMessages.assignment(request.getAssignment()),
                  FileSystemMessages.pinOrder(request.getOrder())));

  @Override
  public CompletionStage<Void> pinOrderDone(AssignmentId assignment, PinOrder order) {
    return PIN_ORDER_DONE.call(
        mds,
        PinOrderDoneRequest.newBuilder()
            .setAssignment(FileSystemMessages.assignment(assignment))
            .setOrder(FileSystemMessages.pinOrder(order))
            .build());
  }

  private static final Rpc<MetaserverRegistry, AssignmentRef, Void> FLATTENED =
      Rpc.withoutResult(
          MetaserverRegistryGrpc.getFlattenedMethod(),
          (service, request) -> service.flattened(FileSystemMessages.assignment(request)));

  @Override
  public CompletionStage<Void> flattened(AssignmentId assignment) {
    return FLATTENED.call(mds, FileSystemMessages.assignment(assignment));
  }

  static final MdsMethods.Service<MetaserverRegistry> TABLE =
      new MdsMethods.Service<>(
          MetaserverRegistry.class,
          MetaserverRegistryGrpc.getServiceDescriptor(),
          MdsServices::metaservers,
          List.of(
              METASERVER_HEARTBEAT.requires(Precondition.READY),
              CREATION_SUCCEEDED.requires(Precondition.READY),
              CREATION_FAILED.requires(Precondition.READY),
              GROW_METADATA_VOLUME.requires(Precondition.READY),
              PIN_ORDER_DONE.requires(Precondition.READY),
              FLATTENED.requires(Precondition.READY),
              PREFIX_EMPTIED.requires(Precondition.READY)));
}
