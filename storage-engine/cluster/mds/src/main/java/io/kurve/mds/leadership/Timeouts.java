package io.kurve.mds.leadership;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** How long somebody waits for something that goes on without him. */
public final class Timeouts {
  private Timeouts() {}

  /**
   * A wait that times out leaves nothing in the stage, so callers may wait for it again for days.
   *
   * @param stage ends on the loop
   * @param tooLong what he is told when the time is up
   */
  public static <T> CompletionStage<T> within(
      EventLoop loop,
      Duration timeout,
      CompletionStage<T> stage,
      Supplier<KurveException> tooLong) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    EventLoop.Timer timer =
        loop.schedule(
            timeout,
            () -> {
              if (!answer.isDone()) {
                boolean _ = answer.completeExceptionally(tooLong.get());
              }
            });
    CompletableFuture<T> awaited = stage.toCompletableFuture();
    // Unlike other dependents, anyOf removes itself from a stage that has not ended.
    var _ =
        CompletableFuture.anyOf(awaited, answer)
            .whenComplete((_, _) -> {
              timer.cancel();
              if (awaited.isDone()) {
                copyOutcome(awaited, answer);
              }
            });
    return answer;
  }

  private static <T> void copyOutcome(CompletableFuture<T> from, CompletableFuture<T> to) {
    var _ =
        from.whenComplete((value, failure) -> {
          boolean _ = failure == null ? to.complete(value) : to.completeExceptionally(failure);
        });
  }

  /** Ends on the loop with another thread's answer, or with DEADLINE_EXCEEDED. */
  public static <T> CompletionStage<T> onLoop(
      EventLoop loop, Duration limit, CompletionStage<T> answer) {
    return within(
        loop,
        limit,
        answer.whenCompleteAsync((_, _) -> {}, loop),
        () -> new KurveException(ErrorCode.DEADLINE_EXCEEDED, "no answer in time", "try again"));
  }
}
