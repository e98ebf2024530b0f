package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.consensus.jraft.PinnedCheckpoints.Follower;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class PinnedCheckpointsTest {
  private final PinnedCheckpoints pinnedCheckpoints = new PinnedCheckpoints();

  private static List<Follower> at(long... next) {
    return LongStream.of(next).mapToObj(one -> new Follower(one, Duration.ofSeconds(1))).toList();
  }

  @Test
  void rule12WhoFetchesACheckpointKeepsTheLogBehindIt() {
    assertThat(pinnedCheckpoints.need(100, at(1L))).as("nobody fetches").isFalse();
    pinnedCheckpoints.lent(100);
    assertThat(pinnedCheckpoints.need(100, at(1L))).isTrue();
    pinnedCheckpoints.returned();
    assertThat(pinnedCheckpoints.need(100, at(101L))).as("installed, to go on").isTrue();
    assertThat(pinnedCheckpoints.need(100, at(102L))).as("it goes on").isFalse();
    assertThat(pinnedCheckpoints.need(100, at(101L))).as("another one that lags").isFalse();
  }

  @Test
  void oneThatDiedRightAfterItsInstallKeepsNothingForLong() {
    pinnedCheckpoints.lent(100);
    pinnedCheckpoints.returned();
    assertThat(pinnedCheckpoints.need(100, List.of(new Follower(101, Duration.ofSeconds(30)))))
        .isTrue();
    assertThat(pinnedCheckpoints.need(100, List.of(new Follower(101, Duration.ofSeconds(31)))))
        .isFalse();
  }

  @Test
  void rule12AFailedInstallKeepsNothing() {
    pinnedCheckpoints.lent(100);
    pinnedCheckpoints.returned();
    assertThat(pinnedCheckpoints.need(100, at(1L))).isFalse();
  }

  @Test
  void rule12TheOldestOfTwoCounts() {
    pinnedCheckpoints.lent(100);
    pinnedCheckpoints.lent(120);
    pinnedCheckpoints.returned();
    assertThat(pinnedCheckpoints.need(120, at(1L, 122L))).isTrue();
    pinnedCheckpoints.returned();
    assertThat(pinnedCheckpoints.need(140, at(110L, 142L))).isTrue();
    assertThat(pinnedCheckpoints.need(140, at(142L, 142L))).isFalse();
  }
}
