package io.kurve.core.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  private static final Duration FIRST = Duration.ofNanos(100);
  private static final Duration MAX = Duration.ofNanos(300);

  private record Draws(LongUnaryOperator below) implements RandomSource {
    @Override
    public long nextLong() {
      return nextLong(Long.MAX_VALUE);
    }

    @Override
    public long nextLong(long bound) {
      return below.applyAsLong(bound);
    }
  }

  @Test
  void delaysSpanTheUpperHalfOfACeilingThatDoublesUpToTheMaximum() {
    Draws lowest = new Draws(_ -> 0);
    Draws highest = new Draws(bound -> bound - 1);

    assertThat(nanos(Backoff.inclusive(lowest, FIRST, MAX))).containsExactly(50L, 100L, 150L);
    assertThat(nanos(Backoff.inclusive(highest, FIRST, MAX))).containsExactly(100L, 200L, 300L);
    assertThat(nanos(Backoff.exclusive(highest, FIRST, MAX))).containsExactly(99L, 199L, 299L);
  }

  private static List<Long> nanos(Backoff backoff) {
    return Stream.generate(backoff::next).limit(3).map(Duration::toNanos).toList();
  }
}
