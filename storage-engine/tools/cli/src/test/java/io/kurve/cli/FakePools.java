package io.kurve.cli;

import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps the pools that commands create. */
public final class FakePools implements Pools {
  private final Map<String, Pool> pools = new TreeMap<>();

  void add(Pool pool) {
    pools.put(pool.name(), pool);
  }

  @Override
  public CompletionStage<List<Pool>> listPools() {
    return CompletableFuture.completedStage(List.copyOf(pools.values()));
  }

  @Override
  public CompletionStage<Pool> createPool(String name, int replicas, FailureDomain failureDomain) {
    Pool pool =
        new Pool(
            name, replicas, failureDomain, 0, 0, 0, 0, ClusterInspection.Health.STALLED, 0, 0, 0);
    pools.put(name, pool);
    return CompletableFuture.completedStage(pool);
  }

  @Override
  public CompletionStage<Pool> setFailureDomain(String pool, FailureDomain failureDomain) {
    return createPool(pool, Objects.requireNonNull(pools.get(pool)).replicas(), failureDomain);
  }

  @Override
  public CompletionStage<Void> removePool(String name) {
    return pools.remove(name) == null
        ? CompletableFuture.failedStage(Pool.notFound(name))
        : CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Pool> setSnapshotReserve(String name, int percent) {
    Pool old = Objects.requireNonNull(pools.get(name));
    Pool pool =
        new Pool(
            name,
            old.replicas(),
            old.failureDomain(),
            0,
            0,
            0,
            0,
            old.health(),
            0,
            0,
            0,
            Optional.of(percent));
    pools.put(name, pool);
    return CompletableFuture.completedStage(pool);
  }
}
