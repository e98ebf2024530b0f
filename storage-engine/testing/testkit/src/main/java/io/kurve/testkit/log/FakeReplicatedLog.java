package io.kurve.testkit.log;

import io.kurve.core.failure.ErrorCode;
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
import io.kurve.core.log.ReplicatedStateMachine.CheckpointImage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One replica's log without others, whose proposals wait until the test ends each of them: applied,
 * rejected, or unknown and applied later or never. For one thread, but for checkpoints.
 */
public final class FakeReplicatedLog<R> implements ReplicatedLog<R> {
  private record Applied(LogPosition at, ByteBuffer bytes) {}

  private record Waiting<R>(ByteBuffer command, long term, ProposalListener<R> listener) {}

  private final CopysetKey copyset;
  private final ReplicatedStateMachine<R> machine;
  private final Deque<Waiting<R>> waiting = new ArrayDeque<>();
  private final Deque<Waiting<R>> inDoubt = new ArrayDeque<>();
  private final List<Applied> applied = new ArrayList<>();
  private final AtomicBoolean checkpointing = new AtomicBoolean();
  private Optional<ReplicaId> leader = Optional.empty();
  private Membership membership;
  private List<ReplicaId> answering = List.of();
  private boolean leading;
  private boolean leaseHolds;
  private boolean unreadable;
  private boolean failed;
  private boolean damagesNext;
  private long term;
  private long index;
  private long held;
  private long heard;

  /** Starts behind what the machine has restored. */
  public FakeReplicatedLog(
      CopysetKey copyset, Membership membership, ReplicatedStateMachine<R> machine) {
    this.copyset = copyset;
    this.membership = membership;
    this.machine = machine;
    this.index = machine.restored().at().index();
    this.term = machine.restored().at().term();
  }

  /** This replica is elected, in a term of its own, and has not committed its first entry yet. */
  public void elect() {
    inDoubt.clear();
    term++;
    leading = true;
    leader = Optional.empty();
  }

  /**
   * This replica leads, in a term of its own; what is still in doubt did not get into the log of
   * the majority and never will.
   */
  public void lead() {
    elect();
    leaseHolds = true;
    index++;
    machine.advance(new LogPosition(term, index), membership);
    machine.leading(term);
  }

  /** Another one leads: whatever waits has an unknown outcome and is in doubt from now on. */
  public void follow(Optional<ReplicaId> newLeader) {
    leading = false;
    leaseHolds = false;
    leader = newLeader;
    machine.notLeading();
    while (!waiting.isEmpty()) {
      endUnknown();
    }
  }

  /** Still leads for all it knows, but may not answer reads. */
  public void loseLease() {
    leaseHolds = false;
  }

  /** The followers that its status shows. */
  public void isAnsweredBy(List<ReplicaId> followers) {
    answering = followers;
  }

  /** From now on its status says that an error has stopped it. */
  public void fail() {
    failed = true;
  }

  /**
   * The next command is damaged in this leader's memory after the write to its log, so followers
   * get the damage too.
   */
  public void damageNextInMemory() {
    damagesNext = true;
  }

  /** Commits and applies the oldest proposal. */
  public void applyNext() {
    Waiting<R> next = waiting.removeFirst();
    next.listener.ended(apply(next));
  }

  /** From now on. */
  public void becomeUnreadable() {
    unreadable = true;
  }

  @Override
  public void unapplied(Consumer<ByteBuffer> command) {
    if (unreadable) {
      throw new KurveException(ErrorCode.BAD_STORE, "an entry can't be read", "replace the disk");
    }
    waiting.forEach(proposal -> command.accept(proposal.command().duplicate()));
  }

  /** Applies whatever waits, also what is proposed meanwhile. */
  public void applyAll() {
    while (!waiting.isEmpty()) {
      applyNext();
    }
  }

  /** The oldest proposal never enters the log. */
  public void rejectNext(Proposal.Reason reason) {
    waiting
        .removeFirst()
        .listener
        .ended(new Proposal.Rejected<>(leader, reason, "as the test says"));
  }

  /** The oldest proposal ends without an answer; see {@link #applyInDoubt}. */
  public void endUnknown() {
    Waiting<R> next = waiting.removeFirst();
    inDoubt.add(next);
    next.listener.ended(new Proposal.Unknown<>("as the test says"));
  }

  /** What ended unknown was committed after all. */
  public void applyInDoubt() {
    while (!inDoubt.isEmpty()) {
      var unused = apply(inDoubt.removeFirst());
    }
  }

  /** Applies here, as a follower, what the leader has applied and this replica has not. */
  public void replicate(FakeReplicatedLog<R> from) {
    for (Applied entry : from.applied) {
      if (entry.at.index() > index) {
        index = entry.at.index();
        term = entry.at.term();
        applied.add(entry);
        var unused = machine.apply(entry.at, entry.bytes.duplicate());
      }
    }
  }

  /** The own log held entries up to here when it was opened. */
  void holds(long lastIndex) {
    held = lastIndex;
  }

  /** The leader told that entries up to here are committed. */
  public void hears(long committedIndex) {
    heard = committedIndex;
  }

  public int waiting() {
    return waiting.size();
  }

  private Proposal<R> apply(Waiting<R> proposal) {
    index++;
    LogPosition at = new LogPosition(proposal.term, index);
    ByteBuffer bytes = ByteBuffer.allocate(proposal.command.remaining());
    bytes.put(proposal.command.duplicate()).flip();
    if (damagesNext) {
      damagesNext = false;
      bytes.put(bytes.limit() - 1, (byte) ~bytes.get(bytes.limit() - 1));
    }
    applied.add(new Applied(at, bytes.asReadOnlyBuffer()));
    return new Proposal.Applied<>(
        at, machine.apply(at, bytes.asReadOnlyBuffer(), proposal.command::asReadOnlyBuffer));
  }

  @Override
  public CopysetKey copyset() {
    return copyset;
  }

  @Override
  public void propose(ByteBuffer command, long expectedTerm, ProposalListener<R> listener) {
    if (!leading || expectedTerm != term) {
      listener.ended(new Proposal.Rejected<>(leader, "term " + expectedTerm + " is over"));
      return;
    }
    waiting.add(new Waiting<>(command, expectedTerm, listener));
  }

  @Override
  public ReadPermission readPermission() {
    return leading && leaseHolds
        ? new ReadPermission.Granted(term)
        : new ReadPermission.Refused(leader, "no lease");
  }

  @Override
  public ReplicaStatus status() {
    ReplicaStatus.Role role = leading ? ReplicaStatus.Role.LEADER : ReplicaStatus.Role.FOLLOWER;
    return new ReplicaStatus(
        failed ? ReplicaStatus.Role.FAILED : role,
        term,
        leader,
        membership,
        new ReplicaStatus.Indexes(
            1,
            new LogPosition(term, Math.max(held, index)),
            Math.max(heard, index),
            Math.max(heard, index),
            index),
        answering.stream()
            .collect(
                Collectors.toMap(
                    id -> id, _ -> new ReplicaStatus.Follower(index + 1, true, false))));
  }

  @Override
  public CompletionStage<LogPosition> checkpoint() {
    if (!checkpointing.compareAndSet(false, true)) {
      return CompletableFuture.failedStage(new IOException("a checkpoint is under way"));
    }
    CheckpointImage image = machine.capture(membership);
    try {
      image.persist();
    } catch (IOException e) {
      return CompletableFuture.failedStage(e);
    } finally {
      checkpointing.set(false);
    }
    return CompletableFuture.completedStage(image.checkpoint().at());
  }

  @Override
  public CompletionStage<Void> transferLeadership(ReplicaId target) {
    follow(Optional.of(target));
    return CompletableFuture.completedStage(null);
  }

  @Override
  public CompletionStage<Void> changeMembership(Membership wanted) {
    if (!leading) {
      return CompletableFuture.failedStage(
          new KurveException(ErrorCode.NOT_LEADER, "it does not lead", "ask the leader"));
    }
    membership = wanted;
    index++;
    machine.advance(new LogPosition(term, index), membership);
    return CompletableFuture.completedStage(null);
  }

  @Override
  public void close() {
    follow(Optional.empty());
  }
}
