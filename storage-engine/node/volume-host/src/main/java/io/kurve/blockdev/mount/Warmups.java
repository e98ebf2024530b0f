package io.kurve.blockdev.mount;

import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.MountService.Warmed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** The warm-ups of a host's read cache. A command polls its warm-up until that has ended. */
final class Warmups {
  /** After this time without a poll, the command was interrupted, and nobody wants the result. */
  private static final Duration ABANDONED = Duration.ofSeconds(10);

  /** Reads a file or a tree into the cache, and reports each further count of bytes. */
  interface Reader {
    void warm(Path path, LongConsumer progress) throws IOException;
  }

  private record Warmup(CompletableFuture<?> end, AtomicLong bytes, long polledNanos) {}

  private final Reader reader;
  private final Duration maxWait;
  private final LongSupplier nanoTime;
  private final Map<Path, Warmup> byPath = new HashMap<>();

  Warmups(Reader reader, Duration maxWait, LongSupplier nanoTime) {
    this.reader = reader;
    this.maxWait = maxWait;
    this.nanoTime = nanoTime;
  }

  /** Starts the path's warm-up unless one is under way, and waits briefly for its end. */
  Warmed poll(Path path) {
    Warmup warmup = findOrStart(path);
    boolean done = Stages.ends(warmup.end(), maxWait);
    if (done) {
      forget(warmup);
      var _ = warmup.end().join();
    }
    return new Warmed(done, warmup.bytes().get());
  }

  private synchronized Warmup findOrStart(Path path) {
    long now = nanoTime.getAsLong();
    byPath
        .values()
        .removeIf(one -> one.end().isDone() && now - one.polledNanos() >= ABANDONED.toNanos());
    Warmup known = byPath.get(path);
    Warmup polled = known == null ? start(path, now) : new Warmup(known.end(), known.bytes(), now);
    byPath.put(path, polled);
    return polled;
  }

  private synchronized void forget(Warmup ended) {
    byPath.values().removeIf(one -> one.end().equals(ended.end()));
  }

  private Warmup start(Path path, long nowNanos) {
    AtomicLong bytes = new AtomicLong();
    CompletableFuture<Boolean> end =
        Waiting.start(
            "warming " + path,
            () -> {
              reader.warm(path, bytes::addAndGet);
              return true;
            });
    return new Warmup(end, bytes, nowNanos);
  }
}
