package io.kurve.mds.scrub;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.DrainRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Decides whether a store with a damaged WAL may be erased (rule 53, ADR 114).
 *
 * <pre>
 *   ask ──> heartbeats: in each of its copysets, all other voters are up, current and undamaged
 *       ──> proof: each of these copysets commits a new entry, which the store cannot acknowledge
 *       ──> one transaction: the heartbeats still agree; the disk is removed for good ──> permit
 * </pre>
 *
 * <p>Heartbeats can be seconds old, so only the proof shows that a second store did not fail just
 * now. The proof also puts every entry that the store ever acknowledged on a majority of the
 * others. Nothing of a permit is remembered: each request is decided from the start.
 */
public final class ErasePermits {
  /** A chunkserver that still waits asks again much sooner. */
  private static final Duration REQUEST_LASTS = Duration.ofSeconds(30);

  private static final String RESTORE_OTHERS =
      "bring the other disks of its copysets back to health (see `kurve cluster status`), and the"
          + " disk rejoins by itself; if they are lost for good, see docs/troubleshoot/lost-majority.md";

  private static final String FORMAT_BY_HAND =
      "once `kurve cluster status` shows that no copyset needs the disk, replace or format it by"
          + " hand (docs/operate/replace-disk.md)";

  private final LeaderContext context;
  private final FailureDetector detector;
  private final MetastoreBehind behind;
  private final ScrubService scrub;
  private final TopologyTable topologyTable;
  private final Map<ChunkserverId, Refusal> refusals = new TreeMap<>();

  private record Refusal(long nanos, String damage, KurveException why) {}

  public ErasePermits(
      LeaderContext context, FailureDetector detector, MetastoreBehind behind, ScrubService scrub) {
    this.context = context;
    this.detector = detector;
    this.behind = behind;
    this.scrub = scrub;
    this.topologyTable = context.table(TopologyTable.class);
  }

  /** See {@link ChunkserverRegistry#permitErase}. */
  public CompletionStage<Void> permit(DamagedStore store) {
    return context
        .gate()
        .read(() -> identify(store))
        .thenCompose(known ->
            known
                .map(disk -> decide(disk, store.damage()))
                .orElseGet(() -> CompletableFuture.completedStage(null)));
  }

  /** Empty for a store that has never registered, and so holds nothing. */
  private Optional<ChunkserverRecord> identify(DamagedStore store) {
    behind.compare(
        store.id().map(ChunkserverId::toString).orElse("the store " + store.store()), store.seen());
    Optional<ChunkserverRecord> known = topologyTable.chunkserverOf(store.store());
    if (store.id().isPresent() && !known.map(ChunkserverRecord::id).equals(store.id())) {
      throw refused(
          "the MDS does not know the store " + store.store() + " as " + store.id().get(),
          "if the disk holds nothing that you need, format it by hand");
    }
    if (known.isEmpty()) {
      requireSuccessorsAllowed();
    }
    return known;
  }

  /** Software that knows only format 1 refuses a store whose id succeeds the expected one. */
  private void requireSuccessorsAllowed() {
    if (context.table(ClusterTable.class).format() == ClusterFormat.FIRST) {
      throw refused(
          "no disk is erased automatically in a cluster of format 1",
          "run `kurve cluster upgrade`; or, " + FORMAT_BY_HAND);
    }
  }

  private CompletionStage<Void> decide(ChunkserverRecord disk, String damage) {
    return context
        .gate()
        .read(() -> requireHealthyWithout(disk))
        .thenCompose(copysets ->
            CompletableFuture.allOf(
                    copysets.stream().map(this::prove).toArray(CompletableFuture<?>[]::new))
                .thenCompose(_ -> context.gate().write(() -> remove(disk, copysets))))
        .whenComplete((_, failure) -> {
          if (failure == null) {
            refusals.remove(disk.id());
          } else if (LeaderContext.cause(failure) instanceof KurveException why) {
            refusals.put(disk.id(), new Refusal(context.loop().nanoTime(), damage, why));
          }
        })
        .thenAccept(_ -> {});
  }

  private CompletableFuture<Void> prove(CopysetRecord copyset) {
    ReplicaId leader =
        detector.leader(copyset).orElseThrow(() -> unhealthy(copyset, "has no leader"));
    return context
        .soon(
            context
                .ports()
                .commands()
                .mark(leader, context.authority(), copyset.copyset(), OptionalLong.empty()))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                LeaderContext.cause(failure) instanceof KurveException why
                    ? unhealthy(copyset, "has not committed a test entry: " + why.text())
                    : failure))
        .toCompletableFuture();
  }

  /** Writes even if the disk is removed already: only a transaction shows that this MDS leads. */
  private Decision<Boolean> remove(ChunkserverRecord disk, List<CopysetRecord> proven) {
    if (!requireHealthyWithout(disk).equals(proven)) {
      throw refused("its copysets have just changed", "wait: no action is needed");
    }
    return new Decision<>(
        List.of(new Change.Put(new DrainRecord(disk.id(), context.now(), true))), () -> true);
  }

  /** Returns the disk's copysets, with those of which it still has a retired replica. */
  private List<CopysetRecord> requireHealthyWithout(ChunkserverRecord disk) {
    requireSuccessorsAllowed();
    Optional<String> suspended =
        topologyTable.chunkserver(disk.id()).flatMap(ChunkserverRecord::suspended);
    if (suspended.isPresent()) {
      throw refused(
          "the disk is suspended, so the MDS may not know what it holds: " + suspended.get(),
          "if the disk holds nothing that you need, format it by hand");
    }
    if (detector.beats(disk.replica())) {
      throw refused(
          "a chunkserver with this store sent a heartbeat a moment ago",
          "wait a few seconds; if this persists, the disk is a copy: remove it");
    }
    Set<CopysetId> retired =
        context.table(RepairTable.class).retired().stream()
            .map(Versioned::record)
            .filter(record -> record.replica().equals(disk.replica()))
            .map(record -> record.copyset().id())
            .collect(Collectors.toSet());
    List<CopysetRecord> copysets =
        topologyTable.copysets().values().stream()
            .filter(copyset ->
                copyset.hasMember(disk.replica()) || retired.contains(copyset.copyset().id()))
            .toList();
    copysets.forEach(copyset -> requireHealthyWithout(disk.replica(), copyset));
    return copysets;
  }

  private void requireHealthyWithout(ReplicaId damaged, CopysetRecord copyset) {
    List<ReplicaId> voters = copyset.membership().voters();
    List<ReplicaId> others = voters.stream().filter(voter -> !voter.equals(damaged)).toList();
    if (others.size() <= voters.size() / 2) {
      throw refused(
          copyset.copyset() + " has no majority without this disk",
          "see docs/troubleshoot/lost-majority.md");
    }
    CopysetId id = copyset.copyset().id();
    for (ReplicaId other : others) {
      if (!detector.servesLately(other, id)) {
        throw unhealthy(copyset, "also lacks its replica on " + name(other));
      }
    }
    for (ReplicaId other : others) {
      Optional<CopysetReport> report = detector.report(other, id);
      if (!detector.hasCaughtUp(other, copyset) || report.isEmpty() || report.get().installing()) {
        throw unhealthy(copyset, "is not up to date on " + name(other));
      }
      if (report.get().damagedBlocks() > 0 || scrub.hasFindings(other.chunkserver(), id)) {
        throw unhealthy(copyset, "has damaged or differing blocks on " + name(other));
      }
    }
  }

  private String name(ReplicaId replica) {
    return topologyTable
        .chunkserver(replica.chunkserver())
        .map(Names::of)
        .orElse(replica.toString());
  }

  private static KurveException unhealthy(CopysetRecord copyset, String why) {
    return refused(copyset.copyset() + " " + why, RESTORE_OTHERS);
  }

  private static KurveException refused(String why, String remedy) {
    return new KurveException(ErrorCode.REFUSED, why, remedy);
  }

  /** The disks that wait for a permit, for the cluster's status. */
  public List<Reason> waiting() {
    refusals
        .values()
        .removeIf(refusal -> context.loop().nanoTime() - refusal.nanos() > REQUEST_LASTS.toNanos());
    List<Reason> reasons = new ArrayList<>();
    refusals.forEach((id, refusal) -> {
      String name = topologyTable.chunkserver(id).map(Names::of).orElse(id.toString());
      reasons.add(
          new Reason(
              "WAL_DAMAGED",
              name,
              "%s waits to rejoin as an empty disk, and has erased nothing, because %s (%s)"
                  .formatted(name, refusal.why().text(), refusal.damage()),
              refusal.why().cure()));
    });
    return reasons;
  }
}
