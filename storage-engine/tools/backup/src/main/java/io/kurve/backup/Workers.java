package io.kurve.backup;

import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The parallel loops of one operation. Loops may nest, and the first failure stops them all. */
final class Workers {
  static final int WIDTH = 16;

  private final Executor threads;
  private final Semaphore buffers = new Semaphore(WIDTH);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  Workers(Executor threads) {
    this.threads = threads;
  }

  /** Returns or throws only when no action runs any more. */
  <T> void forEach(List<T> items, Consumer<T> action) {
    forEachIndex(items.size(), index -> action.accept(items.get(index)));
  }

  <T, R> List<R> map(List<T> items, Function<T, R> function) {
    SortedMap<Integer, R> results = new ConcurrentSkipListMap<>();
    forEachIndex(items.size(), index -> results.put(index, function.apply(items.get(index))));
    return List.copyOf(results.values());
  }

  void forEachIndex(int count, Consumer<Integer> action) {
    AtomicInteger next = new AtomicInteger();
    Runnable worker =
        () -> {
          try {
            for (int index = next.getAndIncrement();
                index < count;
                index = next.getAndIncrement()) {
              throwFailure();
              action.accept(index);
            }
          } catch (RuntimeException | Error thrown) {
            failure.compareAndSet(null, thrown);
          }
        };
    Stream.generate(() -> CompletableFuture.runAsync(worker, threads))
        .limit(Math.min(WIDTH, count))
        .toList()
        .forEach(CompletableFuture::join);
    throwFailure();
  }

  /** Bounds the memory of nested loops: at most {@link #WIDTH} of these run at once. */
  <R> R withBuffer(Supplier<R> work) {
    buffers.acquireUninterruptibly();
    try {
      throwFailure();
      return work.get();
    } finally {
      buffers.release();
    }
  }

  private void throwFailure() {
    Throwable first = failure.get();
    if (first instanceof Error error) {
      throw error;
    }
    if (first instanceof RuntimeException exception) {
      throw exception;
    }
  }
}
