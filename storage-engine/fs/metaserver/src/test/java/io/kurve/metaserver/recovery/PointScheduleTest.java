package io.kurve.metaserver.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class PointScheduleTest {
  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private final PointSchedule schedule = new PointSchedule(() -> now, now);

  private void pass(long minutes) {
    now = now.plus(Duration.ofMinutes(minutes));
  }

  @Test
  void aPointIsDueAfterAnHourOnlyIfFilesHaveChanged() {
    pass(59);
    assertThat(schedule.isDue()).isFalse();
    pass(1);
    assertThat(schedule.isDue()).isTrue();
    schedule.succeeded(schedule.attempting());

    pass(600);
    assertThat(schedule.isDue()).isFalse();
    schedule.changed();
    assertThat(schedule.isDue()).isTrue();
    assertThat(schedule.isOverdue()).isFalse();
  }

  @Test
  void aChangeDuringAPointNeedsTheNextOne() {
    schedule.changed();
    Instant attempt = schedule.attempting();
    schedule.changed();
    schedule.succeeded(attempt);
    assertThat(schedule.isDue()).isFalse();
    pass(60);
    assertThat(schedule.isDue()).isTrue();
  }

  @Test
  void failuresAreRetriedAndMakeThePointOverdueAfterAnotherHour() {
    pass(60);
    for (int minutes = 0; minutes < 60; minutes += 5) {
      assertThat(schedule.isDue()).isTrue();
      assertThat(schedule.isOverdue()).isFalse();
      var _ = schedule.attempting();
      schedule.failed();
      assertThat(schedule.isDue()).isFalse();
      pass(5);
    }
    assertThat(schedule.isOverdue()).isTrue();
    schedule.succeeded(schedule.attempting());
    assertThat(schedule.isOverdue()).isFalse();
  }

  @Test
  void anotherMetaserversPointCountsUnlessItIsFromTheFuture() {
    pass(600);
    schedule.found(now.minus(Duration.ofMinutes(10)));
    assertThat(schedule.isDue()).isFalse();
    schedule.found(now.plus(Duration.ofDays(365)));
    assertThat(schedule.isDue()).isTrue();
  }
}
