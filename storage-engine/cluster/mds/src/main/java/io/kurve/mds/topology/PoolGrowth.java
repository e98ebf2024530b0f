package io.kurve.mds.topology;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.Pool;
import io.kurve.core.unit.Count;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.CopysetPlanner.Candidate;
import io.kurve.mds.topology.CopysetPlanner.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives pools their first copysets, and more as disks are added. New copysets are empty and no data
 * moves, because segments name their copysets. The members are told at once and, should that fail,
 * in the answer to each heartbeat.
 *
 * <p>The default pool is founded as soon as the disks that the cluster was created for have
 * registered. In every other case the MDS waits until no disk has come or gone for a few seconds,
 * so that disks which are started together share the new copysets.
 */
public final class PoolGrowth {
  private static final Logger LOG = LoggerFactory.getLogger(PoolGrowth.class);
  private static final Duration LOOK = Duration.ofSeconds(3);

  private static final Duration FIRST_ELECTION = Duration.ofSeconds(15);

  /** Well below the number of writes that any store takes in one transaction. */
  private static final int AT_ONCE = 100;

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final BooleanSupplier isNewest;
  private Map<String, List<Candidate>> atLastLook = Map.of();
  private boolean looking;

  /** When copysets were added to a cluster that already had some. */
  private final Map<CopysetId, Long> addedNanos = new HashMap<>();

  /**
   * @param isNewest whether the disks have had their chance to show that the metadata is outdated
   */
  public PoolGrowth(LeaderContext context, FailureDetector detector, BooleanSupplier isNewest) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
    this.isNewest = isNewest;
  }

  /** Whenever the image has been read. */
  public void resume() {
    foundDefaultPool();
    if (!looking) {
      looking = true;
      look();
    }
  }

  /** Does nothing unless the pool can be founded now. */
  public void foundDefaultPool() {
    PoolLayout pool = PoolLayout.all(context.image()).get(Pool.DEFAULT);
    if (pool != null && !isFounded(pool)) {
      grow(pool);
    }
  }

  private void look() {
    if (context.gate().ended()) {
      return;
    }
    Map<String, List<Candidate>> now = new TreeMap<>();
    if (isNewest.getAsBoolean()) {
      for (PoolLayout pool : PoolLayout.all(context.image()).values()) {
        List<Candidate> candidates = candidates(pool);
        now.put(pool.name(), candidates);
        if (candidates.equals(atLastLook.get(pool.name()))) {
          grow(pool);
        }
      }
    }
    atLastLook = now;
    addedNanos
        .values()
        .removeIf(added -> context.loop().nanoTime() - added >= FIRST_ELECTION.toNanos());
    var _ = context.loop().schedule(LOOK, this::look);
  }

  /** What a pool without its first copysets waits for, in words; empty when nothing. */
  public Optional<String> missing(PoolLayout pool) {
    if (isFounded(pool)) {
      return Optional.empty();
    }
    List<Candidate> candidates = candidates(pool);
    long domains =
        pool.wantsZones() && !pool.spansZones()
            ? pool.failureDomains()
            : candidates.stream().map(Candidate::failureDomain).distinct().count();
    long registered =
        topologyTable.chunkservers().values().stream()
            .filter(disk -> disk.suspended().isEmpty())
            .count();
    if (domains >= pool.replicas() && registered >= foundingDisks(pool)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s registered, %s %d of at least %s"
            .formatted(
                Count.outOf(candidates.size(), foundingDisks(pool), "disk", "has", "have"),
                pool.wantsZones() ? "in" : "on",
                domains,
                Count.of(pool.replicas(), pool.settings().failureDomain().label())));
  }

  /** Whether the copyset was added moments ago, so that its lack of a leader is no stall. */
  public boolean isNew(CopysetRecord copyset) {
    return addedNanos.containsKey(copyset.copyset().id());
  }

  private boolean isFounded(PoolLayout pool) {
    return pool.copysets().size() >= initialCopysets(pool)
        || (!pool.copysets().isEmpty() && mayHaveDeadCopysets(pool));
  }

  /** Such a pool was founded before, and no longer waits for the disks of its bootstrap. */
  private static boolean mayHaveDeadCopysets(PoolLayout pool) {
    return pool.disks().stream().anyMatch(ChunkserverRecord::isLossAccepted);
  }

  private int initialCopysets(PoolLayout pool) {
    return bootstrapOf(pool).map(ClusterRecord::copysets).orElse(CopysetCounts.INITIAL);
  }

  private int foundingDisks(PoolLayout pool) {
    return bootstrapOf(pool)
        .filter(_ -> isFounded(pool) || !mayHaveDeadCopysets(pool))
        .map(ClusterRecord::chunkservers)
        .orElse(pool.replicas());
  }

  private Optional<ClusterRecord> bootstrapOf(PoolLayout pool) {
    return clusterTable.cluster().filter(_ -> pool.name().equals(Pool.DEFAULT));
  }

  /** The default pool is founded at a registration, before that disk's first heartbeat. */
  private List<Candidate> candidates(PoolLayout pool) {
    boolean atBootstrap =
        bootstrapOf(pool).isPresent() && !isFounded(pool) && !mayHaveDeadCopysets(pool);
    return pool.disks().stream()
        .filter(disk -> atBootstrap ? disk.suspended().isEmpty() : detector.isAvailable(disk))
        .flatMap(disk ->
            pool
                .domainOf(disk)
                .map(domain -> new Candidate(disk.id(), disk.failureDomain(), domain, disk.slots()))
                .stream())
        .toList();
  }

  private int lacking(PoolLayout pool) {
    if (clusterTable.isRecovering() || missing(pool).isPresent()) {
      return 0;
    }
    int wanted =
        isFounded(pool)
            ? CopysetCounts.wanted(
                initialCopysets(pool),
                foundingDisks(pool),
                candidates(pool).size(),
                pool.replicas())
            : initialCopysets(pool);
    return Math.max(0, wanted - pool.copysets().size());
  }

  private void grow(PoolLayout pool) {
    if (lacking(pool) == 0) {
      return;
    }
    String name = pool.name();
    context.background(
        context
            .gate()
            .write(() -> decide(PoolLayout.of(context.image(), name)))
            .thenAccept(created -> {
              if (!created.isEmpty()) {
                LOG.info("pool {} has {} new copysets", name, created.size());
                created.forEach(this::tellMembers);
                grow(PoolLayout.of(context.image(), name));
              }
            }));
  }

  private Decision<List<CopysetRecord>> decide(PoolLayout pool) {
    CopysetPlanner planner =
        new CopysetPlanner(
            candidates(pool),
            pool.replicas(),
            isFounded(pool) ? CopysetCounts.USUAL_PER_DISK : Integer.MAX_VALUE);
    for (CopysetRecord copyset : pool.copysets()) {
      planner.count(
          new Plan(
              copyset.members().stream().map(ReplicaId::chunkserver).toList(),
              copyset.preferredLeader()));
    }
    List<Plan> plans = planner.plan(Math.min(lacking(pool), AT_ONCE));
    if (plans.isEmpty()) {
      return Decision.reply(List.of());
    }
    Ids.Taken ids = context.ids().take(IdKind.GENERAL, plans.size());
    List<CopysetRecord> created = new ArrayList<>();
    for (Plan plan : plans) {
      List<ReplicaId> members =
          plan.members().stream()
              .map(id -> topologyTable.chunkserver(id).orElseThrow().replica())
              .toList();
      created.add(
          CopysetRecord.create(
              new CopysetId(ids.first() + created.size()), members, plan.preferredLeader()));
    }
    List<Change> changes = new ArrayList<>(ids.changes());
    created.forEach(copyset -> changes.add(new Change.Put(copyset)));
    if (isFounded(pool) || topologyTable.copysets().size() > pool.copysets().size()) {
      created.forEach(copyset -> addedNanos.put(copyset.copyset().id(), context.loop().nanoTime()));
    }
    return new Decision<>(changes, () -> created);
  }

  private void tellMembers(CopysetRecord copyset) {
    for (ReplicaId member : copyset.membership().voters()) {
      context.background(
          context
              .ports()
              .commands()
              .createCopyset(member, context.authority(), copyset.copyset(), copyset.membership())
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  LOG.info(
                      "{} will learn of {} with its next heartbeat; the direct request failed: {}",
                      member,
                      copyset.copyset(),
                      failure.toString());
                }
              }));
    }
  }
}
