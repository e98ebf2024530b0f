package io.kurve.blockdev.mount;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.telemetry.Span;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Runs the slow steps of mounts, and waits for them with deadlines. */
final class Waiting {
  private Waiting() {}

  /** On a platform thread, since steps wait in the kernel. Fails with a KurveException. */
  static <T> CompletableFuture<T> start(String what, Callable<T> step) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Span caller = Span.current();
    Thread.ofPlatform()
        .daemon()
        .name(what)
        .start(() -> {
          try {
            result.complete(caller.within(step::call));
          } catch (Exception e) { // the thread's top level: the caller gets it
            result.completeExceptionally(explained(what, e));
          }
        });
    return result;
  }

  private static KurveException explained(String what, Exception failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof KurveException known
        ? known
        : new KurveException(
            ErrorCode.INTERNAL, what + " failed: " + cause, "see the volume host's log", cause);
  }

  static boolean allEnd(Collection<? extends CompletableFuture<?>> steps, Duration deadline) {
    return Stages.ends(
        CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new)), deadline);
  }
}
