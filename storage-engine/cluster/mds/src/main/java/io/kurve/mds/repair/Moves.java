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
 * Carries moves of replicas out.
 *
 * <pre>
 *   begin    one transaction: the move's record, and the new replica among the copyset's learners,
 *            which promises its space
 *   CREATE   the new disk makes an empty replica that gives no vote
 *   LEARN    the leader makes it a learner; it installs a checkpoint and follows the log
 *   SWAP     the leader changes {A B C} to {A B D} by a joint change. An only replica has nobody to
 *            hand the leadership to, so {A} becomes {A D} first
 *   end      one transaction: the voters, the move's record removed, a tombstone for the old replica
 *   BACK     instead, when the new disk is dead: the leader confirms {A B C}, and the end's tombstone
 *            is the new replica's
 *   purge    whenever the old disk is heard of, it is told to remove the replica; then the tombstone
 *            goes, too
 * </pre>
 *
 * <p>Each step is a command that can come twice, so a new leader of the MDS begins with the step
 * that the record names. No tombstone is written before the group itself has committed that the
 * replica is no member: what was heard of it may be old.
 */
public final class Moves {
  private static final Logger LOG = LoggerFactory.getLogger(Moves.class);
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** It is the only thing here that is looked for although nothing has happened. */
  private static final int LOOKS_TO_EVEN_OUT = 10;

  /** Each takes up to three of a transaction's 128 writes. More begin with the next look. */
  private static final int BEGUN_AT_ONCE = 40;

  private final LeaderContext context;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final FailureDetector detector;
  private final Heartbeats heartbeats;
  private final MetastoreBehind behind;
  private final ChunkserverCommands commands;
  private final RepairPolicy policy;
  private final StopPermits permits;
  private final Set<String> running = new TreeSet<>();
  private final Map<CopysetId, String> lastFailures = new TreeMap<>();

  /** When this leader first saw a move at a step. */
  private final Map<MoveRecord, Long> sinceNanos = new HashMap<>();

  /** Disks that say that they live and take no replica, and when that was found out. */
  private final Map<ChunkserverId, Long> deafSinceNanos = new TreeMap<>();

  private MovePlanner.Plan plan = new MovePlanner.Plan(List.of(), 0, Set.of(), Map.of());

  private final RebuildProgress progress;
  private boolean looking;
  private final RestTimer rest;
  private long looks;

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

  /** Whenever the image has been read, also anew. */
  public void resume() {
    if (!looking) {
      looking = true;
      look();
    }
  }

  private void look() {
    if (context.gate().ended()) {
      return;
    }
    if (detector.gathered() && behind.found().isEmpty()) {
      looks++;
      progress.sample(
          topologyTable.chunkservers().keySet().stream()
              .flatMap(disk -> detector.report(disk).stream())
              .toList());
      rest.observe(
          context.loop().nanoTime(),
          topologyTable.copysets().isEmpty() || isRestless(),
          topologyTable.chunkservers().keySet());
      plan = MovePlanner.plan(context.image(), new Heard(), free());
      if (plan.waiting() == 0) {
        progress.reset();
      }
      if (!plan.proposals().isEmpty()) {
        alone("plan", this::begin);
      }
      sinceNanos.keySet().retainAll(repairTable.moves().values());
      repairTable.moves().values().forEach(move -> alone(move.key(), () -> step(move)));
      topologyTable.copysets().values().forEach(this::dropStrayLearner);
      repairTable.retired().forEach(this::purgeIfHeard);
    }
    var _ = context.loop().schedule(LOOK, this::look);
  }

  /** Something is missing, has to go, or is about to be stopped. */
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
  private int free() {
    int limit = repairTable.limits().moves();
    int most = limit == 0 ? policy.movesAtOnce() : Math.min(limit, policy.movesAtOnce());
    return Math.clamp(most - activeMoves().size(), 0, BEGUN_AT_ONCE);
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

  /** One at a time of each name; what fails is tried again with the next look. */
  private void alone(String name, Supplier<CompletionStage<?>> work) {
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
              MovePlanner.plan(context.image(), new Heard(), free()).proposals()) {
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

  // ---- the steps between

  private CompletionStage<?> step(MoveRecord move) {
    CopysetRecord copyset = topologyTable.copysets().get(move.copyset());
    if (copyset == null) {
      return done();
    }
    if (move.step() != MoveStep.BACK && shouldBeTakenBack(move, copyset)) {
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
            // The leader before may have died when the learner had given its place up.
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
   * By the leader's word: under load there are more entries between the reports of two disks, which
   * are of two moments, than may be missing.
   */
  private boolean hasCaughtUp(MoveRecord move, CopysetRecord copyset) {
    return isOnRecord(move.joining(), copyset)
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

  /** From then on it is known for sure when the disk loses its memory (rule 11). */
  private boolean isOnRecord(ReplicaId replica, CopysetRecord copyset) {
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

  /** It may turn out that the joint change has happened: then there is no way back. */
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

  /** The new disk is dead, too, or its replica is: it would never catch up, and others wait. */
  private boolean shouldBeTakenBack(MoveRecord move, CopysetRecord copyset) {
    boolean usable =
        topologyTable
            .chunkserver(move.joining().chunkserver())
            .filter(disk -> new Heard().leave(disk).isEmpty())
            .filter(disk -> !detector.isOutOfService(disk.replica(), move.copyset()))
            .isPresent();
    if (detector.leader(copyset).isEmpty()) {
      sinceNanos.remove(move); // nobody could have given it anything
      return false;
    }
    return (!usable || isDeaf(move)) && !isVoter(move.joining(), copyset);
  }

  /** It beats, and after the time in which a dead disk is given up it still has nothing. */
  private boolean isDeaf(MoveRecord move) {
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
    deafSinceNanos.put(move.joining().chunkserver(), now);
    return true;
  }

  private boolean wasDeafLately(ChunkserverRecord disk) {
    Long since = deafSinceNanos.get(disk.id());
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

  // ---- what is left of old replicas

  /** Of a move that was taken back. */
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
      alone(copyset.key(), () -> change(copyset, copyset.membership()));
    }
  }

  private void purgeIfHeard(Versioned<RetiredRecord> retired) {
    RetiredRecord record = retired.record();
    if (topologyTable.belongs(record.replica(), record.copyset()) || isNeeded(record)) {
      return;
    }
    if (detector.live(record.replica())
        && detector.report(record.replica().chunkserver()).isPresent()) {
      alone(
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

  /** Until its copyset has gone on without it, it may be the only one that has all. */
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

  // ---- for people

  /**
   * @param progress of the replicas that have to go; empty when none has
   * @param pools the names of the pools that the progress is about
   * @param stuck copysets one replica of which has to go and finds no disk, and why
   */
  public record Outlook(
      Optional<String> progress, Set<String> pools, Map<CopysetId, String> stuck) {}

  /**
   * As it is now, not as it was at the last look: who has just removed a disk and hears that all is
   * well would remove the next.
   */
  public Outlook outlook() {
    MovePlanner.Plan now = MovePlanner.plan(context.image(), new Heard(), free());
    if (detector.gathered()) {
      return new Outlook(progress(now.waiting()), now.pools(), now.stuck());
    }
    // A new leader has not heard yet of the disks that they may go to.
    Set<String> pools = new TreeSet<>(now.pools());
    topologyTable.copysets().values().stream()
        .filter(copyset -> now.stuck().containsKey(copyset.copyset().id()))
        .forEach(copyset -> pools.add(topologyTable.poolOf(copyset)));
    return new Outlook(progress(now.waiting() + now.stuck().size()), pools, Map.of());
  }

  public Rebuild rebuild() {
    MovePlanner.Plan now = MovePlanner.plan(context.image(), new Heard(), free());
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

  /** The disks as this leader of the MDS has heard of them. */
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

    /** For what is committed: the replica applies nothing more. */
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
      return looks % LOOKS_TO_EVEN_OUT == 0 && rest.isOver(context.loop().nanoTime());
    }

    private boolean isDrained(ChunkserverRecord disk) {
      return topologyTable.drains().containsKey(disk.id());
    }

    @Override
    public boolean takes(ChunkserverRecord disk) {
      return detector.state(disk) == DiskState.ONLINE
          && detector.beats(disk.replica())
          && !wasDeafLately(disk)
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
