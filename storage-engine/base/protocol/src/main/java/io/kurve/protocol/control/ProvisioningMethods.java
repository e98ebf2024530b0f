package io.kurve.protocol.control;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.convert.ClaimMessages;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.ProvisionMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.ClaimList;
import io.kurve.protocol.v1.FileSystemReport;
import io.kurve.protocol.v1.FileSystemRequest;
import io.kurve.protocol.v1.FormattedRecord;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.ProvisionRequest;
import io.kurve.protocol.v1.ProvisionedList;
import io.kurve.protocol.v1.ProvisioningGrpc;
import io.kurve.protocol.v1.PublishRequest;
import io.kurve.protocol.v1.RoomReply;
import io.kurve.protocol.v1.SavedClaimList;
import io.kurve.protocol.v1.SavedClaimsRequest;
import io.kurve.protocol.v1.UnpublishRequest;
import io.kurve.protocol.v1.VolumeRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The methods of {@link Provisioning} on the wire, and their client stub. */
record ProvisioningMethods(Caller mds) implements Provisioning {
  private static final Rpc<Provisioning, ProvisionRequest, Volume> PROVISION =
      Rpc.of(
          ProvisioningGrpc.getProvisionMethod(),
          (service, request) ->
              service.provision(
                  request.getVolume().getRequestId(),
                  VolumeMessages.create(request.getVolume()),
                  ProvisionMessages.retention(request)),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> provision(
      String requestId, NewVolume volume, Optional<Duration> retention) {
    return PROVISION
        .call(mds, ProvisionMessages.provision(requestId, volume, retention))
        .thenApply(made -> VolumeMessages.created(volume, made));
  }

  private static final Rpc<Provisioning, VolumeRef, Provisioned> PROVISIONED =
      Rpc.of(
          ProvisioningGrpc.getProvisionedMethod(),
          (service, request) -> service.provisioned(Ids.volume(request.getId())),
          ProvisionMessages::provisioned,
          ProvisionMessages::provisioned);

  @Override
  public CompletionStage<Provisioned> provisioned(VolumeId volume) {
    return PROVISIONED.call(mds, VolumeRef.newBuilder().setId(volume.value()).build());
  }

  private static final Rpc<Provisioning, Nothing, List<Provisioned>> ALL_PROVISIONED =
      Rpc.of(
          ProvisioningGrpc.getAllProvisionedMethod(),
          (service, _) -> service.allProvisioned(),
          all ->
              ProvisionedList.newBuilder()
                  .addAllVolumes(all.stream().map(ProvisionMessages::provisioned).toList())
                  .build(),
          all -> all.getVolumesList().stream().map(ProvisionMessages::provisioned).toList());

  @Override
  public CompletionStage<List<Provisioned>> allProvisioned() {
    return ALL_PROVISIONED.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Provisioning, Nothing, Long> ROOM =
      Rpc.of(
          ProvisioningGrpc.getRoomMethod(),
          (service, _) -> service.room(),
          bytes -> RoomReply.newBuilder().setBytes(bytes).build(),
          RoomReply::getBytes);

  @Override
  public CompletionStage<Long> room() {
    return ROOM.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Provisioning, PublishRequest, Publication> PUBLISH =
      Rpc.of(
          ProvisioningGrpc.getPublishMethod(),
          (service, request) ->
              service.publish(
                  Ids.volume(request.getVolumeId()),
                  request.getEpoch(),
                  request.getHost(),
                  ProvisionMessages.access(request.getAccess()),
                  request.getHostLimit()),
          ProvisionMessages::publication,
          ProvisionMessages::publication);

  @Override
  public CompletionStage<Publication> publish(
      VolumeId volume, long epoch, String host, Access access, int hostLimit) {
    return PUBLISH.call(
        mds,
        PublishRequest.newBuilder()
            .setVolumeId(volume.value())
            .setEpoch(epoch)
            .setHost(host)
            .setAccess(ProvisionMessages.access(access))
            .setHostLimit(hostLimit)
            .build());
  }

  private static final Rpc<Provisioning, UnpublishRequest, Void> UNPUBLISH =
      Rpc.withoutResult(
          ProvisioningGrpc.getUnpublishMethod(),
          (service, request) ->
              service.unpublish(
                  Ids.volume(request.getVolumeId()),
                  request.getEpoch(),
                  request.hasHost() ? Optional.of(request.getHost()) : Optional.empty()));

  @Override
  public CompletionStage<Void> unpublish(VolumeId volume, long epoch, Optional<String> host) {
    UnpublishRequest.Builder request =
        UnpublishRequest.newBuilder().setVolumeId(volume.value()).setEpoch(epoch);
    host.ifPresent(request::setHost);
    return UNPUBLISH.call(mds, request.build());
  }

  private static final Rpc<Provisioning, FileSystemRequest, Void> RECORD_FILE_SYSTEM =
      Rpc.withoutResult(
          ProvisioningGrpc.getRecordFileSystemMethod(),
          (service, request) ->
              service.recordFileSystem(
                  Ids.volume(request.getVolumeId()),
                  Ids.attachment(request.getAttachmentId()),
                  new Volume.Formatted(
                      request.getFileSystem().getFileSystem(), request.getFileSystem().getUuid()),
                  request.getWhole()));

  @Override
  public CompletionStage<Void> recordFileSystem(
      VolumeId volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole) {
    return RECORD_FILE_SYSTEM.call(
        mds,
        FileSystemRequest.newBuilder()
            .setVolumeId(volume.value())
            .setAttachmentId(attachment.value())
            .setFileSystem(
                FormattedRecord.newBuilder()
                    .setFileSystem(fileSystem.fileSystem())
                    .setUuid(fileSystem.uuid()))
            .setWhole(whole)
            .build());
  }

  private static final Rpc<Provisioning, FileSystemReport, Void> REPORT_FILE_SYSTEM =
      Rpc.withoutResult(
          ProvisioningGrpc.getReportFileSystemMethod(),
          (service, request) ->
              service.reportFileSystem(
                  Ids.volume(request.getVolumeId()),
                  Ids.attachment(request.getAttachmentId()),
                  request.hasFailure() ? Optional.of(request.getFailure()) : Optional.empty()));

  @Override
  public CompletionStage<Void> reportFileSystem(
      VolumeId volume, AttachmentId attachment, Optional<String> failure) {
    FileSystemReport.Builder request =
        FileSystemReport.newBuilder()
            .setVolumeId(volume.value())
            .setAttachmentId(attachment.value());
    failure.ifPresent(request::setFailure);
    return REPORT_FILE_SYSTEM.call(mds, request.build());
  }

  private static final Rpc<Provisioning, ClaimList, Void> ANNOUNCE_CLAIMS =
      Rpc.withoutResult(
          ProvisioningGrpc.getAnnounceClaimsMethod(),
          (service, request) -> service.announceClaims(ClaimMessages.listing(request).claims()));

  @Override
  public CompletionStage<Void> announceClaims(List<Claim> claims) {
    return ANNOUNCE_CLAIMS.call(
        mds, ClaimMessages.listing(new Claim.Listing(claims, Optional.empty())));
  }

  private static final Rpc<Provisioning, Nothing, Claim.Listing> CLAIMS =
      Rpc.of(
          ProvisioningGrpc.getClaimsMethod(),
          (service, _) -> service.claims(),
          ClaimMessages::listing,
          ClaimMessages::listing);

  @Override
  public CompletionStage<Claim.Listing> claims() {
    return CLAIMS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Provisioning, SavedClaimsRequest, List<SavedClaim>> SAVED_CLAIMS =
      Rpc.of(
          ProvisioningGrpc.getSavedClaimsMethod(),
          (service, request) -> service.savedClaims(request.getFromKey(), request.getLimit()),
          ClaimMessages::saved,
          ClaimMessages::saved);

  @Override
  public CompletionStage<List<SavedClaim>> savedClaims(String fromKey, int limit) {
    return SAVED_CLAIMS.call(
        mds, SavedClaimsRequest.newBuilder().setFromKey(fromKey).setLimit(limit).build());
  }

  private static final Rpc<Provisioning, SavedClaimList, Void> SAVE_CLAIMS =
      Rpc.withoutResult(
          ProvisioningGrpc.getSaveClaimsMethod(),
          (service, request) ->
              service.saveClaims(ClaimMessages.saved(request), request.getRemovedKeysList()));

  @Override
  public CompletionStage<Void> saveClaims(List<SavedClaim> changed, List<String> removedKeys) {
    return SAVE_CLAIMS.call(
        mds, ClaimMessages.saved(changed).toBuilder().addAllRemovedKeys(removedKeys).build());
  }

  static final MdsMethods.Service<Provisioning> TABLE =
      new MdsMethods.Service<>(
          Provisioning.class,
          ProvisioningGrpc.getServiceDescriptor(),
          MdsServices::provisioning,
          List.of(
              PROVISION.requires(Precondition.READY),
              PROVISIONED.requires(Precondition.READY),
              ALL_PROVISIONED.requires(Precondition.READY),
              ROOM.requires(Precondition.READY),
              PUBLISH.requires(Precondition.READY),
              UNPUBLISH.requires(Precondition.READY),
              RECORD_FILE_SYSTEM.requires(Precondition.READY),
              REPORT_FILE_SYSTEM.requires(Precondition.READY),
              ANNOUNCE_CLAIMS.requires(Precondition.READY),
              SAVED_CLAIMS.requires(Precondition.READY),
              SAVE_CLAIMS.requires(Precondition.READY),
              CLAIMS.requires(Precondition.READY)));
}
