package io.kurve.protocol.control;

import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.protocol.convert.ActivityMessages;
import io.kurve.protocol.convert.InspectionMessages;
import io.kurve.protocol.convert.PlaceMessages;
import io.kurve.protocol.v1.ClusterInspectionGrpc;
import io.kurve.protocol.v1.DiskList;
import io.kurve.protocol.v1.Nothing;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link ClusterInspection} on the wire, and their client stub. */
record InspectionMethods(Caller mds) implements ClusterInspection {
  private static final Rpc<ClusterInspection, Nothing, ClusterStatus> STATUS =
      Rpc.of(
          ClusterInspectionGrpc.getStatusMethod(),
          (service, _) -> service.status(),
          InspectionMessages::status,
          InspectionMessages::status);

  @Override
  public CompletionStage<ClusterStatus> status() {
    return STATUS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<ClusterInspection, Nothing, List<DiskInfo>> DISKS =
      Rpc.of(
          ClusterInspectionGrpc.getDisksMethod(),
          (service, _) -> service.disks(),
          disks ->
              DiskList.newBuilder()
                  .addAllDisks(disks.stream().map(InspectionMessages::disk).toList())
                  .build(),
          list -> list.getDisksList().stream().map(InspectionMessages::disk).toList());

  @Override
  public CompletionStage<List<DiskInfo>> disks() {
    return DISKS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<ClusterInspection, Nothing, List<CopysetPlacement>> COPYSETS =
      Rpc.of(
          ClusterInspectionGrpc.getCopysetsMethod(),
          (service, _) -> service.copysets(),
          PlaceMessages::placements,
          PlaceMessages::placements);

  @Override
  public CompletionStage<List<CopysetPlacement>> copysets() {
    return COPYSETS.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<ClusterInspection, Nothing, Leader> LEADER =
      Rpc.of(
          ClusterInspectionGrpc.getLeaderMethod(),
          (service, _) -> service.leader(),
          InspectionMessages::leader,
          InspectionMessages::leader);

  @Override
  public CompletionStage<Leader> leader() {
    return LEADER.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<ClusterInspection, Nothing, Activity> ACTIVITY =
      Rpc.of(
          ClusterInspectionGrpc.getActivityMethod(),
          (service, _) -> service.activity(),
          ActivityMessages::activity,
          ActivityMessages::activity);

  @Override
  public CompletionStage<Activity> activity() {
    return ACTIVITY.call(mds, Nothing.getDefaultInstance());
  }

  static final MdsMethods.Service<ClusterInspection> TABLE =
      new MdsMethods.Service<>(
          ClusterInspection.class,
          ClusterInspectionGrpc.getServiceDescriptor(),
          MdsServices::inspection,
          List.of(
              STATUS.requires(Precondition.LEADER),
              DISKS.requires(Precondition.LEADER),
              COPYSETS.requires(Precondition.LEADER),
              LEADER.requires(Precondition.LEADER),
              ACTIVITY.requires(Precondition.READY)));
}
