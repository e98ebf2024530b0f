package io.kurve.chunkserver.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk in virtual time, on which rebuild traffic slows client requests down. */
class RebuildThrottleTest {
  private static final long MIB = 1L << 20;
  private static final long FETCH_BYTES = MIB / 4;
  private static final long SECOND = 1_000_000_000;

  /** The disk manages 1000 MiB/s. */
  private static final long FETCH_NANOS = 250_000;

  private final SplittableRandom random = new SplittableRandom(1);
  private long now = Long.MAX_VALUE / 2;
  private final RebuildThrottle throttle = new RebuildThrottle(() -> now);
  private LongConsumer observer = throttle::requestTook;
  private Function<Long, Duration> transfer = throttle::beforeReceiving;
  private long requestNanos = 100_000;

  /** How many times longer a request takes for each 100 MiB/s of the last tenth of a second. */
  private double contention = 0.5;

  private record Result(long p99Nanos, long mibPerSecond) {}

  private Result run(int seconds, boolean clients, boolean rebuild) {
    long end = now + seconds * SECOND;
    long nextRequest = clients ? now : end;
    long nextFetch = rebuild ? now : end;
    long bytes = 0;
    double recentBytes = 0;
    List<Long> latencies = new ArrayList<>();
    while (Math.min(nextRequest, nextFetch) < end) {
      long next = Math.min(nextRequest, nextFetch);
      recentBytes *= Math.exp((now - next) / (SECOND / 10.0));
      now = next;
      if (now == nextFetch) {
        nextFetch = now + transfer.apply(FETCH_BYTES).toNanos() + FETCH_NANOS;
        bytes += FETCH_BYTES;
        recentBytes += FETCH_BYTES;
      } else {
        double slowdown = 1 + contention * recentBytes / (10 * MIB);
        long took = (long) (requestNanos * (1 + random.nextExponential()) * slowdown);
        observer.accept(took);
        latencies.add(took);
        nextRequest = now + SECOND / 1000;
      }
    }
    now = end;
    latencies.sort(null);
    return new Result(
        latencies.isEmpty() ? 0 : latencies.get(latencies.size() * 99 / 100),
        bytes / MIB / seconds);
  }

  @Test
  void withoutClientsARebuildIsAsFastAsTheDisk() {
    assertThat(run(20, false, true).mibPerSecond()).isGreaterThan(950);
  }

  @ParameterizedTest
  @ValueSource(strings = {"target", "source", "follower"})
  void theClientsP99AtMostDoublesAndTheRebuildTakesWhatIsLeft(String role) {
    transfer = role.equals("source") ? throttle::beforeSending : throttle::beforeReceiving;
    observer = role.equals("follower") ? throttle::logWriteTook : throttle::requestTook;
    Result alone = run(10, true, false);
    Result both = run(120, true, true);

    System.out.printf("%s: alone %s, with a rebuild %s%n", role, alone, both);
    assertThat(both.p99Nanos()).isLessThan(2 * alone.p99Nanos());
    assertThat(both.mibPerSecond()).isGreaterThan(60);
  }

  @Test
  void clientsThatAreNotDisturbedDoNotSlowTheRebuild() {
    contention = 0;
    run(30, true, true);
    assertThat(run(60, true, true).mibPerSecond()).isGreaterThan(850);
  }

  @Test
  void aRebuildYieldsToClientsThatComeAndSpeedsUpWhenTheyLeave() {
    Result alone = run(10, true, false);
    run(30, false, true);
    run(5, true, true);
    assertThat(run(30, true, true).p99Nanos()).isLessThan(2 * alone.p99Nanos());
    run(6, false, true);
    assertThat(run(10, false, true).mibPerSecond()).isGreaterThan(950);
  }

  @Test
  void aHeavierClientLoadIsNotBlamedOnTheRebuildForLong() {
    contention = 0;
    run(30, true, true);
    requestNanos *= 20;
    run(40, true, true);
    assertThat(run(30, true, true).mibPerSecond()).isGreaterThan(850);
  }

  @Test
  void clientsThatSufferFromAnyTrafficDoNotStarveTheRebuild() {
    contention = 100;
    run(10, true, false);
    assertThat(run(120, true, true).mibPerSecond()).isBetween(14L, 20L);
  }

  @Test
  void theLimitAppliesAtOnceToWhatTheDiskReceives() {
    throttle.limitReceiving(100 * MIB);
    run(1, false, true);
    assertThat(run(10, false, true).mibPerSecond()).isBetween(99L, 100L);
    throttle.limitReceiving(MIB);
    assertThat(run(10, false, true).mibPerSecond()).isEqualTo(1);

    transfer = throttle::beforeSending;
    assertThat(run(10, false, true).mibPerSecond()).isGreaterThan(950);
    transfer = throttle::beforeReceiving;
    throttle.limitReceiving(0);
    assertThat(run(10, false, true).mibPerSecond()).isGreaterThan(950);
  }

  @Test
  void concurrentTransfersShareTheLimitAndUnusedTimeIsNotSavedUp() {
    throttle.limitReceiving(MIB);
    now += 3600 * SECOND;
    assertThat(throttle.beforeReceiving(MIB)).isZero();
    assertThat(throttle.beforeReceiving(MIB / 2)).isEqualTo(Duration.ofSeconds(1));
    assertThat(throttle.beforeReceiving(MIB)).isEqualTo(Duration.ofMillis(1500));
  }
}
