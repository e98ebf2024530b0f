package io.kurve.operator.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StandbyMetricsTest {
  /** The age and the limit, in minutes. */
  private static List<Double> values(String status) {
    return samples(status, ".*_seconds").stream().map(seconds -> seconds / 60).toList();
  }

  /** At minute 30. In the status, "@MM" is a time. */
  private static List<Double> samples(String status, String names) {
    String text =
        "metadata: {name: site, creationTimestamp: @00}\nspec: {cluster: kurve, standby: {maxAge: 5m}}\nstatus: "
            + status.replaceFirst("^\\{(?!conditions)", "{conditions: [], ");
    KurveRestore standby =
        new KubernetesSerialization()
            .unmarshal(text.replaceAll("@(\\d\\d)", "'2030-01-01T00:$1:00Z'"), KurveRestore.class);
    return StandbyMetrics.of(List.of(standby), Instant.parse("2030-01-01T00:30:00Z")).stream()
        .flatMap(family -> family.samples.stream())
        .filter(sample -> sample.name.matches(names))
        .map(sample -> sample.value)
        .toList();
  }

  @Test
  void theAgeIsThatOfTheOldestFollowedClaim() {
    assertThat(values("null")).containsExactly(30.0, 5.0);
    assertThat(values("{claims: [{taken: @28}, {taken: @27}, {taken: @01, phase: Skipped}]}"))
        .startsWith(3.0);
    assertThat(values("{claims: [{taken: @28}, {found: @10}]}")).startsWith(20.0);
    assertThat(values("{claims: [{taken: @28}, {taken: @50}]}")).startsWith(-20.0);
    assertThat(values("{promotionStarted: @29}")).isEmpty();
  }

  @Test
  void aStandbyIsPromotableOnlyIfItsStatusSaysSo() {
    String name = "kurve_standby_promotable";
    String status = "{conditions: [{type: Promotable, status: '%s'}], promotionStarted: @29}";

    assertThat(samples("null", name)).containsExactly(0.0);
    assertThat(samples(status.formatted("False"), name)).containsExactly(0.0);
    assertThat(samples(status.formatted("True"), name)).containsExactly(1.0);
    assertThat(samples("{phase: Completed}", name)).containsExactly(1.0);
  }
}
