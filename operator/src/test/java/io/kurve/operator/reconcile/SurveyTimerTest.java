package io.kurve.operator.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class SurveyTimerTest {
  @Test
  void thePauseGrowsWithTheNumberOfVolumes() {
    SurveyTimer timer = new SurveyTimer(Duration.ofSeconds(10));
    assertThat(timer.isDue(Instant.EPOCH)).isTrue();

    timer.surveyed(Instant.EPOCH, 10_000);

    assertThat(timer.isDue(Instant.ofEpochSecond(109))).isFalse();
    assertThat(timer.isDue(Instant.ofEpochSecond(110))).isTrue();
  }
}
