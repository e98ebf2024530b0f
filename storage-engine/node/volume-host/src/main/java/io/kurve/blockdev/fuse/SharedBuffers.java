package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The memory for the large request buffers of a host's devices and mounts, and who may have how
 * much of it.
 *
 * <pre>
 *   connection A   [guaranteed][borrowed ............]
 *   connection B   [guaranteed][borrowed ..]            all borrowed buffers fit in the surplus
 *   connection C   [guaranteed]
 * </pre>
 *
 * <p>A connection may borrow only while it has borrowed fewer buffers than are left. A stalled
 * connection therefore ends up with at most half of the surplus, and no connection depends on
 * another one for progress.
 *
 * <p>Each buffer lies in its connection's {@link RequestFile}. A returned buffer stays there, idle,
 * until another connection needs its memory.
 */
public final class SharedBuffers {
  /** A device has two readers. A mount has one reader, and needs one buffer for a transfer. */
  static final int GUARANTEED = 2;

  /** Between equals, the one with an idle buffer comes first: no memory has to move. */
  private static final Comparator<Account> NEEDIEST =
      Comparator.comparingInt(Account::borrowed).thenComparing(account -> account.idle.isEmpty());

  private final int surplus;

  /** Guards this object, its accounts, and their pools. */
  final ReentrantLock lock = new ReentrantLock();

  private final List<Account> open = new ArrayList<>();
  private final List<Account> waiting = new ArrayList<>();
  private int lent;
  private int existing;
  private long returns;

  /**
   * @param surplus in buffers
   */
  public SharedBuffers(int surplus) {
    this.surplus = surplus;
  }

  /**
   * @param inherited the number of the file's large buffers that are in use already
   */
  Account open(RequestFile file, int inherited) {
    lock.lock();
    try {
      Account account = new Account(file);
      open.add(account);
      existing += inherited;
      account.change(inherited, GUARANTEED);
      return account;
    } finally {
      lock.unlock();
    }
  }

  /** The memory of all large buffers, in use or idle. */
  public long bytes() {
    lock.lock();
    try {
      return existing * Size.LARGE.bytes();
    } finally {
      lock.unlock();
    }
  }

  /** One connection's buffers. The caller of every method holds the lock. */
  final class Account {
    private final RequestFile file;
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<RequestBuffer> idle = new ArrayDeque<>();
    private int minimum;
    private int held;
    private long lastReturn;

    private Account(RequestFile file) {
      this.file = file;
    }

    private int borrowed() {
      return Math.max(0, held - minimum);
    }

    boolean isFull() {
      return held == Size.LARGE.slots;
    }

    boolean mayTake() {
      return held < minimum || borrowed() < surplus - lent;
    }

    /** Stalled mounts together may exceed the surplus by half. */
    boolean mayOverdraw() {
      return lent < surplus + surplus / 2;
    }

    /** Changes whenever this account returns a buffer. */
    long lastReturn() {
      return lastReturn;
    }

    /** Exceeds the surplus unless {@link #mayTake}. */
    RequestBuffer take() {
      RequestBuffer buffer = idle.poll();
      if (buffer == null) {
        buffer = file.allocate(Size.LARGE);
        existing++;
      }
      change(held + 1, minimum);
      return buffer;
    }

    void giveBack(RequestBuffer buffer) {
      idle.push(buffer);
      lastReturn = ++returns;
      change(held - 1, minimum);
    }

    /** Gives up the guarantee and the idle buffers. */
    void close() {
      open.remove(this);
      change(held, 0);
    }

    private void change(int newHeld, int newMinimum) {
      lent -= borrowed();
      held = newHeld;
      minimum = newMinimum;
      lent += borrowed();
      while (minimum == 0 && !idle.isEmpty()) {
        freeIdleBuffer();
      }
      freeExcess();
      wakeNeediest();
    }

    private void freeIdleBuffer() {
      file.free(idle.removeLast());
      existing--;
    }

    /**
     * Until {@link #wake}, or until this account is the next to borrow.
     *
     * @return what is left of the time
     */
    @SuppressWarnings("WaitNotInLoop") // the pool has the loop
    long awaitLoan(long nanos) {
      waiting.add(this);
      try {
        return changed.awaitNanos(nanos);
      } catch (InterruptedException e) {
        throw new IllegalStateException("a wait for a request buffer was interrupted", e);
      } finally {
        waiting.remove(this);
      }
    }

    /** Until {@link #wake}. */
    @SuppressWarnings("WaitNotInLoop") // the pool has the loop
    void await() {
      changed.awaitUninterruptibly();
    }

    void wake() {
      changed.signalAll();
    }
  }

  private void wakeNeediest() {
    if (!waiting.isEmpty()) {
      waiting.stream().min(NEEDIEST).filter(Account::mayTake).ifPresent(Account::wake);
    }
  }

  /**
   * Takes from the connection that has been quiet for longest. Guaranteed buffers stay, or a reader
   * would map new memory for each request while the surplus is overdrawn.
   */
  private void freeExcess() {
    while (existing > open.size() * GUARANTEED + surplus) {
      Account quietest =
          open.stream()
              .filter(one -> !one.idle.isEmpty() && one.held + one.idle.size() > GUARANTEED)
              .min(Comparator.comparingLong(Account::lastReturn))
              .orElse(null);
      if (quietest == null) {
        return;
      }
      quietest.freeIdleBuffer();
    }
  }
}
