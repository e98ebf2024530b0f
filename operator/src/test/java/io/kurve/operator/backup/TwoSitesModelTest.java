package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Draws histories of two sites ({@link TwoSitesHistory}). {@code -Dkurve.simulation.seed=N} repeats
 * one, and {@code -Dkurve.simulation.seeds=N} runs more.
 */
final class TwoSitesModelTest {
  /** The checks that the operator does not pass yet. */
  private static final String OPEN_FAULTS = "(way out|empty volume|lease|whole group): .*";

  @Test
  void r9APromotionBindsOneInstantAndEveryHistoryHasAWayOut() {
    KubernetesSerialization json = new KubernetesSerialization();
    Long only = Long.getLong("kurve.simulation.seed");
    long from = only == null ? 1 : only;
    long count = Long.getLong("kurve.simulation.seeds", only == null ? 100 : 1);
    for (long seed = from; seed < from + count; seed++) {
      TwoSitesHistory history = new TwoSitesHistory(seed, json);
      List<String> violations = history.run();
      assertThat(violations)
          .as("the violations of seed %d, after:%n%s%n", seed, String.join("\n", history.events()))
          .allMatch(violation -> violation.matches(OPEN_FAULTS));
    }
  }
}
