package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.impl.AbstractClientService;
import com.alipay.sofa.jraft.util.ThreadId;
import com.alipay.sofa.jraft.util.Utils;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** How far those are that follow this replica, as jraft sees it; nobody while it does not lead. */
final class Followers {
  private final NodeImpl node;
  private final ReplicaId self;
  private final Supplier<Membership> membership;

  /** Needed at each answer of a follower. */
  private final Map<ReplicaId, PeerId> names = new ConcurrentHashMap<>();

  private final Map<ReplicaId, Long> stuckAt = new ConcurrentHashMap<>();

  Followers(NodeImpl node, ReplicaId self, Supplier<Membership> membership) {
    this.node = node;
    this.self = self;
    this.membership = membership;
  }

  /** Whether it is sent what has to be read: jraft forgets entries when they are applied. */
  boolean catchesUp(ReplicaId follower, long applied) {
    ReplicatorGroup replicators = replicators();
    return replicators != null && next(replicators, follower) <= applied;
  }

  void heardBehind(ReplicaId follower) {
    ThreadId lock = replicator(names.computeIfAbsent(follower, PeerNames::peer));
    if (lock != null) {
      ForgottenFollower.remember(lock);
    }
  }

  /** The entry that each needs next. */
  Map<ReplicaId, Long> next() {
    Map<ReplicaId, Long> next = new TreeMap<>();
    ReplicatorGroup replicators = replicators();
    if (replicators != null && node.isLeader(false)) {
      Membership members = membership.get();
      Stream.concat(members.voters().stream(), members.learners().stream())
          .filter(member -> !member.equals(self))
          .forEach(member -> {
            long index = next(replicators, member);
            if (index >= 0) {
              next.put(member, index);
            }
          });
    }
    return next;
  }

  /** Negative when it is not known. */
  private long next(ReplicatorGroup replicators, ReplicaId follower) {
    return Replicator.getNextIndexUnsafe(
        replicators.getReplicator(names.computeIfAbsent(follower, PeerNames::peer)));
  }

  Map<ReplicaId, ReplicaStatus.Follower> standings(long term, LeaderLease lease, GroupLog log) {
    Map<ReplicaId, ReplicaStatus.Follower> standings = new TreeMap<>();
    next()
        .forEach((member, next) ->
            standings.put(
                member,
                new ReplicaStatus.Follower(
                    next, lease.answers(term, member), needsInstall(member, next, log))));
    return standings;
  }

  private boolean needsInstall(ReplicaId follower, Long next, GroupLog log) {
    return next < log.firstIndex()
        || (next <= log.lastIndex() && next.equals(stuckAt.get(follower)));
  }

  /**
   * It can't go on from where it stands, even if that is right behind a checkpoint that it has
   * fetched.
   */
  void lacksInstall(ReplicaId follower) {
    ReplicatorGroup replicators = replicators();
    if (replicators != null) {
      stuckAt.put(follower, next(replicators, follower));
    }
  }

  /** Those that lack some of the log, and can take it. */
  List<PinnedCheckpoints.Follower> borrowers(long lastIndex) {
    List<PinnedCheckpoints.Follower> borrowers = new ArrayList<>();
    ReplicatorGroup replicators = replicators();
    if (replicators != null) {
      long now = Utils.monotonicMs();
      next()
          .forEach((member, next) -> {
            long heard = replicators.getLastRpcSendTimestamp(PeerNames.peer(member));
            if (next <= lastIndex && !next.equals(stuckAt.get(member))) {
              borrowers.add(new PinnedCheckpoints.Follower(next, Duration.ofMillis(now - heard)));
            }
          });
    }
    return borrowers;
  }

  Optional<NextHeartbeat> nextHeartbeat(ReplicaId follower, ScheduledExecutorService thread) {
    return Optional.ofNullable(replicator(names.computeIfAbsent(follower, PeerNames::peer)))
        .map(lock -> new NextHeartbeat(lock, thread));
  }

  @Nullable ThreadId replicator(PeerId follower) {
    ReplicatorGroup replicators = replicators();
    return replicators == null ? null : replicators.getReplicator(follower);
  }

  private @Nullable ReplicatorGroup replicators() {
    return node.getRpcService() instanceof AbstractClientService service
            && service.getRpcClient() instanceof TransportRpcClient client
        ? client.replicators()
        : null;
  }
}
