package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Waits for metaservers, whose progress the MDS learns only from their calls. */
final class Polling {
  /** Below the time that a client gives one MDS, so that the client hears why it must wait. */
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(50);

  private Polling() {}

  /** Decides again and again while the answer is UNAVAILABLE, for a limited time. */
  static <T> CompletionStage<T> decide(LeaderContext context, Supplier<Decision<T>> decide) {
    return retry(context, decide, context.loop().nanoTime() + LONGEST_WAIT.toNanos());
  }

  private static <T> CompletionStage<T> retry(
      LeaderContext context, Supplier<Decision<T>> decide, long untilNanos) {
    return context
        .gate()
        .write(decide)
        .exceptionallyCompose(failure -> {
          if (LeaderContext.cause(failure) instanceof KurveException known
              && known.code() == ErrorCode.UNAVAILABLE
              && context.loop().nanoTime() - untilNanos < 0) {
            CompletableFuture<Boolean> paused = new CompletableFuture<>();
            EventLoop.Timer _ = context.loop().schedule(POLL, () -> paused.complete(true));
            return paused.thenCompose(_ -> retry(context, decide, untilNanos));
          }
          return CompletableFuture.failedStage(failure);
        });
  }
}
