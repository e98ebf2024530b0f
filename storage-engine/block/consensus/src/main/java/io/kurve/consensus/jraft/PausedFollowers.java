package io.kurve.consensus.jraft;

import static io.kurve.consensus.jraft.PrivateFields.NEXT_PROBE;
import static io.kurve.consensus.jraft.PrivateFields.OPTIONS;
import static io.kurve.consensus.jraft.PrivateFields.PLACE_ON_LIST;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.ReplicatorOptions;
import com.alipay.sofa.jraft.util.ThreadId;

/**
 * Sends no entries to a follower between a message that failed and the next probe that it answers.
 *
 * <p>jraft means to pause then, but leaves the follower on the list of those who wait for new
 * entries. So each proposal would read all that it lacks from the disk, send it in vain, and put it
 * on the list again. Here it is taken off; that is the state in which jraft itself leaves one that
 * failed with many messages unanswered, and the answer to a probe ends it. jraft has no public way
 * to that (ADR 044).
 */
final class PausedFollowers implements Replicator.ReplicatorStateListener {
  private static final long NOT_ON_LIST = -1;

  private final Followers followers;

  PausedFollowers(Followers followers) {
    this.followers = followers;
  }

  /** Told later and on another thread: the pause may be over. */
  @Override
  public void onError(PeerId peer, Status status) {
    ThreadId lock = followers.replicator(peer);
    if (lock != null && lock.lock() instanceof Replicator replicator) {
      try {
        ReplicatorOptions options = (ReplicatorOptions) OPTIONS.get(replicator);
        if (NEXT_PROBE.get(replicator) != null
            && options.getLogManager().removeWaiter((long) PLACE_ON_LIST.get(replicator))) {
          PLACE_ON_LIST.set(replicator, NOT_ON_LIST);
        }
      } finally {
        lock.unlock();
      }
    }
  }

  @Override
  public void onCreated(PeerId peer) {}

  @Override
  public void onDestroyed(PeerId peer) {}
}
