package io.kurve.metaserver.namespace;

import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * What this metaserver has heard from the sessions. Nothing is stored: a new metaserver gives every
 * session the full time, and assumes that it has every orphan open.
 */
final class Liveness {
  private static final long LOCK_PATIENCE_NANOS = Duration.ofSeconds(60).toNanos();

  private static final Duration RESPONSIVE = Duration.ofSeconds(10);

  /** Longer than the interval between renewals. */
  private static final long LONGEST_GAP_NANOS = Duration.ofSeconds(5).toNanos();

  private record Heard(long nanos, long listeningNanos) {}

  private record Renewal(long seenPosition, Set<Long> openInodes) {}

  private final EventLoop loop;
  private final Heard atStart;
  private final Map<Long, Heard> heard = new HashMap<>();
  private final Map<Long, Renewal> renewals = new HashMap<>();
  private final Set<Long> blockingWrites = new HashSet<>();

  /** For each session and slot, the sequence number of the last lock request that got EAGAIN. */
  private final Map<Long, Map<Integer, Long>> refusedLocks = new HashMap<>();

  /**
   * The last request of any session. Time in which none arrives hardly counts as listening: a
   * metaserver that was paused or cut off must not blame the holder of a lock.
   */
  private Heard latest;

  Liveness(EventLoop loop) {
    this.loop = loop;
    this.atStart = new Heard(loop.nanoTime(), 0);
    this.latest = atStart;
  }

  void heardFrom(long session) {
    latest = now();
    heard.put(session, latest);
    blockingWrites.remove(session);
  }

  private Heard now() {
    long nanos = loop.nanoTime();
    return new Heard(
        nanos, latest.listeningNanos() + Math.min(nanos - latest.nanos(), LONGEST_GAP_NANOS));
  }

  void renewed(long session, Renew renew) {
    renewals.merge(
        session,
        new Renewal(renew.getSeenPosition(), Set.copyOf(renew.getOpenInodesList())),
        (earlier, later) -> later.seenPosition() < earlier.seenPosition() ? earlier : later);
  }

  void forget(long session) {
    heard.remove(session);
    renewals.remove(session);
    blockingWrites.remove(session);
    refusedLocks.remove(session);
  }

  void lockRefused(long session, Slot slot) {
    refusedLocks
        .computeIfAbsent(session, _ -> new HashMap<>())
        .put(slot.getIndex(), slot.getSequence());
  }

  /** Zero if the slot has had no refusal. */
  long lastRefusedSequence(long session, Slot slot) {
    return refusedLocks.getOrDefault(session, Map.of()).getOrDefault(slot.getIndex(), 0L);
  }

  /** The mark lasts until the session responds or ends. */
  void markBlockingWrites(long session) {
    blockingWrites.add(session);
  }

  boolean blocksWrites(long session) {
    return blockingWrites.contains(session);
  }

  boolean isResponsive(long session) {
    return unresponsiveFor(session).compareTo(RESPONSIVE) < 0;
  }

  Duration unresponsiveFor(long session) {
    return Duration.ofNanos(loop.nanoTime() - heard.getOrDefault(session, atStart).nanos());
  }

  boolean mayLoseLocks(long session) {
    return now().listeningNanos() - heard.getOrDefault(session, atStart).listeningNanos()
        >= LOCK_PATIENCE_NANOS;
  }

  /** The session has reported which of the orphans up to this position it has open. */
  long seenPosition(SessionRecord session) {
    Renewal renewal = renewals.get(session.getId());
    return Math.max(session.getOpenedAt(), renewal == null ? 0 : renewal.seenPosition());
  }

  /** An earlier renewal may list a file that was closed before its removal at this position. */
  boolean wasOpenAfter(long inode, long position) {
    return renewals.values().stream()
        .anyMatch(one -> one.seenPosition() >= position && one.openInodes().contains(inode));
  }

  boolean isOpen(long inode) {
    return isOpen(inode, _ -> true);
  }

  boolean isOpen(long inode, LongPredicate inSession) {
    return renewals.entrySet().stream()
        .anyMatch(
            one -> one.getValue().openInodes().contains(inode) && inSession.test(one.getKey()));
  }
}
