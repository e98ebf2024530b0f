package io.kurve.blockdev.fuse;

import io.kurve.core.failure.FaultHandler;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.linux.posix.PosixProcesses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The threads that read one FUSE connection. They end when the kernel ends the connection, or when
 * they are stopped: then a signal takes them out of the kernel, with no request in hand.
 */
final class ReaderThreads {
  private static final Duration WAKE_PERIOD = Duration.ofMillis(2);

  private final PosixProcesses processes;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();

  /** Guards {@link #wakeable}. */
  private final ReentrantLock wakeableLock = new ReentrantLock();

  /** As the kernel's thread library knows them; each takes itself out before it ends. */
  private final List<Long> wakeable = new ArrayList<>();

  private volatile boolean stopping;

  ReaderThreads(Posix posix) throws PosixException {
    this.processes = new PosixProcesses(posix);
    processes.prepareWaking();
  }

  /**
   * @param task must return once {@link #isStopping} is true
   */
  void start(String name, FaultHandler faults, Runnable task) {
    Thread reader =
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .uncaughtExceptionHandler((thread, failure) -> {
              throw faults.halt(thread.getName() + " failed", failure);
            })
            .unstarted(() -> wakeably(task));
    threads.add(reader);
    reader.start();
  }

  boolean isStopping() {
    return stopping;
  }

  /**
   * @return false when readers are still there at the deadline: they wait for a buffer, in a stall
   */
  boolean stop(Duration deadline) throws InterruptedException {
    stopping = true;
    long end = System.nanoTime() + deadline.toNanos();
    for (Thread reader : threads) {
      while (!reader.join(WAKE_PERIOD)) {
        if (System.nanoTime() > end) {
          return false;
        }
        synchronizedWakeable(() -> wakeable.forEach(this::wake));
      }
    }
    return true;
  }

  /**
   * @return false when readers are still there at the deadline
   */
  boolean awaitEnd(Duration deadline) throws InterruptedException {
    long end = System.nanoTime() + deadline.toNanos();
    for (Thread reader : threads) {
      if (!reader.join(Duration.ofNanos(Math.max(1, end - System.nanoTime())))) {
        return false;
      }
    }
    return true;
  }

  int alive() {
    return (int) threads.stream().filter(Thread::isAlive).count();
  }

  private void wakeably(Runnable task) {
    long self;
    try {
      self = processes.self();
    } catch (PosixException e) {
      throw new IllegalStateException("can't get the id of the current thread", e);
    }
    synchronizedWakeable(() -> wakeable.add(self));
    try {
      task.run();
    } finally {
      synchronizedWakeable(() -> wakeable.remove(self));
    }
  }

  private void synchronizedWakeable(Runnable change) {
    wakeableLock.lock();
    try {
      change.run();
    } finally {
      wakeableLock.unlock();
    }
  }

  private void wake(long thread) {
    try {
      processes.wake(thread);
    } catch (PosixException e) {
      throw new IllegalStateException("can't wake a FUSE reader thread", e);
    }
  }
}
