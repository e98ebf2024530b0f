package io.kurve.protocol.control;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.KeyMessages;
import io.kurve.protocol.convert.PolicyMessages;
import io.kurve.protocol.convert.RateLimitMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.AttachmentRef;
import io.kurve.protocol.v1.ChangePolicyRequest;
import io.kurve.protocol.v1.CreateVolumeRequest;
import io.kurve.protocol.v1.DeleteVolumeRequest;
import io.kurve.protocol.v1.DrainRequest;
import io.kurve.protocol.v1.LimitVolumeRequest;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.ResizeVolumeRequest;
import io.kurve.protocol.v1.UndeleteVolumeRequest;
import io.kurve.protocol.v1.VolumeAdminGrpc;
import io.kurve.protocol.v1.VolumeList;
import io.kurve.protocol.v1.VolumeName;
import io.kurve.protocol.v1.VolumeRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The methods of {@link VolumeAdmin} on the wire, and their client stub. */
record VolumeMethods(Caller mds) implements VolumeAdmin {
  private static final Rpc<VolumeAdmin, CreateVolumeRequest, Volume> CREATE =
      Rpc.of(
          VolumeAdminGrpc.getCreateMethod(),
          (service, request) ->
              service.create(request.getRequestId(), VolumeMessages.create(request)),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> create(String requestId, NewVolume volume) {
    return CREATE
        .call(mds, VolumeMessages.create(requestId, volume))
        .thenApply(made -> VolumeMessages.created(volume, made));
  }

  private static final Rpc<VolumeAdmin, Nothing, List<VolumeUse>> LIST =
      Rpc.of(
          VolumeAdminGrpc.getListMethod(),
          (service, _) -> service.list(),
          uses ->
              VolumeList.newBuilder()
                  .addAllVolumes(uses.stream().map(VolumeMessages::use).toList())
                  .build(),
          list -> list.getVolumesList().stream().map(VolumeMessages::use).toList());

  @Override
  public CompletionStage<List<VolumeUse>> list() {
    return LIST.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<VolumeAdmin, VolumeName, VolumeUse> INFO =
      Rpc.of(
          VolumeAdminGrpc.getInfoMethod(),
          (service, request) -> service.info(request.getName()),
          VolumeMessages::use,
          VolumeMessages::use);

  @Override
  public CompletionStage<VolumeUse> info(String name) {
    return INFO.call(mds, VolumeName.newBuilder().setName(name).build());
  }

  private static final Rpc<VolumeAdmin, ResizeVolumeRequest, Volume> RESIZE =
      Rpc.of(
          VolumeAdminGrpc.getResizeMethod(),
          (service, request) -> service.resize(request.getName(), request.getSizeBytes()),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> resize(String name, long sizeBytes) {
    return RESIZE.call(
        mds, ResizeVolumeRequest.newBuilder().setName(name).setSizeBytes(sizeBytes).build());
  }

  private static final Rpc<VolumeAdmin, LimitVolumeRequest, Volume> LIMIT =
      Rpc.of(
          VolumeAdminGrpc.getLimitMethod(),
          (service, request) ->
              service.limit(Ids.volume(request.getId()), RateLimitMessages.update(request)),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> limit(VolumeId volume, RateLimits.Update update) {
    return LIMIT.call(mds, RateLimitMessages.update(volume, update));
  }

  private static final Rpc<VolumeAdmin, DeleteVolumeRequest, Void> DELETE =
      Rpc.withoutResult(
          VolumeAdminGrpc.getDeleteMethod(),
          (service, request) ->
              service.delete(Ids.volume(request.getId()), PolicyMessages.retention(request)));

  @Override
  public CompletionStage<Void> delete(VolumeId volume, Optional<Duration> retention) {
    return DELETE.call(mds, PolicyMessages.delete(volume, retention));
  }

  private static final Rpc<VolumeAdmin, UndeleteVolumeRequest, Volume> UNDELETE =
      Rpc.of(
          VolumeAdminGrpc.getUndeleteMethod(),
          (service, request) -> service.undelete(Ids.volume(request.getId()), request.getName()),
          VolumeMessages::volume,
          VolumeMessages::volume);

  @Override
  public CompletionStage<Volume> undelete(VolumeId volume, String name) {
    return UNDELETE.call(
        mds, UndeleteVolumeRequest.newBuilder().setId(volume.value()).setName(name).build());
  }

  private static final Rpc<VolumeAdmin, VolumeRef, Void> PURGE =
      Rpc.withoutResult(
          VolumeAdminGrpc.getPurgeMethod(),
          (service, request) -> service.purge(Ids.volume(request.getId())));

  @Override
  public CompletionStage<Void> purge(VolumeId volume) {
    return PURGE.call(mds, VolumeRef.newBuilder().setId(volume.value()).build());
  }

  private static final Rpc<VolumeAdmin, Nothing, VolumePolicy> POLICY =
      Rpc.of(
          VolumeAdminGrpc.getPolicyMethod(),
          (service, _) -> service.policy(),
          PolicyMessages::policy,
          PolicyMessages::policy);

  @Override
  public CompletionStage<VolumePolicy> policy() {
    return POLICY.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<VolumeAdmin, ChangePolicyRequest, VolumePolicy> CHANGE_POLICY =
      Rpc.of(
          VolumeAdminGrpc.getChangePolicyMethod(),
          (service, request) -> service.changePolicy(PolicyMessages.change(request)),
          PolicyMessages::policy,
          PolicyMessages::policy);

  @Override
  public CompletionStage<VolumePolicy> changePolicy(PolicyChange change) {
    return CHANGE_POLICY.call(mds, PolicyMessages.change(change));
  }

  private static final Rpc<VolumeAdmin, Nothing, List<MasterKeyUse>> MASTER_KEYS =
      Rpc.of(
          VolumeAdminGrpc.getMasterKeysMethod(),
          (service, _) -> service.masterKeys(),
          KeyMessages::uses,
          KeyMessages::uses);

  @Override
  public CompletionStage<List<MasterKeyUse>> masterKeys() {
    return MASTER_KEYS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<VolumeAdmin, Nothing, Void> CONFIRM_CLOCK =
      Rpc.withoutResult(
          VolumeAdminGrpc.getConfirmClockMethod(), (service, _) -> service.confirmClock());

  @Override
  public CompletionStage<Void> confirmClock() {
    return CONFIRM_CLOCK.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<VolumeAdmin, DrainRequest, Void> DRAIN =
      Rpc.withoutResult(
          VolumeAdminGrpc.getDrainMethod(),
          (service, request) ->
              service.drain(Ids.chunkserver(request.getChunkserver()), request.getDrains()));

  @Override
  public CompletionStage<Void> drain(ChunkserverId disk, boolean drains) {
    return DRAIN.call(
        mds, DrainRequest.newBuilder().setChunkserver(disk.value()).setDrains(drains).build());
  }

  private static final Rpc<VolumeAdmin, AttachmentRef, Void> FENCE =
      Rpc.withoutResult(
          VolumeAdminGrpc.getFenceMethod(),
          (service, request) -> service.fence(Ids.attachment(request.getId())));

  @Override
  public CompletionStage<Void> fence(AttachmentId attachment) {
    return FENCE.call(mds, AttachmentRef.newBuilder().setId(attachment.value()).build());
  }

  static final MdsMethods.Service<VolumeAdmin> TABLE =
      new MdsMethods.Service<>(
          VolumeAdmin.class,
          VolumeAdminGrpc.getServiceDescriptor(),
          MdsServices::volumes,
          List.of(
              CREATE.requires(Precondition.READY),
              LIST.requires(Precondition.READY),
              INFO.requires(Precondition.READY),
              RESIZE.requires(Precondition.READY),
              LIMIT.requires(Precondition.READY),
              DELETE.requires(Precondition.READY),
              UNDELETE.requires(Precondition.READY),
              PURGE.requires(Precondition.READY),
              POLICY.requires(Precondition.READY),
              CHANGE_POLICY.requires(Precondition.READY),
              CONFIRM_CLOCK.requires(Precondition.READY),
              DRAIN.requires(Precondition.READY),
              MASTER_KEYS.requires(Precondition.READY),
              FENCE.requires(Precondition.READY)));
}
