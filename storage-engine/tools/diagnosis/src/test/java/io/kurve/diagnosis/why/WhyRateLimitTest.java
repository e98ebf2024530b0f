package io.kurve.diagnosis.why;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class WhyRateLimitTest extends KubernetesFixture {
  @Test
  void aThrottledVolumeIsAProblemOnlyOfItsClaim() throws IOException {
    mdsAlsoLists(
        "{limits: [{name: pvc-1, iops_limit: 50, bandwidth_limit_bytes: 0, throttled: true}]}");

    assertThat(codes(why("pvc/data"))).containsExactly("RATE_LIMITED");
    assertThat(why().text()).contains("50 IOPS, throttled now", "No problem found");
  }

  @Test
  void aLimitThatIsNotReachedIsOnlyShown() throws IOException {
    mdsAlsoLists(
        "{limits: [{name: pvc-1, iops_limit: 0, bandwidth_limit_bytes: 1048576}, {name: other, iops_limit: 5, bandwidth_limit_bytes: 0, throttled: true}]}");

    assertThat(why("pvc/data").text()).contains("1 MiB/s, not reached", "No problem found");
  }
}
