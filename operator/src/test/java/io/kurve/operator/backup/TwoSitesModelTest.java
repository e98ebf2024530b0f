package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Draws histories of two sites ({@link TwoSitesHistory}). {@code -Dkurve.simulation.seed=N} repeats
 * one, and {@code -Dkurve.simulation.seeds=N} runs more.
 */
final class TwoSitesModelTest {
  private static final int SEEDS = 100;
  private static final List<String> RARE_EVENTS =
      List.of(TwoSitesHistory.BATCH_DIES, TwoSitesHistory.PROMOTION_DURING_BATCH);

  /** Every pass reads and writes the same few records, which would take most of the test's time. */
  static final class CachingJson extends KubernetesSerialization {
    private final Map<String, Object> parsed = new HashMap<>();
    private final Map<Object, String> written = new HashMap<>();

    @Override
    public <T> T unmarshal(String text, Class<T> type) {
      return type.cast(parsed.computeIfAbsent(text, _ -> super.unmarshal(text, type)));
    }

    @Override
    public <T> String asJson(T object) {
      return written.computeIfAbsent(object, super::asJson);
    }
  }

  @Test
  void r9APromotionBindsOneInstantAndEveryHistoryHasAWayOut() {
    KubernetesSerialization json = new CachingJson();
    Long only = Long.getLong("kurve.simulation.seed");
    long from = only == null ? 1 : only;
    long count = Long.getLong("kurve.simulation.seeds", only == null ? SEEDS : 1);
    Set<String> events = new HashSet<>();
    for (long seed = from; seed < from + count; seed++) {
      TwoSitesHistory history = new TwoSitesHistory(seed, json);
      List<String> violations = history.run();
      assertThat(violations)
          .as("the violations of seed %d, after:%n%s%n", seed, String.join("\n", history.events()))
          .isEmpty();
      history.events().stream().filter(RARE_EVENTS::contains).forEach(events::add);
    }
    if (count >= SEEDS) {
      assertThat(events).containsAll(RARE_EVENTS);
    }
  }
}
