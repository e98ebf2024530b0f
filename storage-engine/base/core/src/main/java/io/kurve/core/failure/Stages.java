package io.kurve.core.failure;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** For threads that may wait: the answer of a stage that fails with a {@link KurveException}. */
public final class Stages {

  private Stages() {}

  /** What a stage failed with, without the wrapper that dependent stages add. */
  public static Throwable cause(Throwable thrown) {
    return thrown instanceof CompletionException && thrown.getCause() != null
        ? thrown.getCause()
        : thrown;
  }

  /** The stage must have a deadline of its own, as all calls to a server have. */
  public static <T extends @Nullable Object> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof KurveException known) {
        throw known;
      }
      throw failed;
    }
  }

  /** Whether the stage has ended by the deadline, well or not. */
  public static boolean ends(CompletionStage<? extends @Nullable Object> stage, Duration deadline) {
    CompletableFuture<?> awaited = stage.toCompletableFuture();
    CompletableFuture<Boolean> timer =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, deadline.toNanos(), TimeUnit.NANOSECONDS);
    // Loops wait for the same stage for weeks. Unlike other dependents, anyOf removes itself from
    // a stage that has not ended.
    var _ = CompletableFuture.anyOf(awaited, timer).handle((_, _) -> true).join();
    timer.complete(false);
    return awaited.isDone();
  }
}
