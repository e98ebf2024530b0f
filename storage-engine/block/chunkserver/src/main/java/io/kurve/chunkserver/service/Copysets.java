package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.CopysetStateMachine.ControlWriter;
import io.kurve.chunkserver.store.SlotStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.data.ReplicaMessages.Noted;
import io.kurve.core.data.ReplicaMessages.SlowWrite;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.log.ReplicatedLogs;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replicas that run on this chunkserver. */
public final class Copysets {
  private static final Logger log = LoggerFactory.getLogger(Copysets.class);

  private final ReplicatedLogs logs;
  private final Storage storage;
  private final Peers peers;
  private final BooleanSupplier confirmed;
  private final ServicePools pools;
  private final ServiceMetrics metrics;
  private final AdmissionContext shared;
  private final ExtentUpkeep extents;
  private final DigestRateLimit digestRate;
  private final Map<CopysetKey, CopysetReplica> running = new ConcurrentSkipListMap<>();

  /** Replicas that could not be started, and why. */
  private final Map<CopysetKey, String> broken = new ConcurrentSkipListMap<>();

  /** Replicas that were removed: their stores may learn again, but are founders no more. */
  private final Set<CopysetKey> removed = new TreeSet<>();

  /** Guards {@link #removed}, and the opening of a replica against a second one of its copyset. */
  private final ReentrantLock opening = new ReentrantLock();

  /**
   * @param disk as messages and metrics call it
   */
  public record Storage(SlotStore store, ControlWriter writer, FaultHandler faults, String disk) {}

  /**
   * @param reads whether a leader asks them before it answers a read
   */
  public record Peers(
      ReplicaId self, Function<ReplicaId, ReplicaService> services, ReadMode reads) {}

  /**
   * @param confirmed whether the MDS has confirmed the store; until then no replica votes
   */
  public Copysets(
      ReplicatedLogs logs,
      Storage storage,
      Peers peers,
      BooleanSupplier confirmed,
      ServicePools pools,
      ServiceLimits limits,
      ServiceMetrics metrics) {
    this.logs = logs;
    this.storage = storage;
    this.peers = peers;
    this.confirmed = confirmed;
    this.pools = pools;
    this.metrics = metrics;
    this.shared =
        new AdmissionContext(
            new SpaceGate(storage.store(), logs::space, limits),
            metrics,
            new SlowLog(limits.slowRequest(), metrics),
            pools.nanoTime(),
            pools.io(),
            storage.faults());
    this.digestRate = new DigestRateLimit(pools);
    this.extents = new ExtentUpkeep(this::all, storage.store(), shared.space(), limits.heapBytes());
  }

  public ExtentUpkeep extents() {
    return extents;
  }

  int storeFormat() {
    return storage.store().format();
  }

  public Optional<CopysetReplica> find(CopysetKey copyset) {
    return Optional.ofNullable(running.get(copyset));
  }

  /** In order of their keys. */
  public Collection<CopysetReplica> all() {
    return List.copyOf(running.values());
  }

  /**
   * Starts a replica that does not run yet. One that is damaged stays out of service; the others of
   * this disk run without it.
   *
   * @param initialMembers who founds the group if the store has no record of it
   */
  public Optional<CopysetReplica> open(CopysetKey copyset, Membership initialMembers) {
    opening.lock();
    try {
      CopysetReplica there = running.get(copyset);
      if (there != null || broken.containsKey(copyset)) {
        return Optional.ofNullable(there);
      }
      if (removed.contains(copyset) && !initialMembers.voters().isEmpty()) {
        log.warn("{}: {} is not created again: its replica was removed", storage.disk(), copyset);
        return Optional.empty();
      }
      return Optional.of(start(copyset, initialMembers));
    } catch (KurveException e) {
      if (e.code() != ErrorCode.BAD_STORE) {
        throw e;
      }
      log.error(
          "{}: the replica of {} is out of service: {}", storage.disk(), copyset, e.oneLine());
      broken.put(copyset, e.text());
      return Optional.empty();
    } finally {
      opening.unlock();
    }
  }

  private CopysetReplica start(CopysetKey copyset, Membership initialMembers) {
    return start(copyset, initialMembers, confirmed);
  }

  private CopysetReplica start(
      CopysetKey copyset, Membership initialMembers, BooleanSupplier mayVote) {
    CopysetStateMachine machine =
        new CopysetStateMachine(
            copyset,
            storage.store(),
            new ReclaimingWriter(storage.writer(), new SlotReclaimer(this::all, pools.waiting())),
            storage.faults(),
            mayVote,
            new RemotePeers(peers.services(), digestRate),
            metrics);
    ObservedStateMachine observed =
        new ObservedStateMachine(machine, shared.nanoTime(), metrics, shared.slowLog());
    ReplicatedLog<CommandReply> replicated = logs.open(copyset, initialMembers, observed);
    observed.hadAtStart(replicated.status().indexes().durable().index());
    LeaderProof proof = proof(machine, replicated);
    BlockRepair repair = repair(machine, replicated);
    LocalReadGate gate =
        new LocalReadGate(machine, replicated, peers.reads(), shared.nanoTime().getAsLong());
    ReplicaReads reads = new ReplicaReads(machine, proof, gate, shared, repair, pools.repairs());
    CopysetReplica replica =
        new CopysetReplica(
            machine,
            observed,
            replicated,
            proof,
            new LeaderChanges(
                machine,
                replicated,
                proof,
                reads,
                shared,
                slow -> others(replicated).forEach(other -> tell(other, copyset, slow))),
            reads,
            new LeaderCopies(machine, replicated, reads, shared),
            new ReplicaScrub(machine, repair, pools, metrics, storage.disk()),
            new OutgoingCheckpoint(pools.nanoTime()));
    running.put(copyset, replica);
    return replica;
  }

  private LeaderProof proof(CopysetStateMachine machine, ReplicatedLog<CommandReply> log) {
    return switch (peers.reads()) {
      case LEASE -> told -> told.accept(log.readPermission());
      case QUORUM -> new QuorumProof(machine, log, shared.space());
    };
  }

  /** Replicas that are here and can't run, in order of their keys. */
  public List<OutOfService> outOfService() {
    Map<CopysetKey, OutOfService> all = new TreeMap<>();
    broken.forEach((copyset, why) -> all.put(copyset, new OutOfService(copyset, why, false)));
    running.forEach((copyset, replica) -> {
      Optional<String> noSpace = replica.machine().needsMove();
      if (noSpace.isPresent()) {
        all.put(copyset, new OutOfService(copyset, noSpace.get(), true));
      } else if (replica.hasFailed()) {
        String why = "the replica was stopped by an error; see the chunkserver's log";
        all.put(copyset, new OutOfService(copyset, why, false));
      }
    });
    return List.copyOf(all.values());
  }

  /**
   * Removes a replica for good: a tombstone in the log, then its slots and its control state. Can
   * be done twice, so what a crash cut off is gone on with.
   *
   * @return why not now
   */
  Optional<KurveException> purge(CopysetKey copyset) {
    opening.lock();
    try {
      CopysetReplica replica = running.get(copyset);
      if (replica != null
          && replica.log().readPermission() instanceof ReadPermission.Granted
          && !isAloneAndEmpty(replica)) {
        return Optional.of(
            new KurveException(
                ErrorCode.REFUSED,
                copyset + " has its leader here: the other members depend on this replica",
                "change its membership first"));
      }
      if (replica != null && !replica.machine().retire()) {
        return Optional.of(
            new KurveException(
                ErrorCode.UNAVAILABLE, copyset + " is being installed here", "try again later"));
      }
      running.remove(copyset);
      broken.remove(copyset);
      removed.add(copyset);
      logs.purge(copyset);
      free(copyset, replica);
      log.info("{}: the replica of {} is removed", storage.disk(), copyset);
      return Optional.empty();
    } finally {
      opening.unlock();
    }
  }

  /** As in a removed pool with one replica. Such a leader never loses its quorum. */
  private boolean isAloneAndEmpty(CopysetReplica replica) {
    return replica.log().status().membership().voters().equals(List.of(peers.self()))
        && replica.machine().contents().chunks().isEmpty();
  }

  /**
   * Goes on in the next generation, as its only member. Given again it ends well.
   *
   * @return why not
   */
  Optional<KurveException> succeed(CopysetKey old, CopysetKey next, UnsafeRecovery unsafeRecovery) {
    opening.lock();
    try {
      if (running.containsKey(next)) {
        return Optional.empty();
      }
      CopysetReplica replica = running.get(old);
      if (replica == null
          || replica.machine().isInstalling()
          || replica.machine().needsMove().isPresent()
          || replica.hasFailed()) {
        return Optional.of(
            new KurveException(
                ErrorCode.REFUSED,
                storage.disk() + " has no complete replica of " + old,
                "recover the copyset from another disk"));
      }
      replica.log().close();
      running.remove(old);
      try {
        unsafeRecovery.bootstrap(old, next, replica.machine());
      } catch (KurveException e) {
        if (!storage.store().controls().containsKey(next)) {
          freeUnnamed(replica.machine());
          // Founded long ago, as its log knows. It has applied what may not be committed: who is
          // whole again may not count on it.
          CopysetReplica _ = start(old, Membership.ofVoters(List.of()), () -> false);
          return Optional.of(e);
        }
        log.warn("{}: the remains of {} will be removed at the next start", storage.disk(), old, e);
      }
      CopysetReplica alone = start(next, Membership.ofVoters(List.of(peers.self())));
      log.warn(
          "{}: {} continues with this replica as its only member, as {}",
          storage.disk(),
          old,
          alone.copyset());
      return Optional.empty();
    } finally {
      opening.unlock();
    }
  }

  /** What a replay takes anew. */
  private void freeUnnamed(CopysetStateMachine machine) {
    if (!machine.retire()) {
      // An install that still ends may write there: they are free after the next start.
      return;
    }
    Set<Slot> slots = machine.slots();
    CopysetControl control = storage.store().controls().get(machine.copyset());
    if (control != null) {
      slots.removeAll(Set.copyOf(control.slots()));
    }
    slots.forEach(storage.store()::free);
  }

  private void free(CopysetKey copyset, @Nullable CopysetReplica replica) {
    Set<Slot> slots = new LinkedHashSet<>();
    CopysetControl control = storage.store().controls().get(copyset);
    if (control != null) {
      slots.addAll(control.slots());
    }
    if (replica != null) {
      slots.addAll(replica.machine().slots());
    }
    slots.forEach(storage.store()::free);
    if (control != null) {
      storage.store().checkpoint(List.of(), Set.of(copyset));
    }
  }

  private BlockRepair repair(CopysetStateMachine machine, ReplicatedLog<CommandReply> log) {
    return new BlockRepair(
        machine,
        () -> others(log),
        peers.services(),
        better -> {
          var unused = log.transferLeadership(better);
        },
        metrics,
        storage.disk(),
        pools.nanoTime());
  }

  private List<ReplicaId> others(ReplicatedLog<CommandReply> log) {
    return log.status().membership().voters().stream()
        .filter(member -> !member.equals(peers.self()))
        .toList();
  }

  /** One that can't be told is away, or too busy; then the leader's line has to do. */
  private void tell(ReplicaId other, CopysetKey copyset, SlowWrite slow) {
    CompletionStage<Noted> _ = peers.services().apply(other).note(copyset, slow);
  }

  /** Stops all replicas; their logs stay on disk. */
  public void close() {
    running.values().forEach(replica -> replica.log().close());
  }
}
