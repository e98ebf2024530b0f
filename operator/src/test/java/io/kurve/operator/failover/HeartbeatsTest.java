package io.kurve.operator.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.operator.failover.Heartbeats.Renewal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HeartbeatsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Map<String, Renewal> leases = new HashMap<>();
  private Heartbeats heartbeats = Heartbeats.NONE;
  private int now = 1000;

  /** Each live node renews every 10 s, at the second that its name gives. */
  private void run(int seconds, String... alive) {
    for (int end = now + seconds; now < end; ) {
      now++;
      for (String node : alive) {
        if (!leases.containsKey(node) || now % 10 == Integer.parseInt(node)) {
          leases.put(node, new Renewal("v" + now, Duration.ofSeconds(10)));
        }
      }
      heartbeats = heartbeats.next(leases, Duration.ofSeconds(now));
    }
  }

  @Test
  void aNodeIsSilentOnceItsLeaseIsUnchangedForTheTimeout() {
    run(30, "0", "4", "9");
    run(19, "4", "9");
    assertThat(heartbeats.silentNodes(TIMEOUT)).isEmpty();
    run(1, "4", "9");
    assertThat(heartbeats.silentNodes(TIMEOUT)).isEqualTo(Set.of("0"));
    assertThat(heartbeats.majorityOutlived("0")).isTrue();
    assertThat(heartbeats.isAlive("0")).isFalse();
    run(10, "0", "4", "9");
    assertThat(heartbeats.isAlive("0")).isTrue();
  }

  @Test
  void halfOfTheNodesFailingTogetherIsNeverTakenForOneFailure() {
    run(39, "0", "3", "6", "9");
    for (int second = 0; second < 60; second++) {
      run(1, "3", "6");
      assertThat(heartbeats.majorityOutlived("0")).isFalse();
      assertThat(heartbeats.majorityOutlived("9")).isFalse();
    }
  }

  @Test
  void aDeletedNodeIsSilentSinceItsLastRenewal() {
    run(30, "0", "4", "9");
    String version = heartbeats.version("0");
    run(5, "4", "9");
    leases.remove("0");
    run(14, "4", "9");
    assertThat(heartbeats.isSilent("0", TIMEOUT)).isFalse();
    run(1, "4", "9");
    assertThat(heartbeats.isSilent("0", TIMEOUT)).isTrue();
    assertThat(heartbeats.majorityOutlived("0")).isTrue();
    assertThat(heartbeats.version("0")).isEqualTo(version);

    run(1, "0", "4", "9");
    assertThat(heartbeats.isAlive("0")).as("back under the same name").isTrue();
    assertThat(heartbeats.vanished()).isEmpty();
  }

  @Test
  void aNodeThatWasDeletedEarlierIsSilentSinceTheObservationsBegan() {
    run(20, "4", "9");
    assertThat(heartbeats.isSilent("0", TIMEOUT)).isFalse();
    run(1, "4", "9");
    assertThat(heartbeats.isSilent("0", TIMEOUT)).isTrue();
    assertThat(heartbeats.majorityOutlived("0")).as("node 4 has yet to renew").isFalse();
    run(3, "4", "9");
    assertThat(heartbeats.majorityOutlived("0")).isTrue();

    now += 60;
    run(20, "4", "9");
    assertThat(heartbeats.isSilent("0", TIMEOUT)).as("after a gap").isFalse();
  }

  @Test
  void mostOfTheRemainingNodesMustOutliveADeletedNode() {
    run(30, "0", "1", "2", "4", "9");
    leases.keySet().removeAll(Set.of("0", "1", "2"));
    run(30, "4", "9");
    assertThat(heartbeats.majorityOutlived("0")).isTrue();
    run(30, "4");
    assertThat(heartbeats.majorityOutlived("0")).isFalse();

    run(3600, "4", "9");
    assertThat(heartbeats.vanished()).isEmpty();
    assertThat(heartbeats.isSilent("0", Duration.ofHours(1))).isTrue();
  }

  @Test
  void timeWithoutTheApiServerDoesNotCount() {
    run(30, "0", "4", "9");
    now += 60;
    assertThat(heartbeats.isCurrent(Duration.ofSeconds(now))).isFalse();
    run(19, "4", "9");
    assertThat(heartbeats.silentNodes(TIMEOUT)).isEmpty();
    assertThat(heartbeats.isAlive("0")).as("no renewal has been seen").isFalse();
  }
}
