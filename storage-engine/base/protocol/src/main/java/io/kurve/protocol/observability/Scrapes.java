package io.kurve.protocol.observability;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the metrics one scrape at a time, however many callers ask. Callers that arrive during a
 * scrape share the next one, so nobody gets figures from before the request.
 */
final class Scrapes {
  private final Supplier<HttpConnection.Response> collector;
  private final Executor executor;
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);
  private @Nullable CompletableFuture<HttpConnection.Response> queued;

  Scrapes(Supplier<HttpConnection.Response> collector, Executor executor) {
    this.collector = collector;
    this.executor = executor;
  }

  synchronized CompletionStage<HttpConnection.Response> next() {
    if (queued == null) {
      queued = last.handleAsync((_, _) -> collect(), executor);
      // Without the result, which would stay in memory until the next scrape.
      last = queued.thenRun(() -> {});
    }
    return queued;
  }

  private HttpConnection.Response collect() {
    synchronized (this) {
      queued = null;
    }
    return collector.get();
  }
}
