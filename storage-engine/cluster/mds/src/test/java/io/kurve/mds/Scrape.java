package io.kurve.mds;

import io.kurve.mds.metrics.ClusterFigures;
import io.kurve.mds.metrics.ClusterMetrics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The cluster's gauges at an MDS, by {@code name{value,value}}. A repeated series fails. */
final class Scrape {
  private Scrape() {}

  static Map<String, Double> of(TestCluster cluster) {
    return of(cluster.await(cluster.mds.figures()));
  }

  static Map<String, Double> of(Optional<ClusterFigures> figures) {
    return new ClusterMetrics(() -> CompletableFuture.completedStage(figures))
        .collect().stream()
            .flatMap(family -> family.samples.stream())
            .collect(
                Collectors.toMap(
                    sample ->
                        sample.labelValues.isEmpty()
                            ? sample.name
                            : sample.name + "{" + String.join(",", sample.labelValues) + "}",
                    sample -> sample.value));
  }
}
