package io.kurve.fsclient.read;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs blocking tasks side by side, up to a total weight. No task starts after one has failed. */
final class ParallelTasks {
  private final int maxWeight;
  private final Semaphore free;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  private ParallelTasks(int maxWeight) {
    this.maxWeight = maxWeight;
    this.free = new Semaphore(maxWeight);
  }

  /** Ends only when all tasks have ended, since they may use the caller's buffers. */
  static void run(int maxWeight, Consumer<ParallelTasks> starter) {
    ParallelTasks tasks = new ParallelTasks(maxWeight);
    try {
      starter.accept(tasks);
    } finally {
      tasks.free.acquireUninterruptibly(maxWeight);
    }
    tasks.throwFailure();
  }

  /** Waits until the task fits. */
  void start(int weight, Runnable task) {
    int permits = Math.clamp(weight, 1, maxWeight);
    free.acquireUninterruptibly(permits);
    if (failure.get() != null) {
      free.release(permits);
      throwFailure();
    }
    Thread.ofVirtual()
        .name("fetch")
        .start(() -> {
          try {
            task.run();
          } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
          } finally {
            free.release(permits);
          }
        });
  }

  private void throwFailure() {
    Throwable first = failure.get();
    if (first instanceof RuntimeException exception) {
      throw exception;
    }
    if (first instanceof Error error) {
      throw error;
    }
  }
}
