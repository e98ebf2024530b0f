package io.kurve.protocol.control;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.InspectionMessages;
import io.kurve.protocol.v1.ClusterRecoveryGrpc;
import io.kurve.protocol.v1.RecoverCopysetsRequest;
import io.kurve.protocol.v1.RecoverRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The methods of {@link ClusterRecovery} on the wire, and their client stub. */
record RecoveryMethods(Caller mds) implements ClusterRecovery {
  private static final Rpc<ClusterRecovery, RecoverRequest, Progress> RECOVER =
      Rpc.of(
          ClusterRecoveryGrpc.getRecoverMethod(),
          (service, request) ->
              service.recover(
                  request.getLostList().stream().map(Ids::chunkserver).collect(Collectors.toSet()),
                  request.getAcceptLoss()),
          InspectionMessages::recovery,
          InspectionMessages::recovery);

  @Override
  public CompletionStage<Progress> recover(Set<ChunkserverId> lost) {
    return recover(lost, false);
  }

  @Override
  public CompletionStage<Progress> recover(Set<ChunkserverId> lost, boolean acceptLoss) {
    return RECOVER.call(
        mds,
        RecoverRequest.newBuilder()
            .addAllLost(lost.stream().map(ChunkserverId::value).sorted().toList())
            .setAcceptLoss(acceptLoss)
            .build());
  }

  private static final Rpc<ClusterRecovery, RecoverCopysetsRequest, Losses> RECOVER_COPYSETS =
      Rpc.of(
          ClusterRecoveryGrpc.getRecoverCopysetsMethod(),
          (service, request) ->
              service.recoverCopysets(
                  request.getCopysetIdsList().stream()
                      .map(Ids::copyset)
                      .collect(Collectors.toSet()),
                  request.getConfirmed()),
          InspectionMessages::losses,
          InspectionMessages::losses);

  @Override
  public CompletionStage<Losses> recoverCopysets(Set<CopysetId> copysets, boolean confirmed) {
    return RECOVER_COPYSETS.call(
        mds,
        RecoverCopysetsRequest.newBuilder()
            .addAllCopysetIds(copysets.stream().map(CopysetId::value).sorted().toList())
            .setConfirmed(confirmed)
            .build());
  }

  static final MdsMethods.Service<ClusterRecovery> TABLE =
      new MdsMethods.Service<>(
          ClusterRecovery.class,
          ClusterRecoveryGrpc.getServiceDescriptor(),
          MdsServices::recovery,
          List.of(
              RECOVER.requires(Precondition.LEADER),
              RECOVER_COPYSETS.requires(Precondition.CURRENT_METADATA)));
}
