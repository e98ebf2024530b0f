package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.util.ThreadId;
import java.util.Collection;

/**
 * Has a follower probed that is behind, while nothing is on its way to it and no pause runs.
 *
 * <p>When a follower refuses entries that were sent before its install was, jraft drops all that is
 * under way, and will not hear the install's end. But it goes on believing that one runs, and so
 * sends neither entries nor another install, for as long as it leads. Heartbeats go on; one that
 * fails ends the belief, and still nothing is sent.
 */
final class ForgottenFollower {
  private ForgottenFollower() {}

  /**
   * Waits for whoever reads the log for it.
   *
   * @param follower jraft's lock of one that is behind
   */
  static void remember(ThreadId follower) {
    if (follower.lock() instanceof Replicator replicator) {
      try {
        if (((Collection<?>) PrivateFields.UNANSWERED.get(replicator)).isEmpty()
            && PrivateFields.NEXT_PROBE.get(replicator) == null) {
          PrivateFields.STATE.setVolatile(replicator, Replicator.State.Probe);
          PrivateFields.probeSoon(follower);
        }
      } finally {
        follower.unlock();
      }
    }
  }
}
