package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class WriteLatencyTest {
  private static final Duration FAST = Duration.ofMillis(2);
  private static final Duration SLOW = Duration.ofMillis(250);

  private long nowNanos;
  private final WriteLatency latency = new WriteLatency(() -> nowNanos);

  private void write(Duration each, int seconds) {
    for (long left = Duration.ofSeconds(seconds).dividedBy(each); left > 0; left--) {
      nowNanos += each.toNanos();
      latency.writeTook(each.toNanos());
    }
  }

  @Test
  void slowWritesCountAfterHalfAMinuteAndUntilOneWindowIsFast() {
    write(SLOW, 29);
    assertThat(latency.sustained()).isZero();
    write(SLOW, 1);
    assertThat(latency.sustained()).isEqualTo(SLOW);
    write(FAST, 10);
    assertThat(latency.sustained()).isEqualTo(FAST);
  }

  @Test
  void oneLongStallDoesNotCount() {
    write(FAST, 30);
    write(Duration.ofSeconds(60), 60);
    assertThat(latency.sustained()).isEqualTo(FAST);
  }

  @Test
  void anIdleDiskIsMeasuredAnew() {
    write(SLOW, 35);
    nowNanos += Duration.ofMinutes(2).toNanos();
    assertThat(latency.sustained()).isZero();
    write(SLOW, 29);
    assertThat(latency.sustained()).isZero();
  }
}
