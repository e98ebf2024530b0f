package io.kurve.consensus.jraft;

import io.kurve.consensus.wal.GroupLogs;
import io.kurve.core.log.ReplicatedLogs.LogSpace;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Admission to the WAL for all replicas of a chunkserver (rule 9): what it lets in finds room when
 * it is appended, because what is on its way is counted as if it were there. It may be counted
 * twice for a moment, never not at all.
 *
 * <p>What this chunkserver's leaders propose gets a part only. It stays until others have it: when
 * every chunkserver had filled itself with its own, none could take what commits the others'.
 */
final class WalAdmission {
  private static final int PRESSING_BELOW_FULL = 10;

  private static final int PROPOSALS_PERCENT = 25;

  private final GroupLogs logs;
  private final int fullPercent;
  private final AtomicLong underWay = new AtomicLong();
  private final AtomicLong proposed = new AtomicLong();

  WalAdmission(GroupLogs logs, int fullPercent) {
    this.logs = logs;
    this.fullPercent = fullPercent;
  }

  /** To be followed by {@link #leaveProposal} when it is true; a single one always fits there. */
  boolean enterProposal(long bytes) {
    long others = proposed.getAndAdd(bytes);
    boolean fits =
        others == 0 || (others + bytes) * 100 <= logs.space().totalBytes() * PROPOSALS_PERCENT;
    if (fits && enter(bytes)) {
      return true;
    }
    proposed.addAndGet(-bytes);
    return false;
  }

  void leaveProposal(long bytes) {
    proposed.addAndGet(-bytes);
    leave(bytes);
  }

  /** To be followed by {@link #leave} when it is true. */
  boolean enter(long bytes) {
    long waiting = underWay.addAndGet(bytes);
    LogSpace space = logs.space();
    if ((space.usedBytes() + waiting) * 100 <= space.totalBytes() * fullPercent) {
      return true;
    }
    leave(bytes);
    return false;
  }

  /** Whether the log must be dropped now, whoever needs it. */
  boolean isPressing() {
    LogSpace space = logs.space();
    return space.usedBytes() * 100 > space.totalBytes() * (fullPercent - PRESSING_BELOW_FULL);
  }

  void leave(long bytes) {
    underWay.addAndGet(-bytes);
  }
}
