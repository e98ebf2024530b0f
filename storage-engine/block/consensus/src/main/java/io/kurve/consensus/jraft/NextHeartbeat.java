package io.kurve.consensus.jraft;

import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.util.ThreadId;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A follower's next heartbeat, made by the one thread that makes those of all groups.
 *
 * <pre>
 *   jraft:  answer ──► timer, one of a pool ──► a thread of another pool ──► heartbeat
 *   here:   answer ──► the heartbeats' thread, woken once for all ─────────► heartbeat
 * </pre>
 *
 * jraft sets the timer while it hears the answer to the last one, and does not say for whom. Who
 * brings the answer knows it, and {@link AlignedTimers} asks here. After a failure nobody says
 * anything, so that jraft goes its own way.
 *
 * @param follower jraft's lock of it
 */
record NextHeartbeat(ThreadId follower, ScheduledExecutorService thread) {
  private static final ScopedValue<NextHeartbeat> BEING_SET = ScopedValue.newInstance();

  /** The only timer that jraft sets upon an answer that is a success is this one's. */
  void setBy(Runnable hearingTheAnswer) {
    ScopedValue.where(BEING_SET, this).run(hearingTheAnswer);
  }

  static Optional<NextHeartbeat> beingSet() {
    return BEING_SET.isBound() ? Optional.of(BEING_SET.get()) : Optional.empty();
  }

  /**
   * @param jrafts what jraft would do; it runs in the pool while somebody has the follower's lock,
   *     who may read the log: the heartbeats of other groups can't wait for that
   */
  ScheduledFuture<?> schedule(long delayMillis, Runnable jrafts, Executor pool) {
    return thread.schedule(() -> make(jrafts, pool), delayMillis, TimeUnit.MILLISECONDS);
  }

  private void make(Runnable jrafts, Executor pool) {
    ReentrantLock lock = (ReentrantLock) PrivateFields.LOCK.get(follower);
    if (!lock.tryLock()) {
      pool.execute(jrafts);
      return;
    }
    try {
      Replicator.sendHeartbeat(follower, null);
    } finally {
      lock.unlock();
    }
  }
}
