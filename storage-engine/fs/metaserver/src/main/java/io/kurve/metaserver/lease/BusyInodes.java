package io.kurve.metaserver.lease;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * The inodes that get no new lease for now. An inode is <em>busy</em> while a change of it waits
 * for a recall, because new leases could hold up that change for ever. It is also busy for a second
 * after another session has changed it, because the next change would probably recall the lease at
 * once.
 *
 * <p>All calls are on the event loop.
 */
final class BusyInodes {
  /** How long a change keeps an inode busy for the other sessions. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(1);

  /**
   * An inode's latest change.
   *
   * @param author the session that made the change
   * @param untilNanos until when the inode is busy for all other sessions
   * @param untilNanosForAuthor until when other sessions' earlier changes keep it busy for the
   *     author
   */
  private record Change(long author, long untilNanos, long untilNanosForAuthor) {
    long untilNanosFor(long session) {
      return session == author ? untilNanosForAuthor : untilNanos;
    }
  }

  private final LongSupplier nanoTime;

  /** The recent changes by inode, with the oldest first. */
  private final SequencedMap<Long, Change> changes = new LinkedHashMap<>();

  /** For each inode, the number of changes that wait for a recall. */
  private final Map<Long, Integer> waitingChanges = new HashMap<>();

  BusyInodes(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  void changed(long inode, long session) {
    long now = nanoTime.getAsLong();
    while (!changes.isEmpty() && now - changes.firstEntry().getValue().untilNanos() >= 0) {
      changes.pollFirstEntry();
    }
    Change last = changes.get(inode);
    changes.putLast(
        inode,
        new Change(
            session, now + QUIET_TIME.toNanos(), last == null ? now : last.untilNanosFor(session)));
  }

  void beginWait(long inode) {
    waitingChanges.merge(inode, 1, Integer::sum);
  }

  void endWait(long inode) {
    waitingChanges.computeIfPresent(inode, (_, count) -> count == 1 ? null : count - 1);
  }

  boolean isBusy(long inode, long session) {
    Change last = changes.get(inode);
    return waitingChanges.containsKey(inode)
        || (last != null && nanoTime.getAsLong() - last.untilNanosFor(session) < 0);
  }
}
