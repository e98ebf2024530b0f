package io.kurve.fsclient.write;

import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.session.Session;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReserveCredit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The quota that the session has reserved, so that a write can be answered before its commit (F20).
 * The count errs on the low side, and each reservation corrects it.
 */
public final class Credit {
  private static final long STEP_BYTES = 64 << 20;

  private final Session session;
  private final Ledger ledger;
  private final ReentrantLock reserving = new ReentrantLock();
  // Guarded by the ledger.
  private long available;
  private long inUse;
  private long everTaken;
  private long takenAtLastLook;
  private boolean mayHoldSome;

  public Credit(Session session, Ledger ledger) {
    this.session = session;
    this.ledger = ledger;
    this.inUse = ledger.state().slices().stream().mapToLong(LoggedSlice::credit).sum();
    this.mayHoldSome = ledger.state().lastSlice() > 0;
  }

  /** Returns false if the metaserver grants too little. */
  boolean take(long bytes) {
    if (takeAvailable(bytes)) {
      return true;
    }
    reserving.lock();
    try {
      if (takeAvailable(bytes)) {
        return true;
      }
      long settledBefore;
      synchronized (ledger) {
        settledBefore = everTaken - inUse;
        mayHoldSome = true;
      }
      long total = reserve(STEP_BYTES);
      synchronized (ledger) {
        // The total may or may not include what commits have used meanwhile. Assume that it does.
        available = Math.max(0, total - (everTaken - settledBefore));
        return takeAvailable(bytes);
      }
    } finally {
      reserving.unlock();
    }
  }

  /** Takes what is left, for a commit that needs more. */
  long takeRest() {
    synchronized (ledger) {
      long rest = available;
      takeAvailable(rest);
      return rest;
    }
  }

  /** Credit that was taken has gone with a commit, or its write has failed. */
  void settle(long bytes) {
    synchronized (ledger) {
      inUse -= bytes;
    }
  }

  /** Returns all credit if nothing was written since the last call, so that others can have it. */
  public void returnIfIdle() {
    reserving.lock();
    try {
      synchronized (ledger) {
        boolean idle = everTaken == takenAtLastLook && inUse == 0;
        takenAtLastLook = everTaken;
        if (!idle || !mayHoldSome) {
          return;
        }
        available = 0;
      }
      reserve(-Long.MAX_VALUE);
      synchronized (ledger) {
        mayHoldSome = false;
      }
    } finally {
      reserving.unlock();
    }
  }

  /** Never asks the metaserver. */
  boolean takeAvailable(long bytes) {
    synchronized (ledger) {
      if (available < bytes) {
        return false;
      }
      available -= bytes;
      inUse += bytes;
      everTaken += bytes;
      return true;
    }
  }

  private long reserve(long bytes) {
    FileRequest.Builder reserve =
        FileRequest.newBuilder().setReserveCredit(ReserveCredit.newBuilder().setBytes(bytes));
    return ErrnoException.check(session.changeRepeatably(reserve)).getCredit();
  }
}
