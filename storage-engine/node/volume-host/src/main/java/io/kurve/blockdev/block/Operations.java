package io.kurve.blockdev.block;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Span;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs blocking operations on an executor, and gives their failures an error code. */
final class Operations {
  static final Duration DEADLINE = Duration.ofSeconds(30);

  private final Executor executor;

  Operations(Executor executor) {
    this.executor = executor;
  }

  interface Operation<T> {
    T run() throws IOException, InterruptedException;
  }

  interface Step {
    void run() throws IOException, InterruptedException;
  }

  CompletableFuture<Void> runToEnd(String what, String volumeName, Step step) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    var unused =
        run(
                what,
                volumeName,
                () -> {
                  step.run();
                  return true;
                })
            .whenComplete((done, failure) -> {
              if (failure == null) {
                result.complete(null);
              } else {
                result.completeExceptionally(failure);
              }
            });
    return result;
  }

  <T> CompletableFuture<T> run(String what, String volumeName, Operation<T> operation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      Span span = Span.current();
      span.tag("kurve.volume", volumeName);
      executor.execute(
          span.wrap(() -> complete(result, what + " of volume " + volumeName, operation)));
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(
          new KurveException(
              ErrorCode.OVERLOAD,
              "too many operations are queued on this volume host",
              "try again",
              e));
    }
    return result;
  }

  static <T> void complete(CompletableFuture<T> result, String what, Operation<T> operation) {
    try {
      result.complete(operation.run());
    } catch (KurveException e) {
      result.completeExceptionally(e);
    } catch (IOException e) {
      result.completeExceptionally(
          new KurveException(
              ErrorCode.INTERNAL, what + " failed: " + e.getMessage(), "see dmesg", e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      result.completeExceptionally(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              what + " was interrupted: the volume host is shutting down",
              "try again when the volume host is back",
              e));
    } catch (RuntimeException e) { // a task's top level: the caller gets it
      result.completeExceptionally(e);
    }
  }

  static <T> T await(CompletableFuture<T> stage, Duration deadline)
      throws InterruptedException, TimeoutException {
    try {
      return stage.get(deadline.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof KurveException known) {
        throw known;
      }
      throw new IllegalStateException("a volume failed with an unexpected exception", e.getCause());
    }
  }
}
