package io.kurve.cli.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** How often a feed asks its source, and what it keeps. */
class FeedTest {
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger reads = new AtomicInteger();
  private volatile Supplier<Object> answer = () -> "first";
  private final Feed feed =
      new Feed(
          new Feed.Source(
              "disks",
              Duration.ofSeconds(30),
              () -> {
                reads.incrementAndGet();
                return answer.get();
              }),
          nanos::get);

  private Feed.State after(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
    feed.refreshIfDue().join();
    return feed.state(Set.of(), cure -> cure);
  }

  @Test
  void theSourceIsReadOnceInAnIntervalAndAKnownVersionIsNotSentAgain() {
    Set<String> known = Set.of(after(0).version().orElseThrow());
    assertThat(after(29).ageMs()).contains(29_000L);
    assertThat(reads).hasValue(1);
    assertThat(feed.state(known, cure -> cure).data()).isEmpty();

    answer = () -> "second";
    assertThat(after(1).ageMs()).contains(0L);
    assertThat(feed.state(known, cure -> cure).data()).contains("second");
  }

  @Test
  void aHangingSourceIsNotAskedAgain() {
    CompletableFuture<Object> late = new CompletableFuture<>();
    answer = late::join;
    CompletableFuture<Void> first = feed.refreshIfDue();
    nanos.addAndGet(Duration.ofMinutes(5).toNanos());
    CompletableFuture<Void> second = feed.refreshIfDue();
    assertThat(feed.state(Set.of(), cure -> cure).waitingMs()).isEqualTo(300_000L);
    late.complete("late");
    CompletableFuture.allOf(first, second).join();

    assertThat(reads).hasValue(1);
    assertThat(feed.state(Set.of(), cure -> cure).ageMs()).contains(300_000L);
  }

  @Test
  void aFailureKeepsTheLastAnswerAndIsRetriedSoon() {
    var _ = after(0);
    answer =
        () -> {
          throw new KurveException(ErrorCode.UNAVAILABLE, "it is down", "start it");
        };
    Feed.State failed = after(30);
    assertThat(failed.data()).contains("first");
    assertThat(failed.ageMs()).contains(30_000L);
    assertThat(failed.problem())
        .contains(new Feed.Problem(ErrorCode.UNAVAILABLE, "it is down", "start it"));

    answer = () -> "second";
    assertThat(after(3).problem()).isPresent();
    assertThat(after(1).problem()).isEmpty();
  }

  @Test
  void aBugInASourceIsShownAsItsProblem() {
    answer =
        () -> {
          throw new IllegalStateException("a bug");
        };

    assertThat(after(0).problem().orElseThrow().text()).contains("internal error", "a bug");
  }
}
