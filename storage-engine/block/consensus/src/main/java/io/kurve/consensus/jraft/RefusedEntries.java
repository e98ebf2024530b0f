package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import org.jspecify.annotations.Nullable;

/**
 * The first message that a replica's log had no room for. Its leader would read it again, and
 * sixteen more, after each probe that is answered; so the probe is refused in their place.
 */
final class RefusedEntries {
  private record Message(long term, long after, long bytes) {}

  private @Nullable Message first;

  synchronized void note(AppendEntriesRequest refused) {
    if (first == null || first.term != refused.getTerm()) {
      first = new Message(refused.getTerm(), refused.getPrevLogIndex(), refused.getData().size());
    }
  }

  /** Only of the same leader and place: what another one sends may be shorter, and make room. */
  synchronized boolean wouldFollow(AppendEntriesRequest probe, WalAdmission admission) {
    if (first != null && first.term == probe.getTerm() && first.after == probe.getPrevLogIndex()) {
      if (!admission.enter(first.bytes)) {
        return true;
      }
      admission.leave(first.bytes);
    }
    first = null;
    return false;
  }
}
