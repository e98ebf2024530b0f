package io.kurve.core.disk;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;

/**
 * Moves the long durable writes of virtual threads to platform threads. A system call keeps its
 * carrier, so a long one would stop the other replicas that share the carrier (ADR 115). Each
 * caller waits for its write, so there are no more threads than callers.
 */
final class LongWrites implements AutoCloseable {
  /** A shorter write takes little more time than the two thread switches. */
  static final int LEAST_BYTES = 256 << 10;

  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("long-write-", 1).factory());

  interface Write {
    void run() throws IOException;
  }

  /** Returns when the write has ended, also after an interrupt: the kernel owns its buffer. */
  void run(int bytes, Write write) throws IOException {
    if (bytes < LEAST_BYTES || !Thread.currentThread().isVirtual()) {
      write.run();
      return;
    }
    Future<?> end;
    try {
      end =
          threads.submit(() -> {
            write.run();
            return null;
          });
    } catch (RejectedExecutionException e) {
      throw new IOException("the disk is closed", e);
    }
    await(end);
  }

  private static void await(Future<?> end) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          end.get();
          return;
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } catch (ExecutionException e) {
      throw NativeFile.asThrown(e.getCause() == null ? e : e.getCause());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Does not wait for a write that is under way: a disk may hang. */
  @Override
  public void close() {
    threads.shutdown();
  }
}
