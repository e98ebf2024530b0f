package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps the most recently used values. Concurrent callers share a load, and a failure is not kept.
 */
final class LoadingCache<K, V> {
  private final int capacity;
  private final LinkedHashMap<K, CompletableFuture<V>> values = new LinkedHashMap<>();

  LoadingCache(int capacity) {
    this.capacity = capacity;
  }

  V get(K key, Supplier<V> load) {
    CompletableFuture<V> value;
    boolean isKnown;
    synchronized (values) {
      isKnown = values.containsKey(key);
      value = values.getOrDefault(key, new CompletableFuture<>());
      values.putLast(key, value);
      if (values.size() > capacity) {
        values.pollFirstEntry();
      }
    }
    if (!isKnown) {
      try {
        value.complete(load.get());
      } catch (RuntimeException | Error failure) {
        synchronized (values) {
          values.remove(key, value);
        }
        value.completeExceptionally(failure);
        throw failure;
      }
    }
    return await(value);
  }
}
