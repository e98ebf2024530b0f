package io.kurve.mds.pool;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.health.PoolDiagnosis;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolGrowth;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeSpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** See {@link Pools}. */
public final class PoolService implements Pools {
  /** Each copyset takes a tombstone for every member, and a transaction has at most 128 writes. */
  private static final int COPYSETS_AT_ONCE = 12;

  private final LeaderContext context;
  private final TopologyTable topology;
  private final FailureDetector detector;
  private final PoolGrowth growth;
  private final PoolSpaces spaces;

  public PoolService(
      LeaderContext context, FailureDetector detector, PoolGrowth growth, PoolSpaces spaces) {
    this.context = context;
    this.topology = context.table(TopologyTable.class);
    this.detector = detector;
    this.growth = growth;
    this.spaces = spaces;
  }

  @Override
  public CompletionStage<List<Pool>> listPools() {
    return context.gate().read(() -> spaces.all().stream().map(this::describe).toList());
  }

  private Pool describe(VolumeSpace space) {
    PoolLayout pool = space.pool().layout();
    return new Pool(
        pool.name(),
        pool.replicas(),
        pool.settings().failureDomain(),
        pool.failureDomains(),
        (int) pool.disks().stream().filter(disk -> !detector.isForgotten(disk)).count(),
        pool.copysets().size(),
        (int)
            space
                .volumes()
                .filter(volume -> volume.state() != Volume.State.DELETING && !volume.isReader())
                .count(),
        new PoolDiagnosis(topology, detector, growth, space).health(),
        space.capacityBytes(),
        detector.usedBytes(pool),
        space.availableBytes(),
        pool.settings().snapshotReservePercent());
  }

  @Override
  public CompletionStage<Pool> createPool(String name, int replicas, FailureDomain failureDomain) {
    Pool.checkName(name);
    checkReplicas(name, replicas);
    return context.gate().write(() -> decideCreate(new PoolRecord(name, replicas, failureDomain)));
  }

  private Decision<Pool> decideCreate(PoolRecord wanted) {
    Map<String, PoolLayout> pools = PoolLayout.all(context.image());
    PoolLayout existing = pools.get(wanted.name());
    if (existing != null) {
      if (existing.replicas() != wanted.replicas()
          || existing.settings().failureDomain() != wanted.failureDomain()) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            "pool %s exists already, with %s and the failure domain %s"
                .formatted(
                    wanted.name(),
                    Count.of(existing.replicas(), "replica"),
                    existing.settings().failureDomain().label()),
            "choose another name; `kurve pool set` changes the failure domain and raises the replicas");
      }
      return Decision.reply(describe(spaces.of(wanted.name())));
    }
    requireFormat(ClusterFormat.WITH_POOLS, "pool " + wanted.name() + " can't be created");
    if (pools.size() >= MOST_POOLS) {
      throw VolumeRules.invalid(
          "pool %s can't be created: a cluster has at most %d pools"
              .formatted(wanted.name(), MOST_POOLS),
          "remove a pool that is not needed");
    }
    return put(
        context.table(ClusterTable.class).format() < ClusterFormat.WITH_SNAPSHOT_RESERVE
            ? wanted
            : wanted.withSnapshotReserve(Pool.DEFAULT_SNAPSHOT_RESERVE_PERCENT));
  }

  private static void checkReplicas(String name, int replicas) {
    if (replicas < 1 || replicas > Pool.MOST_REPLICAS) {
      throw VolumeRules.invalid(
          "pool %s can't have %d replicas".formatted(name, replicas),
          "use 1 to " + Pool.MOST_REPLICAS);
    }
  }

  @Override
  public CompletionStage<Pool> raiseReplicas(String pool, int replicas) {
    checkReplicas(pool, replicas);
    return context.gate().write(() -> decideReplicas(spaces.of(pool), replicas));
  }

  private Decision<Pool> decideReplicas(VolumeSpace space, int replicas) {
    PoolLayout pool = space.pool().layout();
    if (replicas == pool.replicas()) {
      return Decision.reply(describe(space));
    }
    String refused = "pool %s can't have %s".formatted(pool.name(), Count.of(replicas, "replica"));
    if (replicas < pool.replicas()) {
      throw VolumeRules.invalid(
          "%s: it has %d, and the number can only rise".formatted(refused, pool.replicas()),
          "create another pool, and copy the data");
    }
    requireFormat(ClusterFormat.WITH_POOLS, refused);
    Map<String, Long> slots =
        slotsByDomain(
            pool.disks().stream().filter(detector::isAvailable), pool.settings().failureDomain());
    if (slots.size() < replicas) {
      String domain = pool.settings().failureDomain().label();
      throw new KurveException(
          ErrorCode.REFUSED,
          "%s: only %s a working disk"
              .formatted(refused, Count.of(slots.size(), domain + " has", domain + "s have")),
          "add disks of other %ss to the pool first; see `kurve disk list`".formatted(domain));
    }
    ByteSize capacity = PoolCapacity.of(slots.values(), replicas);
    // With overcommit, the sizes can fit although the data does not.
    if (!space.wouldFit(capacity.bytes())
        || space.pool().stored() * Geometry.CHUNK_BYTES > capacity.bytes()) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "%s: it would hold only %s, which is too little for its volumes"
              .formatted(refused, capacity.toExact()),
          "add disks, or delete and purge volumes" + space.purgeHint());
    }
    return put(pool.settings().withReplicas(replicas));
  }

  private static Map<String, Long> slotsByDomain(
      Stream<ChunkserverRecord> disks, FailureDomain kind) {
    Map<String, Long> slots = new TreeMap<>();
    disks.forEach(disk ->
        (kind == FailureDomain.ZONE ? disk.zone() : Optional.of(disk.failureDomain()))
            .ifPresent(domain ->
                slots.merge(domain, (long) PoolCapacity.usableSlots(disk.slots()), Long::sum)));
    return slots;
  }

  @Override
  public CompletionStage<Pool> setSnapshotReserve(String pool, int percent) {
    Pool.checkSnapshotReserve(pool, percent);
    return context.gate().write(() -> decideSnapshotReserve(pool, percent));
  }

  private Decision<Pool> decideSnapshotReserve(String name, int percent) {
    PoolRecord pool = PoolLayout.of(context.image(), name).settings();
    requireFormat(
        ClusterFormat.WITH_SNAPSHOT_RESERVE,
        "the snapshot reserve of pool " + name + " can't be set");
    return put(pool.withSnapshotReserve(percent));
  }

  @Override
  public CompletionStage<Pool> setFailureDomain(String pool, FailureDomain failureDomain) {
    return context.gate().write(() -> decideFailureDomain(spaces.of(pool), failureDomain));
  }

  private Decision<Pool> decideFailureDomain(VolumeSpace space, FailureDomain failureDomain) {
    PoolLayout pool = space.pool().layout();
    if (pool.settings().failureDomain() == failureDomain) {
      return Decision.reply(describe(space));
    }
    requireFormat(
        ClusterFormat.WITH_POOLS,
        "the failure domain of pool " + pool.name() + " can't be changed");
    if (failureDomain == FailureDomain.ZONE) {
      requireFitInZones(space);
    }
    return put(pool.settings().withFailureDomain(failureDomain));
  }

  /** With too few zones no replica is forced into one, so the capacity stays as it is. */
  private void requireFitInZones(VolumeSpace space) {
    PoolLayout pool = space.pool().layout();
    Map<String, Long> slots =
        slotsByDomain(
            pool.disks().stream().filter(disk -> !spaces.isLeaving(disk)), FailureDomain.ZONE);
    ByteSize capacity = PoolCapacity.of(slots.values(), pool.replicas());
    if (slots.size() >= pool.replicas()
        && capacity.bytes() < space.capacityBytes()
        && !space.wouldFit(capacity.bytes())) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "pool %s would hold only %s with one replica in each zone, which is too little for its volumes"
              .formatted(pool.name(), capacity.toExact()),
          "give every disk a zone, add disks to the smallest zones, or delete volumes; see `kurve disk list`");
    }
  }

  private Decision<Pool> put(PoolRecord pool) {
    return new Decision<>(List.of(new Change.Put(pool)), () -> describe(spaces.of(pool.name())));
  }

  private void requireFormat(int needed, String refused) {
    int format = context.table(ClusterTable.class).format();
    if (format < needed) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          refused + ": the cluster has format " + format,
          "upgrade all servers, then run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to "
              + needed);
    }
  }

  @Override
  public CompletionStage<Void> removePool(String name) {
    return context
        .gate()
        .read(() -> PoolLayout.of(context.image(), name))
        .thenCompose(_ -> removeStepByStep(name));
  }

  private CompletionStage<Void> removeStepByStep(String name) {
    return context
        .gate()
        .write(() -> decideRemove(name))
        .thenCompose(
            gone -> gone ? CompletableFuture.completedStage(null) : removeStepByStep(name));
  }

  /** Each step checks again that no volume exists, so a copyset is empty when it goes. */
  private Decision<Boolean> decideRemove(String name) {
    if (name.equals(Pool.DEFAULT)) {
      throw VolumeRules.invalid(
          "pool default can't be removed", "leave it without volumes if you do not need it");
    }
    if (!topology.pools().containsKey(name)) {
      return Decision.reply(true);
    }
    VolumeSpace space = spaces.of(name);
    PoolLayout pool = space.pool().layout();
    requireUnused(space);
    if (pool.copysets().isEmpty()) {
      return new Decision<>(List.of(new Change.Remove(pool.settings())), () -> true);
    }
    List<Change> changes = new ArrayList<>();
    for (CopysetRecord copyset : pool.copysets().stream().limit(COPYSETS_AT_ONCE).toList()) {
      changes.addAll(context.table(RepairTable.class).removal(copyset));
    }
    return new Decision<>(changes, () -> false);
  }

  private void requireUnused(VolumeSpace space) {
    PoolLayout pool = space.pool().layout();
    List<VolumeRecord> volumes = space.volumes().toList();
    if (!volumes.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "pool %s still has %s %s"
              .formatted(
                  pool.name(),
                  Count.of(volumes.size(), "volume:", "volumes, such as"),
                  volumes.getFirst().name()),
          "delete its snapshots, volumes and file systems, and purge the deleted ones; see `kurve volume list` and `kurve volume list --deleted`");
    }
    List<ChunkserverRecord> disks =
        pool.disks().stream().filter(disk -> !topology.drains().containsKey(disk.id())).toList();
    if (!disks.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "pool %s still has %s %s"
              .formatted(
                  pool.name(),
                  Count.of(disks.size(), "disk:", "disks, such as"),
                  Names.of(disks.getFirst())),
          "run `kurve disk drain` for each of its disks; the drains need not finish");
    }
  }
}
