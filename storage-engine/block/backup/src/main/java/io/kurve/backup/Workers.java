package io.kurve.backup;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The parallel loops of one operation. Loops may nest, and the first failure stops them all. */
final class Workers {
  static final int WIDTH = 16;

  /** A pack in transit takes up to 12 MiB of a heap of 256 MiB. */
  static final int MAX_PACKS = 6;

  private final Executor threads;
  private final Semaphore buffers;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  Workers(Executor threads) {
    this(threads, MAX_PACKS);
  }

  Workers(Executor threads, int maxPacks) {
    this.threads = threads;
    this.buffers = new Semaphore(maxPacks);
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

  /**
   * Loads up to {@code width} items ahead, and uses them in order on the caller's thread. Returns
   * or throws only when no load runs any more.
   */
  <T, R> void prefetch(List<T> items, int width, Function<T, R> load, BiConsumer<T, R> use) {
    Deque<CompletableFuture<R>> loads = new ArrayDeque<>();
    int started = 0;
    try {
      for (T item : items) {
        while (started < items.size() && loads.size() < width) {
          T next = items.get(started++);
          loads.addLast(CompletableFuture.supplyAsync(() -> load.apply(next), threads));
        }
        use.accept(item, loads.removeFirst().join());
      }
    } catch (CompletionException wrapped) {
      failure.compareAndSet(null, wrapped.getCause());
      throwFailure();
      throw wrapped;
    } finally {
      for (CompletableFuture<R> running : loads) {
        var _ = running.handle((_, _) -> true).join();
      }
    }
  }

  /** Bounds the memory of nested loops: each of these takes one of the packs. */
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
