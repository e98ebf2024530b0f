package io.kurve.core.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class StagesTest {
  private static final Duration LONG = Duration.ofHours(1);

  @Test
  void aStageEndsWithAResultOrWithAFailure() {
    assertThat(Stages.ends(CompletableFuture.completedStage(1), LONG)).isTrue();
    assertThat(Stages.ends(CompletableFuture.failedStage(new IllegalStateException()), LONG))
        .isTrue();
    assertThat(Stages.ends(CompletableFuture.runAsync(Thread::yield), LONG)).isTrue();
  }

  @Test
  void waitsThatTimeOutLeaveNothingInTheStage() {
    CompletableFuture<Boolean> stopping = new CompletableFuture<>();
    for (int wait = 0; wait < 100; wait++) {
      assertThat(Stages.ends(stopping, Duration.ofMillis(1))).isFalse();
    }
    // The timer's thread may still be removing the last wait.
    assertThat(stopping.getNumberOfDependents()).isLessThan(10);
  }
}
