package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.VolumeUsage;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.LineageMessages;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.convert.RangeMessages;
import io.kurve.protocol.convert.ScrubStepMessages;
import io.kurve.protocol.convert.UsageMessages;
import io.kurve.protocol.v1.ChangedBlocksRequest;
import io.kurve.protocol.v1.ChunkIds;
import io.kurve.protocol.v1.ChunksOfRequest;
import io.kurve.protocol.v1.ChunkserverCommandsGrpc;
import io.kurve.protocol.v1.ContentsRequest;
import io.kurve.protocol.v1.CreateCopysetRequest;
import io.kurve.protocol.v1.DigestsRequest;
import io.kurve.protocol.v1.GrantRequest;
import io.kurve.protocol.v1.MarkRequest;
import io.kurve.protocol.v1.PrepareComparisonRequest;
import io.kurve.protocol.v1.PurgeReplicaRequest;
import io.kurve.protocol.v1.PurgeVolumeRequest;
import io.kurve.protocol.v1.ReadMetadataCopyRequest;
import io.kurve.protocol.v1.SnapshotStepReply;
import io.kurve.protocol.v1.SnapshotStepRequest;
import io.kurve.protocol.v1.SucceedRequest;
import io.kurve.protocol.v1.VerifyRequest;
import io.kurve.protocol.v1.WriteMetadataCopyRequest;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What a chunkserver offers to the MDS. */
public record ChunkserverServices(ChunkserverCommands commands) implements ControlServices {
  static final Rpc<ChunkserverCommands, CreateCopysetRequest, Void> CREATE_COPYSET =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getCreateCopysetMethod(),
          (service, request) ->
              service.createCopyset(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  PlaceMessages.members(request.getMembership())));

  static final Rpc<ChunkserverCommands, CreateCopysetRequest, Void> CHANGE_MEMBERSHIP =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getChangeMembershipMethod(),
          (service, request) ->
              service.changeMembership(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  PlaceMessages.members(request.getMembership())));

  static final Rpc<ChunkserverCommands, PurgeReplicaRequest, Void> PURGE_REPLICA =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getPurgeReplicaMethod(),
          (service, request) ->
              service.purgeReplica(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  request.getRemovingTransaction()));

  static final Rpc<ChunkserverCommands, GrantRequest, Void> GRANT =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getGrantMethod(),
          (service, request) ->
              service.grant(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  ChunkserverMessages.grant(request)));

  static final Rpc<ChunkserverCommands, PurgeVolumeRequest, Void> PURGE_VOLUME =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getPurgeVolumeMethod(),
          (service, request) ->
              service.purgeVolume(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  Ids.volume(request.getVolumeId()),
                  request.getDeletingTransaction()));

  static final Rpc<ChunkserverCommands, ChunksOfRequest, List<Long>> CHUNKS_OF =
      Rpc.of(
          ChunkserverCommandsGrpc.getChunksOfMethod(),
          (service, request) ->
              service.chunksOf(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset()),
                  Ids.volume(request.getVolumeId())),
          ids -> ChunkIds.newBuilder().addAllIds(ids).build(),
          ChunkIds::getIdsList);

  static final Rpc<ChunkserverCommands, SucceedRequest, Void> SUCCEED =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getSucceedMethod(),
          (service, request) ->
              service.succeed(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getOld()),
                  PlaceMessages.copyset(request.getNext())));

  static final Rpc<ChunkserverCommands, ContentsRequest, CopysetContents> CONTENTS =
      Rpc.of(
          ChunkserverCommandsGrpc.getContentsMethod(),
          (service, request) ->
              service.contents(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset())),
          ChunkserverMessages::contents,
          ChunkserverMessages::contents);

  static final Rpc<ChunkserverCommands, SnapshotStepRequest, Boolean> SNAPSHOT_STEP =
      Rpc.of(
          ChunkserverCommandsGrpc.getSnapshotStepMethod(),
          (service, request) ->
              service.snapshotStep(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  LineageMessages.lineage(request.getLineage()),
                  LineageMessages.step(request)),
          succeeded -> SnapshotStepReply.newBuilder().setSucceeded(succeeded).build(),
          SnapshotStepReply::getSucceeded);

  static final Rpc<ChunkserverCommands, ChangedBlocksRequest, List<ByteRange>> CHANGED_BLOCKS =
      Rpc.of(
          ChunkserverCommandsGrpc.getChangedBlocksMethod(),
          (service, request) ->
              service.changedBlocks(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset()),
                  LineageMessages.origin(request.getSnapshot()),
                  request.hasSince()
                      ? Optional.of(LineageMessages.origin(request.getSince()))
                      : Optional.empty(),
                  request.getSegmentIndex()),
          RangeMessages::ranges,
          RangeMessages::ranges);

  static final Rpc<ChunkserverCommands, ContentsRequest, List<VolumeUsage>> USAGE =
      Rpc.of(
          ChunkserverCommandsGrpc.getUsageMethod(),
          (service, request) ->
              service.usage(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset())),
          UsageMessages::copyset,
          UsageMessages::copyset);

  static final Rpc<ChunkserverCommands, VerifyRequest, ScrubSteps.Verified> VERIFY =
      Rpc.of(
          ChunkserverCommandsGrpc.getVerifyMethod(),
          (service, request) ->
              service.verify(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset()),
                  ScrubStepMessages.verify(request)),
          ScrubStepMessages::verified,
          ScrubStepMessages::verified);

  static final Rpc<ChunkserverCommands, PrepareComparisonRequest, ScrubSteps.Prepared>
      PREPARE_COMPARISON =
          Rpc.of(
              ChunkserverCommandsGrpc.getPrepareComparisonMethod(),
              (service, request) ->
                  service.prepareComparison(
                      PlaceMessages.replica(request.getTarget()),
                      PlaceMessages.copyset(request.getCopyset()),
                      request.getComparison(),
                      request.getFirstChunk()),
              ScrubStepMessages::prepared,
              ScrubStepMessages::prepared);

  static final Rpc<ChunkserverCommands, MarkRequest, Void> MARK =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getMarkMethod(),
          (service, request) ->
              service.mark(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  PlaceMessages.copyset(request.getCopyset()),
                  request.hasComparison()
                      ? OptionalLong.of(request.getComparison())
                      : OptionalLong.empty()));

  static final Rpc<ChunkserverCommands, DigestsRequest, ScrubSteps.Digests> DIGESTS =
      Rpc.of(
          ChunkserverCommandsGrpc.getDigestsMethod(),
          (service, request) ->
              service.digests(
                  PlaceMessages.replica(request.getTarget()),
                  PlaceMessages.copyset(request.getCopyset()),
                  request.getComparison(),
                  request.getTicket()),
          ScrubStepMessages::digests,
          ScrubStepMessages::digests);

  static final Rpc<ChunkserverCommands, WriteMetadataCopyRequest, Void> WRITE_METADATA_COPY =
      Rpc.withoutResult(
          ChunkserverCommandsGrpc.getWriteMetadataCopyMethod(),
          (service, request) ->
              service.writeMetadataCopy(
                  PlaceMessages.replica(request.getTarget()),
                  ChunkserverMessages.authority(request.getAuthority()),
                  ChunkserverMessages.copyPiece(request.getPiece())));

  static final Rpc<ChunkserverCommands, ReadMetadataCopyRequest, CopyPiece> READ_METADATA_COPY =
      Rpc.of(
          ChunkserverCommandsGrpc.getReadMetadataCopyMethod(),
          (service, request) ->
              service.readMetadataCopy(
                  PlaceMessages.replica(request.getTarget()), request.getIndex()),
          ChunkserverMessages::copyPiece,
          ChunkserverMessages::copyPiece);

  @Override
  public String name() {
    return "chunkserver";
  }

  ServerServiceDefinition bind() {
    return Rpc.bind(
        ChunkserverCommandsGrpc.getServiceDescriptor(),
        commands,
        List.of(
            CREATE_COPYSET,
            CHANGE_MEMBERSHIP,
            PURGE_REPLICA,
            GRANT,
            PURGE_VOLUME,
            CHUNKS_OF,
            SUCCEED,
            CONTENTS,
            SNAPSHOT_STEP,
            CHANGED_BLOCKS,
            USAGE,
            VERIFY,
            PREPARE_COMPARISON,
            MARK,
            DIGESTS,
            WRITE_METADATA_COPY,
            READ_METADATA_COPY));
  }
}
