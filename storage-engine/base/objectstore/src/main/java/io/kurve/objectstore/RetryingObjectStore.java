package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Carries a long transfer over a short outage of the bucket. Until the bucket has answered once,
 * nothing is retried, so that a wrong URL is reported at once.
 */
public final class RetryingObjectStore implements InspectableStore {
  private static final int MAX_RETRIES = 6;

  private final InspectableStore store;
  private final Duration firstPause;
  private volatile boolean reached;

  /**
   * @param firstPause doubles with each retry, and has jitter
   */
  public RetryingObjectStore(InspectableStore store, Duration firstPause) {
    this.store = store;
    this.firstPause = firstPause;
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    return attempt(0, () -> store.put(key, content));
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    return attempt(0, () -> store.get(key, offset, length));
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return attempt(0, () -> store.delete(key));
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    return attempt(0, () -> store.inspect(prefix, after, limit));
  }

  @Override
  public boolean mayHideFolders() {
    return store.mayHideFolders();
  }

  private <T> CompletionStage<T> attempt(int retries, Supplier<CompletionStage<T>> call) {
    return call.get()
        .thenApply(result -> {
          reached = true;
          return result;
        })
        .exceptionallyCompose(thrown ->
            reached
                    && retries < MAX_RETRIES
                    && Stages.cause(thrown) instanceof KurveException known
                    && known.code() == ErrorCode.UNAVAILABLE
                ? pause(retries).thenCompose(_ -> attempt(retries + 1, call))
                : CompletableFuture.failedStage(thrown));
  }

  private CompletionStage<Void> pause(int retries) {
    long nanos =
        (long)
            ((firstPause.toNanos() << retries) * ThreadLocalRandom.current().nextDouble(0.5, 1.5));
    return CompletableFuture.runAsync(
        () -> {}, CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS));
  }
}
