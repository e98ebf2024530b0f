package io.kurve.metaserver.lease;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/** The inodes that get no lease, because a change waits for them or may well follow another. */
final class BusyInodes {
  private static final Duration QUIET_TIME = Duration.ofSeconds(1);

  /**
   * @param untilNanosForAuthor when the earlier changes of other sessions stop counting
   */
  private record Change(long author, long untilNanos, long untilNanosForAuthor) {
    long untilNanosFor(long session) {
      return session == author ? untilNanosForAuthor : untilNanos;
    }
  }

  private final LongSupplier nanoTime;
  // The oldest comes first.
  private final SequencedMap<Long, Change> changes = new LinkedHashMap<>();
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
