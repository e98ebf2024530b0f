package io.kurve.protocol.control;

import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.protocol.convert.PoolMessages;
import io.kurve.protocol.v1.CreatePoolRequest;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.PoolList;
import io.kurve.protocol.v1.PoolName;
import io.kurve.protocol.v1.PoolsGrpc;
import io.kurve.protocol.v1.RaiseReplicasRequest;
import io.kurve.protocol.v1.SetFailureDomainRequest;
import io.kurve.protocol.v1.SetSnapshotReserveRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link Pools} on the wire, and their client stub. */
record PoolMethods(Caller mds) implements Pools {
  private static final Rpc<Pools, Nothing, List<Pool>> LIST =
      Rpc.of(
          PoolsGrpc.getListPoolsMethod(),
          (service, _) -> service.listPools(),
          pools ->
              PoolList.newBuilder()
                  .addAllPools(pools.stream().map(PoolMessages::pool).toList())
                  .build(),
          list -> list.getPoolsList().stream().map(PoolMessages::pool).toList());

  @Override
  public CompletionStage<List<Pool>> listPools() {
    return LIST.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Pools, CreatePoolRequest, Pool> CREATE =
      Rpc.of(
          PoolsGrpc.getCreatePoolMethod(),
          (service, request) ->
              service.createPool(
                  request.getName(),
                  request.getReplicas(),
                  PoolMessages.failureDomain(request.getFailureDomain())),
          PoolMessages::pool,
          PoolMessages::pool);

  @Override
  public CompletionStage<Pool> createPool(String name, int replicas, FailureDomain failureDomain) {
    return CREATE.call(
        mds,
        CreatePoolRequest.newBuilder()
            .setName(name)
            .setReplicas(replicas)
            .setFailureDomain(PoolMessages.failureDomain(failureDomain))
            .build());
  }

  private static final Rpc<Pools, SetFailureDomainRequest, Pool> SET_FAILURE_DOMAIN =
      Rpc.of(
          PoolsGrpc.getSetFailureDomainMethod(),
          (service, request) ->
              service.setFailureDomain(
                  request.getPool(), PoolMessages.failureDomain(request.getFailureDomain())),
          PoolMessages::pool,
          PoolMessages::pool);

  @Override
  public CompletionStage<Pool> setFailureDomain(String pool, FailureDomain failureDomain) {
    return SET_FAILURE_DOMAIN.call(
        mds,
        SetFailureDomainRequest.newBuilder()
            .setPool(pool)
            .setFailureDomain(PoolMessages.failureDomain(failureDomain))
            .build());
  }

  private static final Rpc<Pools, SetSnapshotReserveRequest, Pool> SET_SNAPSHOT_RESERVE =
      Rpc.of(
          PoolsGrpc.getSetSnapshotReserveMethod(),
          (service, request) -> service.setSnapshotReserve(request.getPool(), request.getPercent()),
          PoolMessages::pool,
          PoolMessages::pool);

  @Override
  public CompletionStage<Pool> setSnapshotReserve(String pool, int percent) {
    return SET_SNAPSHOT_RESERVE.call(
        mds, SetSnapshotReserveRequest.newBuilder().setPool(pool).setPercent(percent).build());
  }

  private static final Rpc<Pools, RaiseReplicasRequest, Pool> RAISE_REPLICAS =
      Rpc.of(
          PoolsGrpc.getRaiseReplicasMethod(),
          (service, request) -> service.raiseReplicas(request.getPool(), request.getReplicas()),
          PoolMessages::pool,
          PoolMessages::pool);

  @Override
  public CompletionStage<Pool> raiseReplicas(String pool, int replicas) {
    return RAISE_REPLICAS.call(
        mds, RaiseReplicasRequest.newBuilder().setPool(pool).setReplicas(replicas).build());
  }

  private static final Rpc<Pools, PoolName, Void> REMOVE =
      Rpc.withoutResult(
          PoolsGrpc.getRemovePoolMethod(),
          (service, request) -> service.removePool(request.getName()));

  @Override
  public CompletionStage<Void> removePool(String name) {
    return REMOVE.call(mds, PoolName.newBuilder().setName(name).build());
  }

  static final MdsMethods.Service<Pools> TABLE =
      new MdsMethods.Service<>(
          Pools.class,
          PoolsGrpc.getServiceDescriptor(),
          MdsServices::pools,
          List.of(
              LIST.requires(Precondition.READY),
              CREATE.requires(Precondition.READY),
              SET_FAILURE_DOMAIN.requires(Precondition.READY),
              SET_SNAPSHOT_RESERVE.requires(Precondition.READY),
              RAISE_REPLICAS.requires(Precondition.READY),
              REMOVE.requires(Precondition.READY)));
}
