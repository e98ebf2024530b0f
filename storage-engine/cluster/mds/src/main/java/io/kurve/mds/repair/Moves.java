package io.kurve.mds.repair;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.Rebuild;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Heartbeats;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves replicas from one disk to another: to rebuild those of a lost disk, to drain a disk, or to
 * balance the disks. {@link MovePlanner} chooses the moves. Once a second, this class begins new
 * moves and advances each running move through these steps:
 *
 * <pre>
 *   begin    one transaction: the move's record, and the new replica among the copyset's learners,
 *            which reserves its space
 *   CREATE   the new disk makes an empty replica that gives no vote
 *   LEARN    the leader makes it a learner; it installs a checkpoint and follows the log
 *   SWAP     the leader changes {A B C} to {A B D} by a joint change. A sole replica has no voter to
 *            hand the leadership to, so {A} becomes {A D} first
 *   end      one transaction: the voters, the move's record removed, a tombstone for the old replica
 *   BACK     from any step, when the new disk is dead: the leader confirms {A B C}, and the move ends
 *            with a tombstone for the new replica. If D already votes, the move returns to SWAP
 *   purge    when the tombstone's disk reports, it is told to remove the replica; then the tombstone
 *            is removed too
 * </pre>
 *
 * <p>Each step is safe to repeat, so a new leader of the MDS resumes at the step that the record
 * names. Heartbeats may be out of date, so a tombstone is written only after the Raft group itself
 * has committed that the replica is not a member.
 */
public final class Moves {
  private static final Logger LOG = LoggerFactory.getLogger(Moves.class);
  private static final Duration ROUND_INTERVAL = Duration.ofSeconds(1);

  /** Balance is checked on a timer, every so many rounds; all other work follows events. */
  private static final int ROUNDS_PER_BALANCE_CHECK = 10;

  /**
   * Each new move takes up to three of a transaction's 128 writes. More begin in the next round.
   */
  private static final int MAX_NEW_MOVES = 40;

  private final LeaderContext context;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final Heartbeats heartbeats;
  private final MetastoreBehind behind;
  private final ChunkserverCommands commands;
  private final RepairPolicy policy;
  private final StopPermits permits;

  /** The names of the tasks that are in progress. */
  private final Set<String> running = new TreeSet<>();

  private final Map<CopysetId, String> lastFailures = new TreeMap<>();

  /** When this leader of the MDS first saw each move at its current step. */
  private final Map<MoveRecord, Long> sinceNanos = new HashMap<>();

  /** Disks that send heartbeats but did not start a new replica, and when that was noticed. */
  private final Map<ChunkserverId, Long> stalledSinceNanos = new TreeMap<>();

  private MovePlanner.Plan plan = new MovePlanner.Plan(List.of(), 0, Set.of(), Map.of());

  private final RebuildProgress progress;
  private boolean started;
  private final RestTimer rest;
  private long rounds;

  public Moves(
      LeaderContext context,
      FailureDetector detector,
      Heartbeats heartbeats,
      MetastoreBehind behind,
      ChunkserverCommands commands,
      RepairPolicy policy,
      StopPermits permits) {
    this.context = context;
    this.repairTable = context.table(RepairTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.detector = detector;
    this.heartbeats = heartbeats;
    this.behind = behind;
    this.commands = commands;
    this.policy = policy;
    this.permits = permits;
    this.rest = new RestTimer(policy.rest(), context.loop().nanoTime());
    this.progress = new RebuildProgress(context.loop());
  }

  /** Starts the rounds, unless they already run. Called each time the MDS has loaded its image. */
  public void resume() {
    if (!started) {
      started = true;
      look();
    }
  }

  /** One round: plans and begins moves, advances the running ones, and cleans up old replicas. */
  private void look() {
    if (context.gate().ended()) {
      return;
    }
    if (detector.gathered() && behind.found().isEmpty()) {
      rounds++;
      progress.sample(
          topologyTable.chunkservers().keySet().stream()
              .flatMap(disk -> detector.report(disk).stream())
              .toList());
      rest.observe(
          context.loop().nanoTime(),
          topologyTable.copysets().isEmpty() || isRestless(),
          topologyTable.chunkservers().keySet());
      plan = MovePlanner.plan(context.image(), new Heard(), movesAllowed());
      if (plan.waiting() == 0) {
        progress.reset();
      }
      if (!plan.proposals().isEmpty()) {
        runUnlessRunning("plan", this::begin);
      }
      sinceNanos.keySet().retainAll(repairTable.moves().values());
      repairTable.moves().values().forEach(move -> runUnlessRunning(move.key(), () -> step(move)));
      topologyTable.copysets().values().forEach(this::dropStrayLearner);
      repairTable.retired().forEach(this::purgeIfHeard);
    }
    var _ = context.loop().schedule(ROUND_INTERVAL, this::look);
  }

  /**
   * Whether a replica is down or must move, or a server may be stopped. Balancing waits meanwhile.
   */
  private boolean isRestless() {
    return plan.waiting() > 0
        || !plan.stuck().isEmpty()
        || repairTable.stopPermit().isPresent()
        || topologyTable.copysets().values().stream()
            .anyMatch(copyset ->
                copyset.membership().voters().stream()
                    .anyMatch(member -> !detector.servesLately(member, copyset.copyset().id())));
  }

  /** How many moves may begin now. */
  private int movesAllowed() {
    int limit = repairTable.limits().moves();
    int most = limit == 0 ? policy.movesAtOnce() : Math.min(limit, policy.movesAtOnce());
    return Math.clamp(most - activeMoves().size(), 0, MAX_NEW_MOVES);
  }

  /** A move whose copyset has lost its majority waits, and must not hold up other moves. */
  private List<MoveRecord> activeMoves() {
    return repairTable.moves().values().stream().filter(this::hasMajority).toList();
  }

  private boolean hasMajority(MoveRecord move) {
    CopysetRecord copyset = topologyTable.copysets().get(move.copyset());
    if (copyset == null) {
      return false;
    }
    List<ReplicaId> voters = copyset.membership().voters();
    return voters.stream().filter(voter -> detector.serves(voter, move.copyset())).count()
        > voters.size() / 2;
  }

  /**
   * Runs the task unless one of the same name is in progress. The next round retries a failed task.
   */
  private void runUnlessRunning(String name, Supplier<CompletionStage<?>> work) {
    if (!running.add(name)) {
      return;
    }
    context.background(work.get().whenComplete((_, _) -> running.remove(name)));
  }

  // ---- begin and end

  private CompletionStage<?> begin() {
    return context
        .gate()
        .write(() -> {
          List<Change> changes = new ArrayList<>();
          for (MovePlanner.Proposal proposal :
              MovePlanner.plan(context.image(), new Heard(), movesAllowed()).proposals()) {
            changes.addAll(beginning(proposal));
          }
          return new Decision<>(changes, () -> changes.size());
        });
  }

  private List<Change> beginning(MovePlanner.Proposal proposal) {
    CopysetRecord copyset = proposal.copyset();
    if (repairTable.moves().isEmpty()) {
      progress.firstMoveBegins();
    }
    LOG.info(
        "{}: moving a replica from {} to {}: {}",
        copyset.copyset(),
        proposal.leaving(),
        proposal.joining(),
        proposal.why());
    List<Change> changes =
        new ArrayList<>(heartbeats.forget(proposal.joining(), copyset.copyset()));
    changes.add(
        new Change.Put(
            new CopysetRecord(
                copyset.copyset(),
                new Membership(copyset.membership().voters(), List.of(proposal.joining())),
                copyset.preferredLeader(),
                copyset.epoch())));
    changes.add(
        new Change.Put(
            new MoveRecord(
                copyset.copyset().id(),
                proposal.leaving(),
                proposal.joining(),
                MoveStep.CREATE,
                proposal.why(),
                context.now())));
    return changes;
  }

  private CompletionStage<Boolean> end(MoveRecord move, boolean done) {
    return context
        .gate()
        .write(() -> {
          CopysetRecord copyset = topologyTable.copysets().get(move.copyset());
          if (copyset == null || !move.equals(repairTable.moves().get(move.copyset()))) {
            return Decision.reply(false);
          }
          ReplicaId gone = done ? move.leaving() : move.joining();
          ChunkserverId preferred =
              done && copyset.preferredLeader().equals(gone.chunkserver())
                  ? move.joining().chunkserver()
                  : copyset.preferredLeader();
          Membership voters = done ? after(copyset, move) : before(copyset);
          List<Change> changes = new ArrayList<>();
          changes.add(
              new Change.Put(
                  new CopysetRecord(
                      copyset.copyset(), voters, preferred, copyset.epoch() + (done ? 1 : 0))));
          changes.add(new Change.Remove(move));
          if (!voters.voters().contains(gone)) {
            changes.add(new Change.Put(new RetiredRecord(copyset.copyset(), gone)));
          }
          return new Decision<>(changes, () -> true);
        })
        .thenApply(written -> {
          lastFailures.remove(move.copyset());
          if (done && written) {
            progress.moveIsDone();
          }
          LOG.info(
              "{}: the move of its replica to {} is {}",
              move.copyset(),
              move.joining(),
              done ? "done" : "rolled back");
          return written;
        });
  }

  private static Membership before(CopysetRecord copyset) {
    return Membership.ofVoters(copyset.membership().voters());
  }

  static Membership after(CopysetRecord copyset, MoveRecord move) {
    List<ReplicaId> voters = new ArrayList<>(copyset.membership().voters());
    voters.remove(move.leaving());
    voters.add(move.joining());
    return Membership.ofVoters(voters);
  }

  // ---- the steps of a move

  private CompletionStage<?> step(MoveRecord move) {
    CopysetRecord copyset = topologyTable.copysets().get(move.copyset());
    if (copyset == null) {
      return done();
    }
    if (move.step() != MoveStep.BACK && shouldRollBack(move, copyset)) {
      return put(move, MoveStep.BACK);
    }
    CompletionStage<Boolean> step =
        switch (move.step()) {
          case CREATE -> create(move, copyset);
          case LEARN -> learn(move, copyset);
          case SWAP -> swap(move, copyset);
          case BACK -> back(move, copyset);
        };
    return step.whenComplete((_, failure) -> {
      if (failure != null) {
        lastFailures.put(move.copyset(), text(failure));
      }
    });
  }

  private CompletionStage<Boolean> create(MoveRecord move, CopysetRecord copyset) {
    return context
        .soon(
            commands.createCopyset(
                move.joining(),
                context.authority(),
                copyset.copyset(),
                new Membership(List.of(), List.of(move.joining()))))
        .thenCompose(_ -> put(move, MoveStep.LEARN));
  }

  private CompletionStage<Boolean> learn(MoveRecord move, CopysetRecord copyset) {
    return change(copyset, copyset.membership())
        .thenCompose(_ -> hasCaughtUp(move, copyset) ? put(move, MoveStep.SWAP) : done());
  }

  private CompletionStage<Boolean> swap(MoveRecord move, CopysetRecord copyset) {
    Membership after = after(copyset, move);
    if (after.voters().size() == 1 && !isVoter(move.joining(), copyset)) {
      Membership both = Membership.ofVoters(List.of(move.leaving(), move.joining()));
      return promote(move, copyset, both).thenCompose(_ -> done());
    }
    return promote(move, copyset, after).thenCompose(_ -> end(move, true));
  }

  private CompletionStage<Void> promote(MoveRecord move, CopysetRecord copyset, Membership wanted) {
    return change(copyset, wanted)
        .exceptionallyCompose(_ ->
            // The previous leader may have died after removing the learner and before making it a
            // voter. The replica must then become a learner again.
            isVoter(move.joining(), copyset)
                ? change(copyset, wanted)
                : change(copyset, copyset.membership()).thenCompose(_ -> change(copyset, wanted)));
  }

  private CompletionStage<Void> change(CopysetRecord copyset, Membership wanted) {
    Optional<ReplicaId> leader = detector.leader(copyset);
    if (leader.isEmpty()) {
      return failed(copyset + " has no leader");
    }
    return context.soon(
        commands.changeMembership(leader.get(), context.authority(), copyset.copyset(), wanted));
  }

  /**
   * Whether the new replica has caught up, according to its leader. Comparing the two disks'
   * reports would not work: they are from different moments, and under load they differ by more
   * entries than a learner may lack.
   */
  private boolean hasCaughtUp(MoveRecord move, CopysetRecord copyset) {
    return hasDurableIndex(move.joining(), copyset)
        && detector
            .report(move.joining(), move.copyset())
            .filter(learner -> !learner.installing() && learner.appliedIndex() > 0)
            .isPresent()
        && detector
            .leader(copyset)
            .flatMap(leader -> detector.report(leader, move.copyset()))
            .filter(leader -> leader.caughtUp().contains(move.joining()))
            .isPresent();
  }

  /**
   * Whether the MDS has stored a durable index for the replica. Only then can the MDS detect that
   * the disk has lost state, which must keep the replica from voting (rule 11).
   */
  private boolean hasDurableIndex(ReplicaId replica, CopysetRecord copyset) {
    return topologyTable
        .durable(replica.chunkserver())
        .filter(record -> record.durableIndexes().containsKey(copyset.copyset()))
        .isPresent();
  }

  private boolean isVoter(ReplicaId replica, CopysetRecord copyset) {
    return detector
        .leader(copyset)
        .flatMap(leader -> detector.report(leader, copyset.copyset().id()))
        .filter(report -> report.membership().voters().contains(replica))
        .isPresent();
  }

  /**
   * Rolls the move back. If the joint change has already happened, the move must finish instead.
   */
  private CompletionStage<Boolean> back(MoveRecord move, CopysetRecord copyset) {
    return change(copyset, before(copyset))
        .handle((_, failure) -> failure)
        .thenCompose(failure -> {
          if (failure == null) {
            return end(move, false);
          }
          return isVoter(move.joining(), copyset)
              ? put(move, MoveStep.SWAP)
              : CompletableFuture.failedStage(failure);
        });
  }

  /**
   * Whether the new disk or its replica is unusable, and the replica does not vote yet. Such a move
   * would never finish, and would hold up other moves.
   */
  private boolean shouldRollBack(MoveRecord move, CopysetRecord copyset) {
    boolean usable =
        topologyTable
            .chunkserver(move.joining().chunkserver())
            .filter(disk -> new Heard().leave(disk).isEmpty())
            .filter(disk -> !detector.isOutOfService(disk.replica(), move.copyset()))
            .isPresent();
    if (detector.leader(copyset).isEmpty()) {
      sinceNanos.remove(move); // Without a leader, the new replica could not have received data.
      return false;
    }
    return (!usable || isStalled(move)) && !isVoter(move.joining(), copyset);
  }

  /**
   * Whether the new replica has still received nothing after the grace period of a dead disk. If
   * so, its disk gets no new replicas for another grace period.
   */
  private boolean isStalled(MoveRecord move) {
    long now = context.loop().nanoTime();
    long since = sinceNanos.computeIfAbsent(move, _ -> now);
    boolean begun =
        detector
            .report(move.joining(), move.copyset())
            .filter(report -> report.installing() || report.appliedIndex() > 0)
            .isPresent();
    if (begun || now - since < policy.grace().toNanos()) {
      return false;
    }
    stalledSinceNanos.put(move.joining().chunkserver(), now);
    return true;
  }

  private boolean stalledLately(ChunkserverRecord disk) {
    Long since = stalledSinceNanos.get(disk.id());
    return since != null && context.loop().nanoTime() - since < policy.grace().toNanos();
  }

  private CompletionStage<Boolean> put(MoveRecord move, MoveStep step) {
    lastFailures.remove(move.copyset());
    return context
        .gate()
        .write(() ->
            move.equals(repairTable.moves().get(move.copyset()))
                ? new Decision<>(List.of(new Change.Put(move.at(step))), () -> true)
                : Decision.reply(false));
  }

  // ---- cleanup of old replicas

  /** Removes a learner that a rolled-back move has left in the Raft group. */
  private void dropStrayLearner(CopysetRecord copyset) {
    boolean stray =
        !repairTable.moves().containsKey(copyset.copyset().id())
            && detector
                .leader(copyset)
                .flatMap(leader -> detector.report(leader, copyset.copyset().id()))
                .map(CopysetReport::membership)
                .filter(now -> now.voters().equals(copyset.membership().voters()))
                .filter(now -> !now.learners().isEmpty())
                .isPresent();
    if (stray) {
      runUnlessRunning(copyset.key(), () -> change(copyset, copyset.membership()));
    }
  }

  private void purgeIfHeard(Versioned<RetiredRecord> retired) {
    RetiredRecord record = retired.record();
    if (topologyTable.belongs(record.replica(), record.copyset()) || isNeeded(record)) {
      return;
    }
    if (detector.live(record.replica())
        && detector.report(record.replica().chunkserver()).isPresent()) {
      runUnlessRunning(
          record.key(),
          () ->
              context
                  .soon(
                      commands.purgeReplica(
                          record.replica(),
                          context.authority(),
                          record.copyset(),
                          retired.revision()))
                  .thenCompose(_ -> forget(retired)));
    }
  }

  /**
   * Whether a replica of an earlier generation must be kept. Until the copyset's new generation has
   * a leader, that replica may be the only complete copy.
   */
  private boolean isNeeded(RetiredRecord retired) {
    CopysetKey old = retired.copyset();
    return Optional.ofNullable(topologyTable.copysets().get(old.id()))
        .filter(now -> old.compareTo(now.copyset()) < 0)
        .filter(now ->
            detector
                .leader(now)
                .flatMap(leader -> detector.report(leader, old.id()))
                .filter(report -> report.copyset().equals(now.copyset()))
                .isEmpty())
        .isPresent();
  }

  private CompletionStage<Boolean> forget(Versioned<RetiredRecord> retired) {
    return context
        .gate()
        .write(() ->
            repairTable.retired().contains(retired)
                ? new Decision<>(List.of(new Change.Remove(retired.record())), () -> true)
                : Decision.reply(false));
  }

  // ---- status

  /**
   * @param progress a description of the progress; empty if no replica has to move
   * @param pools the names of the pools that the progress is about
   * @param stuck the copysets with a replica that must move but has no target disk, with the reason
   */
  public record Outlook(
      Optional<String> progress, Set<String> pools, Map<CopysetId, String> stuck) {}

  /**
   * Plans afresh instead of using the last round's plan. Otherwise an administrator who has just
   * removed a disk could be told that all is well, and remove the next one.
   */
  public Outlook outlook() {
    MovePlanner.Plan now = MovePlanner.plan(context.image(), new Heard(), movesAllowed());
    if (detector.gathered()) {
      return new Outlook(progress(now.waiting()), now.pools(), now.stuck());
    }
    // A new leader has not heard from all possible target disks yet, so no move counts as stuck.
    Set<String> pools = new TreeSet<>(now.pools());
    topologyTable.copysets().values().stream()
        .filter(copyset -> now.stuck().containsKey(copyset.copyset().id()))
        .forEach(copyset -> pools.add(topologyTable.poolOf(copyset)));
    return new Outlook(progress(now.waiting() + now.stuck().size()), pools, Map.of());
  }

  public Rebuild rebuild() {
    MovePlanner.Plan now = MovePlanner.plan(context.image(), new Heard(), movesAllowed());
    return progress.figures(
        now.waiting(),
        now.stuck().size(),
        repairTable.moves().values().stream()
            .map(move ->
                new Rebuild.Move(
                    move.copyset(),
                    move.leaving().chunkserver(),
                    move.joining().chunkserver(),
                    move.why(),
                    move.since()))
            .toList());
  }

  private Optional<String> progress(int left) {
    if (left == 0) {
      return Optional.empty();
    }
    return Optional.of(
        progress.describe(left, repairTable.moves().size(), repairTable.limits())
            + lastFailures.entrySet().stream()
                .findFirst()
                .map(entry -> "; " + entry.getKey() + " is retrying: " + entry.getValue())
                .orElse(""));
  }

  private static CompletionStage<Void> failed(String why) {
    return CompletableFuture.failedStage(
        new KurveException(ErrorCode.UNAVAILABLE, why, "try again"));
  }

  private static CompletionStage<Boolean> done() {
    return CompletableFuture.completedStage(true);
  }

  private static String text(Throwable failure) {
    Throwable cause = LeaderContext.cause(failure);
    return cause instanceof KurveException known ? known.text() : cause.toString();
  }

  /**
   * The planner's view of the disks, from the heartbeats that this leader of the MDS has received.
   */
  private final class Heard implements MovePlanner.View {
    @Override
    public Optional<String> leave(ChunkserverRecord disk) {
      DiskState state = detector.state(disk);
      boolean silent =
          detector.silence(disk.id()).compareTo(policy.grace()) >= 0 && !permits.mayBeStopped(disk);
      Optional<String> drained =
          isDrained(disk) ? Optional.of(disk.diskName() + " is being drained") : Optional.empty();
      return switch (state) {
        case ONLINE, UNSTABLE -> drained;
        case OFFLINE, UNCONFIRMED ->
            silent
                ? Optional.of(
                    disk.diskName()
                        + " has been down for more than "
                        + policy.grace().toSeconds()
                        + " s")
                : drained;
        case FAILED -> Optional.of(disk.diskName() + " failed");
      };
    }

    /** Why the replica has no space for a committed entry. Such a replica applies nothing more. */
    @Override
    public Optional<String> outOfSpace(ReplicaId replica, CopysetId copyset) {
      return detector.report(replica.chunkserver()).stream()
          .flatMap(report -> report.outOfService().stream())
          .filter(one -> one.needsMove() && one.copyset().id().equals(copyset))
          .map(ChunkserverReport.OutOfService::why)
          .findFirst();
    }

    @Override
    public boolean atRest() {
      return rounds % ROUNDS_PER_BALANCE_CHECK == 0 && rest.isOver(context.loop().nanoTime());
    }

    private boolean isDrained(ChunkserverRecord disk) {
      return topologyTable.drains().containsKey(disk.id());
    }

    @Override
    public boolean takes(ChunkserverRecord disk) {
      return detector.state(disk) == DiskState.ONLINE
          && detector.beats(disk.replica())
          && !stalledLately(disk)
          && !isDrained(disk);
    }

    @Override
    public boolean serves(ReplicaId replica, CopysetId copyset) {
      return detector.serves(replica, copyset);
    }

    @Override
    public List<MoveRecord> activeMoves() {
      return Moves.this.activeMoves();
    }

    @Override
    public SlotUse slotUse() {
      return detector.slotUse();
    }

    @Override
    public MoveQueue queue() {
      return new MoveQueue(topologyTable, detector, repairTable.moves().values());
    }
  }
}
