package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The request buffers of one connection. A reader without one waits, and so do the kernel's
 * requests: that is the back-pressure.
 *
 * <p>Requests are read into large buffers, which {@link SharedBuffers} limits. A short request then
 * moves to a smaller buffer, so other connections do not limit how many of those are in flight.
 */
final class BufferPool {
  /** Guards the mutable fields and the file's slots. */
  private final ReentrantLock lock;

  private final Condition quieter;
  private final RequestFile file;
  private final SharedBuffers.Account large;
  private final int capacity;
  private int inUse;
  private int waiting;
  private boolean closed;

  /**
   * @param inherited the file's buffers that are in use already
   * @param capacity the number of buffers in use, of all sizes, at which readers wait
   */
  BufferPool(SharedBuffers shared, RequestFile file, List<RequestBuffer> inherited, int capacity) {
    this.lock = shared.lock;
    this.quieter = lock.newCondition();
    this.file = file;
    this.capacity = capacity;
    this.inUse = inherited.size();
    this.large =
        shared.open(file, (int) inherited.stream().filter(one -> one.size() == Size.LARGE).count());
  }

  /**
   * A large buffer. Waits while there is none: under a stall for as long as that lasts.
   *
   * @return null when the pool is closed
   */
  @Nullable RequestBuffer take() {
    return take(false, Long.MAX_VALUE);
  }

  /**
   * As {@link #take}, but borrows beyond the surplus. A successor must read every request that its
   * predecessor had read: until then, the first ones may wait for the numbers of the last ones.
   */
  @Nullable RequestBuffer takeForResend() {
    return take(true, Long.MAX_VALUE);
  }

  /**
   * As {@link #take}, but borrows beyond the surplus if this pool gets no large buffer back for the
   * given time. A mount must read the unlocks and interrupts that queue behind stalled writes.
   */
  @Nullable RequestBuffer takeDespiteStall(Duration stall) {
    return take(false, stall.toNanos());
  }

  private @Nullable RequestBuffer take(boolean overdraws, long stallNanos) {
    RequestBuffer buffer;
    lock.lock();
    try {
      awaitTurn(overdraws, stallNanos);
      if (closed) {
        quieter.signalAll();
        return null;
      }
      buffer = large.take();
      inUse++;
    } finally {
      lock.unlock();
    }
    buffer.populate();
    return buffer;
  }

  private void awaitTurn(boolean overdraws, long stallNanos) {
    long left = stallNanos;
    while (!closed) {
      boolean full = inUse >= capacity || large.isFull();
      if (!full && (overdraws || large.mayTake() || (left <= 0 && large.mayOverdraw()))) {
        return;
      }
      long lastReturn = large.lastReturn();
      waiting++;
      if (full) {
        large.await();
      } else {
        left = large.awaitLoan(left > 0 ? left : stallNanos);
      }
      waiting--;
      if (large.lastReturn() != lastReturn) {
        left = stallNanos;
      }
    }
  }

  /**
   * Moves a request to a tiny or small buffer. The caller keeps the large one, which is then empty.
   *
   * @return null if the request does not fit, or no buffer of that size is free
   */
  @Nullable RequestBuffer move(RequestBuffer buffer, Size size) {
    if (buffer.length() > RequestBuffer.HEAD_BYTES + size.payloadBytes) {
      return null;
    }
    RequestBuffer smaller;
    lock.lock();
    try {
      if (!file.hasFreeSlot(size)) {
        return null;
      }
      smaller = file.allocate(size);
      inUse++;
    } finally {
      lock.unlock();
    }
    buffer.moveTo(smaller);
    return smaller;
  }

  /**
   * Exchanges a large buffer for a small one if the request fits there.
   *
   * @return the buffer that holds the request now
   */
  RequestBuffer shrink(RequestBuffer buffer) {
    lock.lock(); // throughout, so that the request never counts twice
    try {
      RequestBuffer smaller = move(buffer, Size.SMALL);
      if (smaller == null) {
        return buffer;
      }
      giveBack(buffer);
      return smaller;
    } finally {
      lock.unlock();
    }
  }

  void giveBack(RequestBuffer buffer) {
    lock.lock();
    try {
      if (buffer.size() == Size.LARGE) {
        buffer.clear();
        large.giveBack(buffer);
      } else {
        file.free(buffer);
      }
      inUse--;
      large.wake();
      quieter.signalAll();
      unmapIfUnused();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Once the readers have stopped: waits for all replies, and notes in the file if none is left.
   *
   * @return false if the successor inherits requests
   */
  boolean handOver(Duration deadline) throws InterruptedException {
    boolean allAnswered = awaitDemandAtMost(0, deadline);
    if (allAnswered) {
      file.markAllAnswered();
    }
    return allAnswered;
  }

  /**
   * @return false when the {@link #demand} is still above the given number at the deadline
   */
  boolean awaitDemandAtMost(int count, Duration deadline) throws InterruptedException {
    long nanos = deadline.toNanos();
    lock.lock();
    try {
      while (inUse + waiting > count) {
        if (nanos <= 0) {
          return false;
        }
        nanos = quieter.awaitNanos(nanos);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Buffers in use, and readers that wait for one. */
  int demand() {
    lock.lock();
    try {
      return inUse + waiting;
    } finally {
      lock.unlock();
    }
  }

  private void unmapIfUnused() {
    if (closed && inUse == 0) {
      file.unmap();
    }
  }

  /** Wakes those that wait; nobody gets a buffer any more. */
  void close() {
    lock.lock();
    try {
      closed = true;
      large.close();
      large.wake();
      unmapIfUnused();
    } finally {
      lock.unlock();
    }
  }
}
