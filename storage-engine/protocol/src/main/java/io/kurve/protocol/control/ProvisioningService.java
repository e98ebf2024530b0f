package io.kurve.protocol.control;

import io.grpc.stub.StreamObserver;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Volume;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.ProvisionMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.FileSystemRequest;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.ProvisionRequest;
import io.kurve.protocol.v1.ProvisionedList;
import io.kurve.protocol.v1.ProvisionedRecord;
import io.kurve.protocol.v1.ProvisioningGrpc;
import io.kurve.protocol.v1.PublicationRecord;
import io.kurve.protocol.v1.PublishRequest;
import io.kurve.protocol.v1.RoomReply;
import io.kurve.protocol.v1.UnpublishRequest;
import io.kurve.protocol.v1.VolumeRecord;
import io.kurve.protocol.v1.VolumeRef;
import java.util.Optional;

/** The MDS's side of {@link RemoteProvisioning}. */
final class ProvisioningService extends ProvisioningGrpc.ProvisioningImplBase {

  private final Provisioning service;

  ProvisioningService(Provisioning service) {
    this.service = service;
  }

  @Override
  public void provision(ProvisionRequest request, StreamObserver<VolumeRecord> out) {
    Answers.answer(
        out,
        () ->
            service.provision(
                request.getVolume().getRequestId(),
                VolumeMessages.create(request.getVolume()),
                ProvisionMessages.retention(request)),
        VolumeMessages::volume);
  }

  @Override
  public void provisioned(VolumeRef request, StreamObserver<ProvisionedRecord> out) {
    Answers.answer(
        out, () -> service.provisioned(volume(request.getId())), ProvisionMessages::provisioned);
  }

  @Override
  public void allProvisioned(Nothing request, StreamObserver<ProvisionedList> out) {
    Answers.answer(
        out,
        service::allProvisioned,
        all ->
            ProvisionedList.newBuilder()
                .addAllVolumes(all.stream().map(ProvisionMessages::provisioned).toList())
                .build());
  }

  @Override
  public void room(Nothing request, StreamObserver<RoomReply> out) {
    Answers.answer(out, service::room, bytes -> RoomReply.newBuilder().setBytes(bytes).build());
  }

  @Override
  public void publish(PublishRequest request, StreamObserver<PublicationRecord> out) {
    Answers.answer(
        out,
        () ->
            service.publish(
                volume(request.getVolumeId()),
                request.getEpoch(),
                request.getHost(),
                ProvisionMessages.access(request.getAccess()),
                request.getHostLimit()),
        ProvisionMessages::publication);
  }

  @Override
  public void unpublish(UnpublishRequest request, StreamObserver<Nothing> out) {
    Answers.done(
        out,
        () ->
            service.unpublish(
                volume(request.getVolumeId()),
                request.getEpoch(),
                request.hasHost() ? Optional.of(request.getHost()) : Optional.empty()));
  }

  @Override
  public void recordFileSystem(FileSystemRequest request, StreamObserver<Nothing> out) {
    Answers.done(
        out,
        () ->
            service.recordFileSystem(
                volume(request.getVolumeId()),
                Ids.checked(() -> new AttachmentId(request.getAttachmentId())),
                new Volume.Formatted(
                    request.getFileSystem().getFileSystem(), request.getFileSystem().getUuid()),
                request.getWhole()));
  }

  private static VolumeId volume(long id) {
    return Ids.checked(() -> new VolumeId(id));
  }
}
