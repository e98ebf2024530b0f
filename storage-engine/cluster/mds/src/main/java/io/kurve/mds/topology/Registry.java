package io.kurve.mds.topology;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.Pool;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registration: who may take part.
 *
 * <pre>
 *   new store, no id               -> a new id, Confirmed
 *   known store, newer generation, -> Confirmed
 *     nothing durable lost
 *   the same start again           -> Confirmed again (the answer was lost)
 *   software of an older format    -> Unconfirmed until the software is upgraded
 *   another start, same generation -> Unconfirmed: a copy of the disk that runs beside it
 *   older generation               -> Unconfirmed: a message of that start which is late, or a copy
 *                                       of the disk. The store itself goes on
 *   lost memory: a durable index,  -> Unconfirmed for good: the record says so
 *     or the seen revision, below
 *     the last reported
 * </pre>
 *
 * A copy of the disk can come to a newer generation by restarting. Then its memory tells: what it
 * has seen of the metadata store is from before the store's own last start (see {@link
 * Heartbeats}). What a store reported last is in memory for the stores heard of in this term, and
 * in its durable record for the others.
 */
public final class Registry implements ChunkserverRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(Registry.class);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final Heartbeats heartbeats;
  private final MetastoreBehind behind;
  private final Runnable registered;
  private final Function<DamagedStore, CompletionStage<Void>> erasePermits;

  /**
   * @param registered called after each confirmation
   */
  public Registry(
      LeaderContext context,
      FailureDetector detector,
      Heartbeats heartbeats,
      MetastoreBehind behind,
      Runnable registered,
      Function<DamagedStore, CompletionStage<Void>> erasePermits) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
    this.heartbeats = heartbeats;
    this.behind = behind;
    this.registered = registered;
    this.erasePermits = erasePermits;
  }

  @Override
  public CompletionStage<Registration> register(Newcomer newcomer) {
    return context
        .gate()
        .write(() -> decide(newcomer))
        .thenApply(registration -> {
          switch (registration) {
            case Registration.Confirmed confirmed -> {
              detector.confirmed(new ReplicaId(confirmed.id(), newcomer.store()));
              registered.run();
            }
            case Registration.Unconfirmed unconfirmed -> {
              LOG.warn(
                  "store {} may not join the cluster: {}", newcomer.store(), unconfirmed.why());
              newcomer
                  .id()
                  .map(id -> new ReplicaId(id, newcomer.store()))
                  .filter(replica -> !detector.outdated().contains(replica.store()))
                  .ifPresent(replica -> name(newcomer, replica, unconfirmed.why()));
            }
          }
          return registration;
        });
  }

  @Override
  public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
    return heartbeats.take(report);
  }

  @Override
  public CompletionStage<Void> permitErase(DamagedStore store) {
    return erasePermits.apply(store);
  }

  private Decision<Registration> decide(Newcomer newcomer) {
    String who = "the store " + newcomer.store() + " of " + newcomer.failureDomain();
    clusterTable
        .cluster()
        .filter(cluster -> !cluster.cluster().equals(newcomer.cluster()))
        .ifPresent(cluster -> {
          throw new KurveException(
              ErrorCode.REFUSED,
              who + " belongs to cluster " + newcomer.cluster() + ", not " + cluster.cluster(),
              "start it with the address of its own cluster's MDS");
        });
    behind.compare(newcomer.id().map(ChunkserverId::toString).orElse(who), newcomer.seen());
    Optional<ChunkserverRecord> known = topologyTable.chunkserverOf(newcomer.store());
    Optional<String> outdated =
        detector
            .outdated()
            .check(
                newcomer.store(),
                known
                    .map(Names::of)
                    .orElse(newcomer.diskName() + " on " + newcomer.failureDomain()),
                newcomer.capacity());
    if (outdated.isPresent()) {
      return Decision.reply(
          new Registration.Unconfirmed(outdated.get() + "; " + OutdatedChunkservers.REMEDY));
    }
    Optional<String> wrongPool = wrongPool(newcomer, known);
    if (wrongPool.isPresent()) {
      return Decision.reply(new Registration.Unconfirmed(wrongPool.get()));
    }
    if (known.isPresent()) {
      return again(newcomer, known.get());
    }
    if (newcomer.id().filter(this::mayBeForgotten).isPresent()) {
      ChunkserverRecord record = record(newcomer, newcomer.id().get(), Optional.empty());
      return new Decision<>(
          List.of(new Change.Put(record)), () -> confirmed(record, superseded(newcomer)));
    }
    if (newcomer.id().isPresent() || !newcomer.durableIndexes().isEmpty()) {
      return Decision.reply(
          new Registration.Unconfirmed(
              who
                  + " has been part of a cluster as "
                  + newcomer.id().map(ChunkserverId::toString).orElse("a member of copysets")
                  + ", which this cluster does not know"));
    }
    ClusterLimits.checkDisks(
        newcomer.diskName(),
        topologyTable.chunkservers().values().stream()
                .filter(disk -> !detector.isForgotten(disk))
                .count()
            + 1);
    Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
    ChunkserverRecord record = record(newcomer, new ChunkserverId(id.first()), Optional.empty());
    List<Change> changes = new ArrayList<>(id.changes());
    changes.add(new Change.Put(record));
    return new Decision<>(changes, () -> confirmed(record, superseded(newcomer)));
  }

  private Optional<String> wrongPool(Newcomer newcomer, Optional<ChunkserverRecord> known) {
    String pool = Pool.checkName(newcomer.labels().pool());
    if (known.filter(disk -> disk.pool().equals(pool)).isPresent()) {
      return Optional.empty();
    }
    if (known.isPresent() && holdsReplicasOfItsPool(newcomer, known.get())) {
      return Optional.of(
          "%1$s holds replicas of pool %2$s and can't join pool %3$s; start it with --pool %2$s, and drain it before you change its pool"
              .formatted(Names.of(known.get()), known.get().pool(), pool));
    }
    // A disk that has registered before may be in a pool that is newer than the metadata.
    boolean mayKnowBetter =
        clusterTable.isRecovering() && (known.isPresent() || newcomer.id().isPresent());
    return mayKnowBetter || topologyTable.hasPool(pool)
        ? Optional.empty()
        : Optional.of(
            "pool %1$s does not exist; create it with `kurve pool create %1$s`, or correct --pool"
                .formatted(pool));
  }

  /**
   * During a recovery the disk may have been drained since the copy was made, so only what it holds
   * counts. All voters must be in the pool, because the disk's own record may be outdated.
   */
  private boolean holdsReplicasOfItsPool(Newcomer newcomer, ChunkserverRecord known) {
    if (!clusterTable.isRecovering()) {
      return !topologyTable.copysetsOf(known.replica()).isEmpty();
    }
    return newcomer.durableIndexes().keySet().stream()
        .flatMap(held -> Optional.ofNullable(topologyTable.copysets().get(held.id())).stream())
        .map(topologyTable::voters)
        .anyMatch(voters -> voters.stream().allMatch(disk -> disk.pool().equals(known.pool())));
  }

  /** Format 1 stores no zone. A chunkserver registers again when the format has risen. */
  private DiskLabels labels(Newcomer newcomer) {
    return clusterTable.format() >= ClusterFormat.WITH_POOLS
            || !newcomer.labels().pool().equals(Pool.DEFAULT)
        ? newcomer.labels()
        : DiskLabels.DEFAULT;
  }

  /** It registered after the copy was made that the metadata store is. */
  private boolean mayBeForgotten(ChunkserverId id) {
    return clusterTable.recovery().filter(r -> id.value() <= r.highestId()).isPresent()
        && topologyTable.chunkserver(id).isEmpty();
  }

  private Decision<Registration> again(Newcomer newcomer, ChunkserverRecord known) {
    if (newcomer.id().isPresent() && !newcomer.id().get().equals(known.id())) {
      return Decision.reply(
          new Registration.Unconfirmed(
              "the store "
                  + newcomer.store()
                  + " is "
                  + known.id()
                  + ", not "
                  + newcomer.id().get()));
    }
    if (known.suspended().isPresent()) {
      return Decision.reply(new Registration.Unconfirmed(known.suspended().get()));
    }
    if (known.start().isTold() && known.start().equals(newcomer.start())) {
      return confirm(newcomer, known, known.labelled(labels(newcomer)));
    }
    if (runsBeside(newcomer, known)) {
      return Decision.reply(
          new Registration.Unconfirmed(
              "%s is already running in %s at %s: the chunkserver at %s runs on a copy of its disk"
                  .formatted(
                      known.id(),
                      known.start().generation(),
                      known.addresses().data(),
                      newcomer.addresses().data())));
    }
    if (newcomer.start().generation().compareTo(known.start().generation()) < 0) {
      return Decision.reply(
          new Registration.Unconfirmed(
              "%s registers from %s in %s after it was seen at %s in %s: this is a delayed message"
                      .formatted(
                          known.id(),
                          newcomer.addresses().data(),
                          newcomer.start().generation(),
                          known.addresses().data(),
                          known.start().generation())
                  + " or a copy of the disk"));
    }
    Optional<String> lost = lostMemory(newcomer, known);
    if (lost.isPresent()) {
      String why = known.id() + " has older data than it reported before: " + lost.get();
      if (detector.beats(known.replica())) {
        // The store itself runs: what comes is a copy, or the store asks again in a moment.
        return Decision.reply(
            new Registration.Unconfirmed(
                "%s; the registration comes from %s, while the chunkserver is running at %s"
                    .formatted(why, newcomer.addresses().data(), known.addresses().data())));
      }
      return new Decision<>(
          List.of(new Change.Put(known.suspendedFor(why))),
          () -> new Registration.Unconfirmed(why));
    }
    return confirm(newcomer, known, record(newcomer, known.id(), Optional.of(known)));
  }

  private Decision<Registration> confirm(
      Newcomer newcomer, ChunkserverRecord known, ChunkserverRecord record) {
    return record.equals(known)
        ? Decision.reply(confirmed(known, superseded(newcomer)))
        : new Decision<>(
            List.of(new Change.Put(record)), () -> confirmed(record, superseded(newcomer)));
  }

  /** Another process of the same generation, of which one is confirmed. */
  private boolean runsBeside(Newcomer newcomer, ChunkserverRecord known) {
    return newcomer.start().generation().equals(known.start().generation())
        && (known.start().isTold()
            || heartbeats.heardOf(known.replica(), known.start().generation()));
  }

  /** For the cluster's status; a late message of the store's own start before is no news. */
  private void name(Newcomer newcomer, ReplicaId replica, String why) {
    Optional<ChunkserverRecord> known = topologyTable.chunkserverOf(newcomer.store());
    boolean isCopy = known.filter(record -> runsBeside(newcomer, record)).isPresent();
    if (!isCopy && !detector.beats(replica)) {
      detector.suspect(replica, why);
    } else if (isCopy
        || known.filter(record -> !record.addresses().equals(newcomer.addresses())).isPresent()) {
      detector.copy(replica, why);
    }
  }

  private Optional<String> lostMemory(Newcomer newcomer, ChunkserverRecord known) {
    long shown = heartbeats.seenRevision(known.replica());
    long kept = newcomer.seen().metastoreRevision();
    if (kept < shown) {
      return Optional.of(
          "it had seen revision " + shown + " of the metadata store and now knows only of " + kept);
    }
    return heartbeats.lastDurable(known.replica()).entrySet().stream()
        .filter(reported -> !mayHaveLeft(newcomer, reported.getKey()))
        .filter(reported ->
            newcomer.durableIndexes().getOrDefault(reported.getKey(), -1L) < reported.getValue())
        .map(reported ->
            "of "
                + reported.getKey()
                + " it had reported entry "
                + reported.getValue()
                + " as durable and now has "
                + newcomer.durableIndexes().getOrDefault(reported.getKey(), 0L))
        .findFirst();
  }

  /** An older copy of the metadata names it as a member that was removed since. */
  private boolean mayHaveLeft(Newcomer newcomer, CopysetKey copyset) {
    return clusterTable.isRecovering() && !newcomer.durableIndexes().containsKey(copyset);
  }

  /**
   * The newcomer's replicas of earlier generations, except one from which its copyset continues.
   */
  private Set<CopysetKey> superseded(Newcomer newcomer) {
    return newcomer.durableIndexes().keySet().stream()
        .filter(held ->
            Optional.ofNullable(topologyTable.copysets().get(held.id()))
                .filter(copyset -> copyset.copyset().compareTo(held) > 0)
                .filter(copyset -> !isLeftTo(newcomer.store(), copyset))
                .isPresent())
        .collect(Collectors.toSet());
  }

  private static boolean isLeftTo(StoreId store, CopysetRecord copyset) {
    List<ReplicaId> voters = copyset.membership().voters();
    return voters.size() == 1 && voters.getFirst().store().equals(store);
  }

  private Registration confirmed(ChunkserverRecord record, Set<CopysetKey> superseded) {
    return new Registration.Confirmed(
        record.id(), context.timings().heartbeatInterval(), superseded);
  }

  private ChunkserverRecord record(
      Newcomer newcomer, ChunkserverId id, Optional<ChunkserverRecord> before) {
    return new ChunkserverRecord(
        new ReplicaId(id, newcomer.store()),
        newcomer.start(),
        newcomer.addresses(),
        newcomer.failureDomain(),
        newcomer.diskName(),
        newcomer.capacity().slots(),
        before.map(ChunkserverRecord::registered).orElseGet(context::now),
        Optional.empty(),
        labels(newcomer));
  }
}
