package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.option.NodeOptions;
import io.kurve.consensus.RaftTransport;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * What a replica's client needs; jraft hands its options, and so this, to each client that it has
 * made.
 *
 * @param nextHeartbeat empty for one that does not follow this replica
 * @param catchesUp whether what a follower lacks has to be read from the disk
 * @param heardBehind told of such a one after each of its heartbeats, on a thread that may wait
 * @param lacksInstall told of a follower that takes no entry before it has been installed
 * @param tasks where jraft hears of answers for which it may wait for the disk
 * @param catchUp where it hears of those upon which it sends what has to be read
 * @param failures where calls that fail at once are told so: jraft holds a lock while it calls
 */
record ReplicaLink(
    RaftTransport transport,
    SharedHeartbeats heartbeats,
    Function<ReplicaId, Optional<NextHeartbeat>> nextHeartbeat,
    CopysetKey copyset,
    LeaderLease lease,
    Candidacy candidacy,
    BooleanSupplier mayStand,
    LongSupplier applied,
    Predicate<ReplicaId> catchesUp,
    Consumer<ReplicaId> heardBehind,
    Consumer<ReplicaId> lacksInstall,
    Executor tasks,
    Executor catchUp,
    Executor failures) {

  static final class Options extends NodeOptions {
    private final ReplicaLink link;

    Options(ReplicaLink link) {
      this.link = link;
    }

    ReplicaLink link() {
      return link;
    }
  }

  /** The term that a leader named this replica for; its followers need not keep the lease then. */
  static final class Candidacy {
    private volatile long releasedTerm = -1;

    void released(long term) {
      releasedTerm = term;
    }

    boolean isReleased(long term) {
      return releasedTerm == term;
    }
  }
}
