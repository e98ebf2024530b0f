package io.kurve.fsclient.session;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedTail;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.HeldTail;
import io.kurve.fsprotocol.v1.TailUpdate;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/** Logs the tails of early replies, and hands them to a metaserver's successor (F42, ADR 208). */
final class TailExchange {
  private final Ledger ledger;
  private final LoggedTail tail;
  private final Function<FileRequest, FileReply> metaserver;
  private final ReentrantLock reportLock = new ReentrantLock();
  private final AtomicLong completedReports = new AtomicLong();

  /** A copy, so that a request needs no lock. */
  private volatile HeldTail held;

  // Guarded by the ledger. Not logged, because no reply reaches this process's successor.
  private long reportedToEpoch;

  TailExchange(Ledger ledger, Function<FileRequest, FileReply> metaserver) {
    this.ledger = ledger;
    this.tail = ledger.state().tail();
    this.metaserver = metaserver;
    this.held = tail.held();
  }

  boolean isEmpty() {
    synchronized (ledger) {
      return tail.isEmpty();
    }
  }

  /** Each repetition follows a failover. */
  FileReply call(FileRequest request, boolean acceptsEarlyReply) {
    while (true) {
      long reportsBefore = completedReports.get();
      FileReply reply =
          metaserver.apply(
              request.toBuilder()
                  .setHeldTail(held.toBuilder().setAcceptsEarlyReply(acceptsEarlyReply))
                  .build());
      if (reply.getWantsTail() != 0) {
        reportLock.lock();
        try {
          if (completedReports.get() == reportsBefore) {
            report(request, reply.getWantsTail());
          }
        } finally {
          reportLock.unlock();
        }
      } else if (!reply.hasTail() || tryLog(reply.getTail())) {
        return reply;
      }
    }
  }

  /**
   * Returns false for an early reply that was not part of the report, and so may have been undone.
   */
  private boolean tryLog(TailUpdate update) {
    synchronized (ledger) {
      if (update.getEpoch() < reportedToEpoch && update.getTransactionsCount() > 0) {
        return false;
      }
      if (tail.needs(update)) {
        ledger.record(LogEntry.newBuilder().setTail(update));
        held = tail.held();
      }
      return true;
    }
  }

  private void report(FileRequest refused, long toEpoch) {
    FileRequest.Builder report =
        FileRequest.newBuilder()
            .setSession(refused.getSession())
            .addAllFeatures(refused.getFeaturesList());
    synchronized (ledger) {
      reportedToEpoch = Math.max(reportedToEpoch, toEpoch);
      report
          .setHeldTail(tail.held())
          .getReportTailBuilder()
          .setToEpoch(toEpoch)
          .addAllTransactions(tail.snapshot().getTransactionsList());
    }
    FileReply reply = metaserver.apply(report.build());
    if (reply.getErrno() == Errno.ESTALE.number()) {
      throw new KurveException(
          ErrorCode.FENCED,
          "session %d has lost unsynced changes: its metaserver failed, and this host did not reach the next one in time"
              .formatted(refused.getSession()),
          "mount the file system again");
    }

    completedReports.incrementAndGet();
  }
}
