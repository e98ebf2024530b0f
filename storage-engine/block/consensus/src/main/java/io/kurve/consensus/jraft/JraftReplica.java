package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.ReadOnlyService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.Proposal;
import io.kurve.core.log.ProposalListener;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.log.ReplicaStatus;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.core.log.ReplicatedStateMachine;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica's Raft log, implemented by a jraft node. This class connects the node to Kurve's
 * shared WAL, transport and state machine. It also adds the checks that Kurve needs beyond jraft's:
 * the lease for reads, limits on proposals, and the conditions under which a replica may vote.
 *
 * <pre>
 *  propose ---> node: ring ---> log thread ---> WalLogStorage ---> shared WAL (group commit)
 *                 |                                  |
 *                 |  TransportRpcClient (lease)      v durable
 *                 v                             StateMachineCaller ---> state machine ---> listener
 *            other replicas                          ^
 *                 |                                  | committed by the majority
 *                 v                                  |
 *            ReplicaInbox (VoteGate) ---------------node
 * </pre>
 *
 * <p>The replica reports one of five roles. Elections move it between FOLLOWER, CANDIDATE and
 * LEADER. It is INSTALLING while it copies another replica's checkpoint. It is FAILED, for good,
 * after an error or {@link #close}.
 */
final class JraftReplica<R> implements ReplicatedLog<R> {
  /** Fits a write of 1 MiB and its header. A WAL frame holds twice this limit. */
  private static final int MAX_COMMAND_BYTES = 2 << 20;

  /** A learner that lacks fewer entries may become a voter. jraft then does its own check. */
  private static final int CAUGHT_UP_ENTRIES = 1000;

  private static final Logger logger = LoggerFactory.getLogger(JraftReplica.class);

  private final ReplicaContext context;
  private final CopysetKey copyset;
  private final GroupLog log;
  private final ReplicatedStateMachine<R> stateMachine;
  private final Membership initial;
  private final Runnable whenClosed;
  private final DurableIndex durable;
  private final LeaderLease lease;
  private final VoteGate voteGate;
  private final ReplicaLink.Candidacy candidacy = new ReplicaLink.Candidacy();
  private final WalMetaStorage meta;
  private final StateMachineCaller<R> caller;
  private final CheckpointStorage checkpoints;
  private final InFlight<R> inFlight;
  private final NodeImpl node;
  private final Followers followers;
  private final OwnMembership own;
  private final AtomicReference<@Nullable Transfer> transfer = new AtomicReference<>();
  private final AtomicBoolean droppingLog = new AtomicBoolean();
  private final AtomicLong committedByLeader = new AtomicLong();
  private volatile boolean closed;
  private volatile boolean installing;
  private volatile boolean failed;

  JraftReplica(
      ReplicaContext context,
      CopysetKey copyset,
      GroupLog log,
      ReplicatedStateMachine<R> stateMachine,
      Membership initial,
      Runnable whenClosed) {
    Checkpoint restored = stateMachine.restored();
    if (restored.at().index() < log.cutAt().index()) {
      throw lostCheckpoint(copyset, log, restored);
    }
    this.context = context;
    this.copyset = copyset;
    this.log = log;
    this.stateMachine = stateMachine;
    this.initial = initial;
    this.whenClosed = whenClosed;
    this.durable = new DurableIndex(log.durableIndex());
    this.lease =
        new LeaderLease(context.self(), context.clock(), context.settings().electionTimeout());
    this.voteGate = new VoteGate(context.clock(), context.settings().electionTimeout());
    this.own =
        new OwnMembership(
            this, context.self(), context.settings().electionTimeout(), initial.voters());
    this.meta = new WalMetaStorage(log, this::mayVoteFor);
    this.caller = new StateMachineCaller<>(this, restored, initial);
    this.checkpoints = new CheckpointStorage(context.self(), restored, caller::install);
    this.inFlight = new InFlight<>(context.settings().proposals());
    this.node = new NodeImpl(PeerNames.group(copyset), PeerNames.peer(context.self()));
    this.followers = new Followers(node, context.self(), this::membership);
    Membership known = restored.at().index() == 0 ? initial : restored.membership();
    this.lease.voters(known.voters(), List.of());
    own.stoodAt(restored);
  }

  /**
   * The error for a log that begins after the checkpoint. The entries in between are lost although
   * this replica acknowledged them, so it must not start and vote (rule 11).
   */
  private static KurveException lostCheckpoint(
      CopysetKey copyset, GroupLog log, Checkpoint restored) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        copyset
            + ": the log begins after entry "
            + log.cutAt().index()
            + " and the newest checkpoint is at "
            + restored.at().index(),
        KurveException.GO_ON_WITHOUT_IT);
  }

  ReplicaInbox start() {
    ReplicaLink link =
        new ReplicaLink(
            context.transport(),
            context.heartbeats(),
            follower -> followers.nextHeartbeat(follower, context.executors().heartbeats()),
            copyset,
            lease,
            candidacy,
            this::mayStand,
            caller::applied,
            follower -> followers.catchesUp(follower, caller.applied()),
            followers::heardBehind,
            this::installSoon,
            context.executors().tasks(),
            context.executors().catchUp().next(),
            context.executors().failures().next());
    ReplicaServices services =
        new ReplicaServices(
            new WalLogStorage(
                log,
                durable,
                this::configured,
                checkpoints,
                stateMachine::appending,
                stateMachine::becameDurable,
                context.faults()),
            meta,
            checkpoints);
    ReplicaLink.Options options =
        NodeSettings.options(link, services, caller, initial, context.settings());
    options.setAppendEntriesExecutors(context.executors().failures());
    JraftProcess.prepare(node.getGroupId());
    node.addReplicatorStateListener(new PausedFollowers(followers));
    if (!node.init(options)) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          name() + " can't start: its log and its checkpoint are inconsistent",
          "see the Raft messages earlier in the log; " + KurveException.GO_ON_WITHOUT_IT);
    }
    // Kurve never uses jraft's read service, whose thread wakes twice a second for each replica.
    ((ReadOnlyService) PrivateFields.QUORUM_READS.get(node)).shutdown();
    return new ReplicaInbox(this, node);
  }

  @Override
  public CopysetKey copyset() {
    return copyset;
  }

  @Override
  public void propose(ByteBuffer command, long expectedTerm, ProposalListener<R> listener) {
    if (closed || caller.leadingTerm() != expectedTerm) {
      listener.ended(notLeader("does not lead in term " + expectedTerm));
      return;
    }
    if (command.remaining() > MAX_COMMAND_BYTES) {
      throw new IllegalArgumentException("a command of " + command.remaining() + " bytes");
    }
    ProposalClosure<R> proposal = new ProposalClosure<>(this, listener, command.remaining());
    if (!inFlight.enter(proposal)) {
      listener.ended(overload("too many writes in flight"));
      return;
    }
    if (!admission().enterProposal(proposal.bytes())) {
      inFlight.leave(proposal);
      listener.ended(overload("the log is full until the next checkpoint"));
      return;
    }
    try {
      node.apply(new Task(command.slice(), proposal, expectedTerm));
    } catch (IllegalStateException | NullPointerException e) {
      // A node that is shutting down throws these exceptions, and has appended nothing.
      if (!closed) {
        throw e;
      }
      proposal.abandoned();
    }
  }

  @Override
  public ReadPermission readPermission() {
    long term = caller.leadingTerm();
    if (term == 0 || closed || failed) {
      return new ReadPermission.Refused(leader(), "does not lead");
    }
    if (!lease.holds(term)) {
      return new ReadPermission.Refused(Optional.empty(), "the leader lease has expired");
    }
    return new ReadPermission.Granted(term);
  }

  @Override
  public ReplicaStatus status() {
    long committed = whileActive(node::getLastCommittedIndex);
    return new ReplicaStatus(
        role(),
        term(),
        leader(),
        membership(),
        new ReplicaStatus.Indexes(
            log.firstIndex(),
            lastDurable(),
            committed,
            Math.max(committed, committedByLeader.get()),
            whileActive(node::getLastAppliedLogIndex)),
        followers.standings(term(), lease, log));
  }

  /**
   * Records the leader's commit index. jraft limits a follower's commit index to the follower's own
   * log, which hides how far behind the follower is.
   */
  void leaderCommitted(long index) {
    committedByLeader.accumulateAndGet(index, Math::max);
  }

  private LogPosition lastDurable() {
    long index = durable.get();
    return new LogPosition(log.term(index).orElse(0), index);
  }

  private ReplicaStatus.Role role() {
    if (failed || closed) {
      return ReplicaStatus.Role.FAILED;
    }
    if (installing) {
      return ReplicaStatus.Role.INSTALLING;
    }
    return switch (node.getNodeState()) {
      case STATE_LEADER, STATE_TRANSFERRING -> ReplicaStatus.Role.LEADER;
      case STATE_CANDIDATE -> ReplicaStatus.Role.CANDIDATE;
      case STATE_FOLLOWER -> ReplicaStatus.Role.FOLLOWER;
      case STATE_ERROR, STATE_UNINITIALIZED, STATE_SHUTTING, STATE_SHUTDOWN, STATE_END ->
          ReplicaStatus.Role.FAILED;
    };
  }

  private Membership membership() {
    var configuration = node.getCurrentConf();
    return configuration == null || configuration.isEmpty()
        ? initial
        : PeerNames.membership(configuration);
  }

  /**
   * Reads an index from jraft, or returns 0 if the node is not active, because jraft then throws.
   */
  private static long whileActive(LongSupplier index) {
    try {
      return index.getAsLong();
    } catch (IllegalStateException inactive) {
      return 0;
    }
  }

  @Override
  public void unapplied(Consumer<ByteBuffer> command) {
    for (long index = caller.applied() + 1; index <= log.lastIndex(); index++) {
      log.read(index)
          .filter(entry -> entry.kind() == LogRecord.Kind.DATA && entry.payload().hasRemaining())
          .ifPresent(entry -> command.accept(entry.payload()));
    }
  }

  @Override
  public CompletionStage<LogPosition> checkpoint() {
    return checkpoint(false);
  }

  @Override
  public CompletionStage<LogPosition> checkpointForSpace() {
    return checkpoint(true);
  }

  private CompletionStage<LogPosition> checkpoint(boolean forSpace) {
    CompletableFuture<LogPosition> end = new CompletableFuture<>();
    if (closed) {
      end.completeExceptionally(refused("checkpoint", "the replica is closed"));
      return end;
    }
    Checkpoint before = checkpoints.newest();
    if (!forSpace
        && !admission().isPressing()
        && checkpoints
            .pinnedCheckpoints()
            .need(before.at().index(), followers.borrowers(log.lastIndex()))) {
      end.complete(before.at());
      return end;
    }
    node.snapshot(status -> {
      if (status.isOk()) {
        checkpoints.settled(before);
        end.complete(checkpoints.newest().at());
      } else {
        end.completeExceptionally(refused("checkpoint", status.getErrorMsg()));
      }
    });
    return end;
  }

  /**
   * Takes a checkpoint, so that jraft installs a follower that refuses entries until it is
   * installed. jraft starts an install only if the leader's log no longer has the follower's next
   * entry, and the checkpoint cuts the log.
   */
  private void installSoon(ReplicaId follower) {
    followers.lacksInstall(follower);
    if (droppingLog.compareAndSet(false, true)) {
      context
          .executors()
          .tasks()
          .execute(() -> {
            Long next = followers.next().get(follower);
            if (next != null && next > log.cutAt().index()) {

              var unused = checkpoint().whenComplete((_, _) -> droppingLog.set(false));
            } else {
              droppingLog.set(false);
            }
          });
    }
  }

  @Override
  public CompletionStage<Void> transferLeadership(ReplicaId target) {
    Transfer wanted = new Transfer(target, new CompletableFuture<>());
    if (closed) {
      return CompletableFuture.failedStage(refused("transfer", "the replica is closed"));
    }
    Transfer other = transfer.compareAndExchange(null, wanted);
    if (other != null) {
      // A server that is stopping waits for this result, and must not exit during the other
      // transfer.
      return other.end.thenAccept(leader -> {
        if (!leader.equals(target)) {
          throw refused("transfer", leader + " took over instead");
        }
      });
    }
    context
        .executors()
        .tasks()
        .execute(() -> {
          Status status = node.transferLeadershipTo(PeerNames.peer(target));
          if (!status.isOk()) {
            endTransfer(refused("transfer", status.getErrorMsg()));
          } else if (target.equals(context.self())) {
            endTransfer(null);
          }
        });
    return wanted.end.thenAccept(leader -> {});
  }

  @Override
  public CompletionStage<Void> changeMembership(Membership wanted) {
    MembershipChange change = new MembershipChange(node, lease, name(), wanted);
    if (closed) {
      return CompletableFuture.failedStage(refused("membership change", "the replica is closed"));
    }
    context.executors().tasks().execute(() -> change.begin(context.self(), this::hasCaughtUp));
    return change.end().thenRun(caller::membersChanged);
  }

  private boolean hasCaughtUp(ReplicaId learner) {
    ReplicaStatus.Follower standing = followers.standings(term(), lease, log).get(learner);
    return standing != null
        && !standing.needsInstall()
        && log.lastIndex() - standing.next() < CAUGHT_UP_ENTRIES;
  }

  private void endTransfer(@Nullable KurveException failure) {
    Transfer ended = transfer.getAndSet(null);
    if (ended == null) {
      return;
    }
    if (failure == null) {
      ended.end.complete(ended.target);
    } else {
      ended.end.completeExceptionally(failure);
    }
  }

  private KurveException refused(String what, @Nullable String why) {
    return new KurveException(
        ErrorCode.UNAVAILABLE, name() + ": the " + what + " failed: " + why, "try again later");
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    whenClosed.run();
    durable.close();
    node.shutdown();
    try {
      node.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    inFlight.abandonAll();
    endTransfer(refused("transfer", "the replica closed"));
  }

  // ---- for the classes around the node

  String name() {
    return "replica " + context.self() + " of " + copyset;
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Whether the store is confirmed and no install is unfinished. Only then may the replica
   * acknowledge entries.
   */
  boolean isWhole() {
    return stateMachine.mayVote() && !isInstalling();
  }

  /** Whether an install has begun and not completed. The install may have been interrupted. */
  boolean isInstalling() {
    return stateMachine.isInstalling();
  }

  /** Whether this replica may stand for election. */
  boolean mayStand() {
    return mayGiveVotes() && isWhole();
  }

  private boolean mayVoteFor(ReplicaId candidate) {
    return candidate.equals(context.self()) ? mayStand() : mayGiveVotes();
  }

  /**
   * Whether this replica may vote. The group must have named it as a member, its store must be
   * confirmed, and its log must have every entry that it may ever have acknowledged (rule 11).
   * Being named is not enough: if the replica was removed and created again, older checkpoints and
   * entries name it too.
   */
  boolean mayGiveVotes() {
    return own.isNamed() && hasAcknowledgedEntries() && stateMachine.mayVote();
  }

  private boolean hasAcknowledgedEntries() {
    return lastEntry().isAsNewAs(log.owed());
  }

  LogPosition lastEntry() {
    long last = log.lastIndex();
    return new LogPosition(log.term(last).orElse(0), last);
  }

  /** Whether the other replica is a voter in the membership that this replica knows. */
  boolean isVoter(ReplicaId other) {
    return membership().voters().contains(other);
  }

  /**
   * Called for a log entry that changes the membership. The change takes effect before it is
   * committed.
   */
  private void configured(GroupConfiguration members) {
    lease.voters(members.voters(), members.oldVoters());
    own.configured(members);
  }

  OwnMembership own() {
    return own;
  }

  boolean isElected() {
    return node.isLeader(false);
  }

  WalAdmission admission() {
    return context.admission();
  }

  /** The current term, as stored in the WAL. */
  long term() {
    return meta.getTerm();
  }

  /** Durably raises the term to at least this one. Returns false if the WAL has no space for it. */
  boolean raise(long term) {
    return meta.raise(term);
  }

  long committed() {
    return whileActive(node::getLastCommittedIndex);
  }

  boolean holdsLease() {
    long term = caller.leadingTerm();
    return term != 0 && lease.holds(term);
  }

  /**
   * Whether the log holds this entry durably, or a checkpoint covers it. The term must match too:
   * entries that a new leader replaces count as durable until the log thread truncates them.
   */
  boolean isDurable(LogPosition at) {
    return (durable.get() >= at.index() && log.term(at.index()).equals(OptionalLong.of(at.term())))
        || at.index() <= log.cutAt().index();
  }

  /**
   * Advances the state machine past jraft's internal entries, such as a new leader's first entry.
   *
   * @param agreed the position up to which this replica's log matches the leader's
   */
  void passOn(LogPosition agreed) {
    long upTo = Math.min(agreed.index(), whileActive(node::getLastAppliedLogIndex));
    if (caller.applied() < upTo && isDurable(agreed)) {
      context.executors().tasks().execute(() -> caller.passOn(upTo));
    }
  }

  void stepDown(long term) {
    logger.info("{} is leaving term {}: its leadership transfer failed", name(), term);
    endTransfer(refused("transfer", "the other replica did not take over in time"));
    leaveTerm(term);
  }

  /**
   * Makes jraft leave the term and start its election timer. It does so with a vote request for the
   * next term, whose empty log ensures that the vote is refused.
   */
  void leaveTerm(long term) {
    RequestVoteRequest refusedRequest =
        RequestVoteRequest.newBuilder()
            .setGroupId(node.getGroupId())
            .setServerId(node.getServerId().toString())
            .setPeerId(node.getServerId().toString())
            .setTerm(term + 1)
            .setLastLogIndex(0)
            .setLastLogTerm(0)
            .setPreVote(false)
            .build();
    context.executors().tasks().execute(() -> node.handleRequestVoteRequest(refusedRequest));
  }

  /** Called when this replica starts to lead. A pending transfer has then failed. */
  void leads() {
    endTransfer(refused("transfer", "the other replica did not take over in time"));
  }

  /** Called when this replica starts to follow a leader, which decides a pending transfer. */
  void follows(ReplicaId leader) {
    Transfer wanted = transfer.get();
    if (wanted != null) {
      endTransfer(
          leader.equals(wanted.target) ? null : refused("transfer", leader + " took over instead"));
    }
  }

  void failed(String why) {
    failed = true;
    logger.error("{} failed: {}", name(), why);
  }

  void installing(boolean now) {
    installing = now;
  }

  void ended(ProposalClosure<R> proposal) {
    inFlight.leave(proposal);
    admission().leaveProposal(proposal.bytes());
  }

  Proposal<R> notLeader(String why) {
    return new Proposal.Rejected<>(leader(), Proposal.Reason.NOT_LEADER, why);
  }

  Proposal<R> overload(String why) {
    return new Proposal.Rejected<>(leader(), Proposal.Reason.OVERLOAD, why);
  }

  private Optional<ReplicaId> leader() {
    PeerId leader = closed ? null : node.getLeaderId();
    return Optional.ofNullable(leader).map(PeerNames::replica);
  }

  FaultHandler faults() {
    return context.faults();
  }

  Executor persistenceExecutor() {
    return context.executors().persistence();
  }

  Executor tasks() {
    return context.executors().tasks();
  }

  DurableIndex durable() {
    return durable;
  }

  GroupLog log() {
    return log;
  }

  LeaderLease lease() {
    return lease;
  }

  VoteGate voteGate() {
    return voteGate;
  }

  ReplicaLink.Candidacy candidacy() {
    return candidacy;
  }

  CheckpointStorage checkpoints() {
    return checkpoints;
  }

  ReplicatedStateMachine<R> stateMachine() {
    return stateMachine;
  }

  private record Transfer(ReplicaId target, CompletableFuture<ReplicaId> end) {}
}
