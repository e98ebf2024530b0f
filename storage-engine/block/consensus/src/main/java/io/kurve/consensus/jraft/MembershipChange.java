package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One change of a group's members, by its leader.
 *
 * <pre>
 *   learners come or go     one entry
 *   a learner is to vote    its learner's place is given up ─> jraft looks whether it has caught up
 *                           ─> joint entry: both memberships decide ─> the new one alone
 * </pre>
 *
 * <p>The place is given up first because jraft goes on to count a learner's acknowledgements for
 * nothing after it has become a voter, and then stops to send to it at all. When the leader dies
 * between the two steps, the replica is no member, and whoever leads next makes it a learner again:
 * it lacks little by then.
 */
final class MembershipChange {
  private final NodeImpl node;
  private final LeaderLease lease;
  private final String name;
  private final Membership wanted;
  private final CompletableFuture<Void> end = new CompletableFuture<>();

  MembershipChange(NodeImpl node, LeaderLease lease, String name, Membership wanted) {
    this.node = node;
    this.lease = lease;
    this.name = name;
    this.wanted = wanted;
  }

  CompletionStage<Void> end() {
    return end;
  }

  /**
   * May wait for the replica's lock.
   *
   * @param hasCaughtUp whether a learner lacks next to nothing
   */
  void begin(ReplicaId self, Predicate<ReplicaId> hasCaughtUp) {
    if (!node.isLeader()) {
      fail(ErrorCode.NOT_LEADER, "this replica is not the leader");
      return;
    }
    Membership now = PeerNames.membership(node.getCurrentConf());
    if (!wanted.voters().contains(self)) {
      fail(ErrorCode.REFUSED, "this replica is the leader and would not remain a member");
      return;
    }
    if (now.voters().stream().anyMatch(wanted.learners()::contains)) {
      // jraft does not take it, and says so only after a long time.
      fail(ErrorCode.REFUSED, "a voter can't become a learner");
      return;
    }
    List<ReplicaId> promoted = new ArrayList<>(wanted.voters());
    promoted.removeAll(now.voters());
    for (ReplicaId voter : promoted) {
      if (!now.learners().contains(voter) || !hasCaughtUp.test(voter)) {
        fail(ErrorCode.UNAVAILABLE, voter + " has not caught up as a learner");
        return;
      }
    }
    if (promoted.isEmpty()) {
      changeVoters(now, this::ended);
      return;
    }
    List<ReplicaId> learners = new ArrayList<>(now.learners());
    learners.removeAll(promoted);
    change(
        new Membership(now.voters(), learners),
        status -> {
          if (status.isOk()) {
            promote(now);
          } else {
            ended(status);
          }
        });
  }

  /**
   * jraft goes by the new voters as soon as it has proposed them, while this replica's own log,
   * from which the lease learns of them, may hang: so both majorities count for it from now on.
   */
  private void changeVoters(Membership now, Consumer<Status> done) {
    lease.voters(wanted.voters(), now.voters());
    change(wanted, done);
  }

  private void change(Membership next, Consumer<Status> done) {
    node.changePeers(PeerNames.configuration(next), done::accept);
  }

  /**
   * jraft looks whether a replica has caught up when that answers to new entries only, and its
   * first answer may have come before jraft waited for it; a group without writes would wait on.
   */
  private void promote(Membership now) {
    changeVoters(now, this::ended);
    node.apply(new Task(StateMachineCaller.NOTHING, status -> {}, -1));
  }

  private void ended(Status status) {
    if (status.isOk()) {
      end.complete(null);
    } else if (status.getRaftError() == RaftError.EPERM) {
      fail(ErrorCode.NOT_LEADER, String.valueOf(status.getErrorMsg()));
    } else {
      // It leads on, and nothing has changed.
      lease.voters(PeerNames.membership(node.getCurrentConf()).voters(), List.of());
      fail(ErrorCode.UNAVAILABLE, String.valueOf(status.getErrorMsg()));
    }
  }

  private void fail(ErrorCode code, String why) {
    end.completeExceptionally(
        new KurveException(
            code,
            name + ": can't change the membership to " + wanted + ": " + why,
            "ask the leader"));
  }
}
