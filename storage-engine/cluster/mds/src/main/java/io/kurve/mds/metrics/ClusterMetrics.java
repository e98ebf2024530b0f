package io.kurve.mds.metrics;

import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.mds.health.ReasonCode;
import io.prometheus.client.Collector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Exports the cluster's figures while this MDS leads. Nothing is kept between scrapes, so a standby
 * has no stale series, and neither has a deleted volume.
 */
public final class ClusterMetrics extends Collector {
  /** Half of Prometheus' default timeout, so that a late census costs no other metric. */
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  private final Supplier<CompletionStage<Optional<ClusterFigures>>> source;

  public ClusterMetrics(Supplier<CompletionStage<Optional<ClusterFigures>>> source) {
    this.source = source;
  }

  @Override
  public List<MetricFamilySamples> collect() {
    CompletionStage<Optional<ClusterFigures>> asked = source.get();
    Optional<ClusterFigures> figures =
        Stages.ends(asked, DEADLINE) ? Stages.await(asked) : Optional.empty();
    Gauges gauges = new Gauges();
    gauges.add(
        "kurve_mds_leader",
        "1 if this MDS leads and exports the cluster's figures, else 0",
        figures.isPresent() ? 1 : 0);
    figures.ifPresent(known -> addHealth(gauges, known.status()));
    figures
        .flatMap(ClusterFigures::details)
        .ifPresent(details -> {
          PoolMetrics.add(gauges, details);
          ScrubMetrics.add(gauges, details.scrub());
          VolumeMetrics.add(gauges, details);
        });
    return gauges.families();
  }

  private static void addHealth(Gauges gauges, ClusterStatus status) {
    gauges.add("kurve_cluster_health", "0 ok, 1 degraded, 2 stalled", number(status.health()));
    gauges
        .rows(
            List.of(ReasonCode.values()),
            List.of("code", "health"),
            code -> List.of(code.name(), Gauges.label(code.health())))
        .add(
            "kurve_cluster_reasons",
            "How many reasons in the cluster's status have this code",
            code ->
                (double)
                    status.reasons().stream()
                        .filter(one -> one.code().equals(code.name()))
                        .count());
  }

  static int number(Health health) {
    return switch (health) {
      case OK -> 0;
      case DEGRADED -> 1;
      case STALLED -> 2;
    };
  }
}
