package io.kurve.dist;

import static io.kurve.dist.MetricsReference.found;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the names in docs/reference/metrics.md with the sources. MetricsIT compares types and
 * labels.
 */
final class MetricsReferenceTest {
  private static final Path MONITORING = Page.ROOT.resolve("charts/kurve/monitoring");
  private static final Set<String> LABELS = Set.of("kurve_cluster", "kurve_role");

  @Test
  void thePageHasExactlyTheMetricsOfTheSources() throws IOException {
    Set<String> defined = new TreeSet<>();
    for (Path file : TidyTest.javaFiles("main")) {
      // The library adds _total to a counter's name if it is missing.
      defined.addAll(found("\"(kurve_\\w+?)(?:_total)?\"", Files.readString(file)));
    }
    defined.removeAll(LABELS);

    assertThat(MetricsReference.all().keySet())
        .map(name -> name.replaceFirst("_total$", ""))
        .contains("kurve_cluster_health", "kurve_pool_capacity_bytes")
        .containsExactlyInAnyOrderElementsOf(defined);
  }

  @Test
  void thePageHasExactlyTheRecordedSeries() throws IOException {
    assertThat(found("(?m)^\\| `(kurve:[\\w:]+)`", MetricsReference.page().text()))
        .containsExactlyInAnyOrderElementsOf(recorded());
  }

  @ParameterizedTest
  @ValueSource(strings = {"rules.yaml", "dashboard.json"})
  void everySeriesThatIsQueriedExists(String file) throws IOException {
    List<String> known = new ArrayList<>(recorded());
    known.addAll(LABELS);
    MetricsReference.all()
        .forEach((name, metric) ->
            known.addAll(
                metric.type().equals("histogram")
                    ? List.of(name + "_bucket", name + "_sum", name + "_count")
                    : List.of(name)));

    assertThat(found("\\b(kurve[_:][\\w:]*\\w)", Files.readString(MONITORING.resolve(file))))
        .isNotEmpty()
        .isSubsetOf(known);
  }

  private static Set<String> recorded() throws IOException {
    return Set.copyOf(found("record: (\\S+)", Files.readString(MONITORING.resolve("rules.yaml"))));
  }
}
