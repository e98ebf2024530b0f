package io.kurve.mds.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.testkit.time.ManualEventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class TimeoutsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final KurveException late = new KurveException(ErrorCode.UNAVAILABLE, "late", "repeat");
  private final ManualEventLoop loop = new ManualEventLoop();
  private final CompletableFuture<String> work = new CompletableFuture<>();

  @Test
  void aCallerGetsTheResultOrTheFailureAndItsTimerEnds() {
    CompletableFuture<String> answer = await(work);
    work.complete("done");
    KurveException failure = new KurveException(ErrorCode.FENCED, "fenced", "attach again");

    assertThat(answer).isCompletedWithValue("done");
    assertThat(await(CompletableFuture.failedStage(failure)).exceptionNow()).isSameAs(failure);
    assertThat(loop.pending()).isZero();
  }

  @Test
  void waitsThatTimeOutLeaveNothingInTheStage() {
    CompletableFuture<String> first = await(work);
    loop.advance(TIMEOUT.dividedBy(2));
    CompletableFuture<String> second = await(work);
    loop.advance(TIMEOUT.dividedBy(2));

    assertThat(first.exceptionNow()).isSameAs(late);
    assertThat(work.getNumberOfDependents()).isEqualTo(1);

    work.complete("done");
    assertThat(second).isCompletedWithValue("done");
  }

  private CompletableFuture<String> await(CompletionStage<String> stage) {
    return Timeouts.within(loop, TIMEOUT, stage, () -> late).toCompletableFuture();
  }
}
