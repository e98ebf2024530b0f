package io.kurve.protocol.control;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.convert.ProvisionMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.FileSystemRequest;
import io.kurve.protocol.v1.FormattedRecord;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.ProvisioningGrpc;
import io.kurve.protocol.v1.PublishRequest;
import io.kurve.protocol.v1.RoomReply;
import io.kurve.protocol.v1.UnpublishRequest;
import io.kurve.protocol.v1.VolumeRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

record RemoteProvisioning(Caller mds) implements Provisioning {

  @Override
  public CompletionStage<Volume> provision(
      String requestId, NewVolume volume, Optional<Duration> retention) {
    return mds.call(
            ProvisioningGrpc.getProvisionMethod(),
            ProvisionMessages.provision(requestId, volume, retention))
        .thenApply(VolumeMessages::volume);
  }

  @Override
  public CompletionStage<Provisioned> provisioned(VolumeId volume) {
    return mds.call(
            ProvisioningGrpc.getProvisionedMethod(),
            VolumeRef.newBuilder().setId(volume.value()).build())
        .thenApply(ProvisionMessages::provisioned);
  }

  @Override
  public CompletionStage<List<Provisioned>> allProvisioned() {
    return mds.call(ProvisioningGrpc.getAllProvisionedMethod(), Nothing.getDefaultInstance())
        .thenApply(
            all -> all.getVolumesList().stream().map(ProvisionMessages::provisioned).toList());
  }

  @Override
  public CompletionStage<Long> room() {
    return mds.call(ProvisioningGrpc.getRoomMethod(), Nothing.getDefaultInstance())
        .thenApply(RoomReply::getBytes);
  }

  @Override
  public CompletionStage<Publication> publish(
      VolumeId volume, long epoch, String host, Access access, int hostLimit) {
    return mds.call(
            ProvisioningGrpc.getPublishMethod(),
            PublishRequest.newBuilder()
                .setVolumeId(volume.value())
                .setEpoch(epoch)
                .setHost(host)
                .setAccess(ProvisionMessages.access(access))
                .setHostLimit(hostLimit)
                .build())
        .thenApply(ProvisionMessages::publication);
  }

  @Override
  public CompletionStage<Void> unpublish(VolumeId volume, long epoch, Optional<String> host) {
    UnpublishRequest.Builder request =
        UnpublishRequest.newBuilder().setVolumeId(volume.value()).setEpoch(epoch);
    host.ifPresent(request::setHost);
    return mds.call(ProvisioningGrpc.getUnpublishMethod(), request.build()).thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Void> recordFileSystem(
      VolumeId volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole) {
    return mds.call(
            ProvisioningGrpc.getRecordFileSystemMethod(),
            FileSystemRequest.newBuilder()
                .setVolumeId(volume.value())
                .setAttachmentId(attachment.value())
                .setFileSystem(
                    FormattedRecord.newBuilder()
                        .setFileSystem(fileSystem.fileSystem())
                        .setUuid(fileSystem.uuid()))
                .setWhole(whole)
                .build())
        .thenAccept(_ -> {});
  }
}
