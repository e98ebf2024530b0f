package io.kurve.metaserver.namespace;

import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Records which sessions have been unresponsive for 60 s while the metaserver served. The data that
 * such a session wrote before its return is late (F32, ADR 129).
 *
 * <p>Time counts only while transactions complete; maintenance runs one every second. If several
 * hosts are unresponsive together and one returns, the metaserver was probably unreachable, and
 * that time does not count either.
 */
final class Absences {
  private static final long ABSENT_AFTER_NANOS = Duration.ofSeconds(60).toNanos();

  /** Longer than the intervals of renewals and of maintenance. */
  private static final long MAX_GAP_NANOS = Duration.ofSeconds(5).toNanos();

  private final EventLoop loop;

  /** For each session, the counted time at its last request. */
  private final Map<Long, Long> heardAt = new HashMap<>();

  private long countedNanos;
  private long servedWithoutRequestsNanos;
  private long lastServedNanos;

  Absences(EventLoop loop) {
    this.loop = loop;
    this.lastServedNanos = loop.nanoTime();
  }

  /** A transaction has completed. */
  void served() {
    long now = loop.nanoTime();
    servedWithoutRequestsNanos += Math.min(now - lastServedNanos, MAX_GAP_NANOS);
    lastServedNanos = now;
  }

  /** Before a request. Returns true if records were changed, which takes the whole transaction. */
  boolean update(Records records, FileRequest request) {
    Optional<SessionRecord> caller = records.session(request.getSession());
    if (caller.isEmpty() && !request.hasOpenSession()) {
      return false;
    }
    countTime(records, request);
    boolean changed = caller.isPresent() && recordReturn(records, caller.get());
    if (request.hasRenew() || request.hasOpenSession()) {
      changed |= recordAbsences(records, request.getSession());
    }
    if (changed) {
      records.transaction().useReserve();
      records.transaction().markNeededByReaders();
    }
    return changed;
  }

  private void countTime(Records records, FileRequest request) {
    boolean wasUnreachable =
        servedWithoutRequestsNanos > MAX_GAP_NANOS
            && !request.hasOpenSession()
            && records.sessions().stream().map(one -> one.getMount().getHost()).distinct().count()
                > 1;
    countedNanos += wasUnreachable ? MAX_GAP_NANOS : servedWithoutRequestsNanos;
    servedWithoutRequestsNanos = 0;
  }

  private boolean recordReturn(Records records, SessionRecord session) {
    boolean returns = session.getAbsent() || isOverdue(session);
    if (returns) {
      records.save(
          session.toBuilder().setAbsent(false).setReturnedAt(records.nextPosition()).build());
    }
    records.transaction().whenApplied(() -> heardAt.put(session.getId(), countedNanos));
    return returns;
  }

  /** Stored, so that the next metaserver knows of them too. */
  private boolean recordAbsences(Records records, long caller) {
    List<SessionRecord> sessions = records.sessions();
    heardAt
        .keySet()
        .retainAll(sessions.stream().map(SessionRecord::getId).collect(Collectors.toSet()));
    List<SessionRecord> overdue =
        sessions.stream()
            .filter(one -> one.getId() != caller && !one.getAbsent() && isOverdue(one))
            .toList();
    overdue.forEach(one -> records.save(one.toBuilder().setAbsent(true).build()));
    return !overdue.isEmpty();
  }

  private boolean isOverdue(SessionRecord session) {
    return countedNanos - heardAt.computeIfAbsent(session.getId(), _ -> countedNanos)
        >= ABSENT_AFTER_NANOS;
  }
}
