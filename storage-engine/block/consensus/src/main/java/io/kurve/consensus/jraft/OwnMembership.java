package io.kurve.consensus.jraft;

import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What the group has said of this replica. One that it has not named gives no vote.
 *
 * <p>jraft starts no election timer in a learner, and none when that becomes a voter, until the
 * next term. If those that have such timers are lost meanwhile, nobody would ever stand; so a new
 * voter leaves the term by itself when it hears no leader, or when one stands that lacks what it
 * has.
 */
final class OwnMembership {
  private static final long NEVER = -1;

  private final JraftReplica<?> replica;
  private final ReplicaId self;
  private final Duration electionTimeout;

  private volatile boolean named;
  private volatile boolean wasLearner;

  /** The term in which it became a voter. */
  private final AtomicLong votesSince = new AtomicLong(NEVER);

  OwnMembership(
      JraftReplica<?> replica,
      ReplicaId self,
      Duration electionTimeout,
      List<ReplicaId> initialMembers) {
    this.replica = replica;
    this.self = self;
    this.electionTimeout = electionTimeout;
    this.named = initialMembers.contains(self);
  }

  boolean isNamed() {
    return named;
  }

  /** By an entry of the log. */
  void configured(GroupConfiguration members) {
    named(members.voters(), members.oldVoters());
    learns(members.learners());
    if (wasLearner && members.voters().contains(self)) {
      long term = replica.term();
      long since = votesSince.compareAndExchange(NEVER, term);
      if (since == NEVER) {
        watchLeader(term);
      } else if (since < term) {
        wasLearner = false;
      }
    }
  }

  /**
   * Who stands at a checkpoint got there by the group's own messages, also when that does not name
   * it: a learner's place is given up just before it becomes a voter (see {@link
   * MembershipChange}).
   */
  void stoodAt(Checkpoint checkpoint) {
    if (checkpoint.at().index() > 0) {
      named = true;
      learns(checkpoint.membership().learners());
    }
  }

  private void named(List<ReplicaId> voters, List<ReplicaId> oldVoters) {
    if (voters.contains(self) || oldVoters.contains(self)) {
      named = true;
    }
  }

  private void learns(List<ReplicaId> learners) {
    if (learners.contains(self)) {
      named = true;
      wasLearner = true;
      votesSince.set(NEVER);
    }
  }

  /** Until the next term, which starts jraft's timer. */
  private void watchLeader(long term) {
    CompletableFuture.delayedExecutor(
            electionTimeout.toMillis(), TimeUnit.MILLISECONDS, replica.tasks())
        .execute(() -> {
          if (replica.isClosed() || replica.term() != term || replica.isElected()) {
            return;
          }
          if (replica.voteGate().silence().compareTo(electionTimeout.multipliedBy(2)) > 0) {
            replica.leaveTerm(term);
          } else {
            watchLeader(term);
          }
        });
  }

  /** Another one stands, and lacks what this one has. */
  void refusedToVote() {
    if (wasLearner && replica.isVoter(self) && !replica.isElected()) {
      wasLearner = false;
      replica.leaveTerm(replica.term());
    }
  }
}
