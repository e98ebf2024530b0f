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

/**
 * The mount's side of early replies (ADR 208). An open session's requests pass through this class,
 * which logs the tails that replies bring, and reports the logged tail to a new metaserver.
 *
 * <p>An <em>early reply</em> answers a change before the metaserver's journal has made the change
 * durable. The reply carries the journal's <em>tail</em>: the transactions that are not durable
 * yet. The mount appends the tail to its write log before it uses the reply (F42). If the
 * metaserver fails, its successor asks for that copy, so the answered changes survive. Each start
 * of the file system on a metaserver begins an <em>epoch</em> with a higher number.
 *
 * <pre>
 *   mount                        metaserver
 *   change             ------&gt;   epoch 1
 *   logs the tail      &lt;------   early reply with the tail
 *                                (failover)
 *   any request        ------&gt;   epoch 2
 *                      &lt;------   wants the tail
 *   report             ------&gt;   appends the tail to the journal
 *   the request again  ------&gt;
 * </pre>
 *
 * <p>Safe for several threads.
 */
final class TailExchange {
  private final Ledger ledger;

  /** The tail in the write log. Guarded by the ledger. */
  private final LoggedTail tail;

  private final Function<FileRequest, FileReply> metaserver;

  /** Lets one thread report while the other refused requests wait. */
  private final ReentrantLock reportLock = new ReentrantLock();

  /** Shows a refused request that another thread has reported since the request was sent. */
  private final AtomicLong completedReports = new AtomicLong();

  /**
   * The tail's epoch and end, which each request names. A copy, so that a request needs no lock.
   */
  private volatile HeldTail held;

  /**
   * The latest epoch to which this process has begun a report. Guarded by the ledger. The write log
   * need not keep it, because replies to this process never reach the next volume host.
   */
  private long reportedToEpoch;

  TailExchange(Ledger ledger, Function<FileRequest, FileReply> metaserver) {
    this.ledger = ledger;
    this.tail = ledger.state().tail();
    this.metaserver = metaserver;
    this.held = tail.held();
  }

  /** Whether all changes that were answered early are known to be durable. */
  boolean isEmpty() {
    synchronized (ledger) {
      return tail.isEmpty();
    }
  }

  /**
   * Sends a request, and returns its reply once the reply's tail is logged. The request is repeated
   * only after a failover: if the new metaserver first wants a report, or if the old metaserver's
   * early reply came too late for the report.
   */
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
   * Logs what is new in a reply's tail. Returns false if the reply brings transactions of an
   * earlier epoch after the report. The report may have lacked them, so the change may have been
   * undone.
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

  /**
   * Sends the logged tail to the metaserver that has asked for it.
   *
   * @throws KurveException with FENCED if that metaserver has continued the journal without part of
   *     the tail
   */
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
