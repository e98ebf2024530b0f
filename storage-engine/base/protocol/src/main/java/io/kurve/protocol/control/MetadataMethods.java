package io.kurve.protocol.control;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.protocol.convert.ActivityMessages;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.convert.RateLimitMessages;
import io.kurve.protocol.convert.SyncMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.CloseRequest;
import io.kurve.protocol.v1.FinishedSyncs;
import io.kurve.protocol.v1.MetadataGrpc;
import io.kurve.protocol.v1.OpenVolumeRequest;
import io.kurve.protocol.v1.PlacementsRequest;
import io.kurve.protocol.v1.RenewRequest;
import io.kurve.protocol.v1.SegmentRequest;
import io.kurve.protocol.v1.VolumeRef;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The methods of {@link MetadataService} on the wire, and their client stub. */
record MetadataMethods(Caller mds) implements MetadataService {
  private static final Rpc<MetadataService, OpenVolumeRequest, Opened> OPEN =
      Rpc.of(
          MetadataGrpc.getOpenMethod(),
          (service, request) ->
              service.open(
                  new OpenRequest(
                      request.getVolumeName(),
                      request.getHost(),
                      request.getRequestId(),
                      VolumeMessages.mode(request.getMode()),
                      VolumeMessages.takeOver(request),
                      // A plain connection may briefly outlive the switch to the mode required.
                      request.getSupportsEncryption()
                          && ServerSession.certificateOfCaller().isPresent(),
                      !NodeCalls.isOpenedForNode(),
                      request.getComparesDigests())),
          VolumeMessages::opened,
          VolumeMessages::opened);

  @Override
  public CompletionStage<Opened> open(
      String volumeName, String host, String requestId, AccessMode mode, TakeOver takeOver) {
    return open(new OpenRequest(volumeName, host, requestId, mode, takeOver, false));
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return OPEN.call(
        mds,
        VolumeMessages.takeOver(request.takeOver())
            .setVolumeName(request.volumeName())
            .setHost(request.host())
            .setRequestId(request.requestId())
            .setMode(VolumeMessages.mode(request.mode()))
            .setSupportsEncryption(request.supportsEncryption())
            .setComparesDigests(request.comparesDigests())
            .build());
  }

  private static final Rpc<MetadataService, RenewRequest, Renewal.Reply> RENEW =
      Rpc.of(
          MetadataGrpc.getRenewMethod(),
          (service, request) ->
              service.renew(
                  new Renewal(
                      request.getHost(),
                      request.getAttachmentIdsList().stream().map(Ids::attachment).toList(),
                      ActivityMessages.loads(request),
                      !ServerSession.isCalledBy(Role.VOLUME_HOST))),
          RateLimitMessages::renewed,
          RateLimitMessages::renewed);

  @Override
  public CompletionStage<List<AttachmentId>> renew(String host, List<AttachmentId> attachments) {
    return renew(host, attachments, Map.of());
  }

  @Override
  public CompletionStage<List<AttachmentId>> renew(
      String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
    return renew(new Renewal(host, attachments, loads)).thenApply(Renewal.Reply::fenced);
  }

  @Override
  public CompletionStage<Renewal.Reply> renew(Renewal renewal) {
    return RENEW.call(
        mds, ActivityMessages.renew(renewal.host(), renewal.attachments(), renewal.loads()));
  }

  private static final Rpc<MetadataService, CloseRequest, Void> CLOSE =
      Rpc.withoutResult(
          MetadataGrpc.getCloseMethod(),
          (service, request) ->
              service.close(request.getHost(), Ids.attachment(request.getAttachmentId())));

  @Override
  public CompletionStage<Void> close(String host, AttachmentId attachment) {
    return CLOSE.call(
        mds, CloseRequest.newBuilder().setHost(host).setAttachmentId(attachment.value()).build());
  }

  private static final Rpc<MetadataService, SegmentRequest, SegmentMapping> SEGMENT =
      Rpc.of(
          MetadataGrpc.getSegmentMethod(),
          (service, request) ->
              service.segment(
                  Ids.volume(request.getVolumeId()),
                  Ids.attachment(request.getAttachmentId()),
                  request.getSegmentIndex(),
                  request.getAllocate()),
          VolumeMessages::segment,
          VolumeMessages::segment);

  @Override
  public CompletionStage<SegmentMapping> segment(
      VolumeId volume, AttachmentId attachment, long segmentIndex, boolean allocate) {
    return SEGMENT.call(
        mds,
        SegmentRequest.newBuilder()
            .setVolumeId(volume.value())
            .setAttachmentId(attachment.value())
            .setSegmentIndex(segmentIndex)
            .setAllocate(allocate)
            .build());
  }

  private static final Rpc<MetadataService, PlacementsRequest, List<CopysetPlacement>> PLACEMENTS =
      Rpc.of(
          MetadataGrpc.getPlacementsMethod(),
          (service, request) ->
              service.placements(request.getCopysetIdsList().stream().map(Ids::copyset).toList()),
          PlaceMessages::placements,
          PlaceMessages::placements);

  @Override
  public CompletionStage<List<CopysetPlacement>> placements(List<CopysetId> copysets) {
    return PLACEMENTS.call(
        mds,
        PlacementsRequest.newBuilder()
            .addAllCopysetIds(copysets.stream().map(CopysetId::value).toList())
            .build());
  }

  private static final Rpc<MetadataService, VolumeRef, Volume> VOLUME =
      Rpc.of(
          MetadataGrpc.getVolumeMethod(),
          (service, request) -> service.volume(Ids.volume(request.getId())),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> volume(VolumeId volume) {
    return VOLUME.call(mds, VolumeRef.newBuilder().setId(volume.value()).build());
  }

  private static final Rpc<MetadataService, FinishedSyncs, List<VolumeSync.Task>> EXCHANGE_SYNCS =
      Rpc.of(
          MetadataGrpc.getExchangeSyncsMethod(),
          (service, request) ->
              service.exchangeSyncs(request.getHost(), SyncMessages.finished(request)),
          SyncMessages::wanted,
          SyncMessages::wanted);

  @Override
  public CompletionStage<List<VolumeSync.Task>> exchangeSyncs(
      String host, Map<Long, VolumeSync.Result> finished) {
    return EXCHANGE_SYNCS.call(mds, SyncMessages.finished(host, finished));
  }

  static final MdsMethods.Service<MetadataService> TABLE =
      new MdsMethods.Service<>(
          MetadataService.class,
          MetadataGrpc.getServiceDescriptor(),
          MdsServices::metadata,
          List.of(
              OPEN.requires(Precondition.READY),
              RENEW.requires(Precondition.READY),
              EXCHANGE_SYNCS.requires(Precondition.READY),
              CLOSE.requires(Precondition.READY),
              SEGMENT.requires(Precondition.READY),
              PLACEMENTS.requires(Precondition.CURRENT_METADATA),
              VOLUME.requires(Precondition.READY)));
}
