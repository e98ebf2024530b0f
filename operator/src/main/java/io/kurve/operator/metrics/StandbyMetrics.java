package io.kurve.operator.metrics;

import io.kurve.core.unit.TimeSpan;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.kubernetes.Owned;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** How far each standby is behind until its promotion begins, and whether it can be promoted. */
final class StandbyMetrics {
  /** The two sites' clocks may differ by this much without an alert. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  private StandbyMetrics() {}

  static List<Collector.MetricFamilySamples> of(List<KurveRestore> standbys, Instant now) {
    List<String> keys = List.of("kurve_cluster", "restore");
    GaugeMetricFamily ages =
        new GaugeMetricFamily(
            "kurve_standby_age_seconds",
            "The age of the standby's oldest data; negative if a backup's time lies in the future",
            keys);
    GaugeMetricFamily limits =
        new GaugeMetricFamily(
            "kurve_standby_max_age_seconds", "The age above which the standby is too old", keys);
    GaugeMetricFamily promotable =
        new GaugeMetricFamily(
            "kurve_standby_promotable",
            "1 unless something holds up the standby's promotion",
            keys);
    for (KurveRestore standby : standbys) {
      List<String> labels = List.of(standby.getSpec().cluster(), Owned.name(standby));
      promotable.addMetric(labels, isPromotable(standby) ? 1 : 0);
      if (standby.getStatus() == null || standby.getStatus().promotionStarted() == null) {
        ages.addMetric(labels, (double) ageSeconds(standby, now));
        limits.addMetric(
            labels,
            (double)
                TimeSpan.parse(Objects.requireNonNull(standby.getSpec().standby()).maxAge())
                    .toSeconds());
      }
    }
    return List.of(ages, limits, promotable);
  }

  /** A standby that an earlier release has promoted lacks the condition. */
  private static boolean isPromotable(KurveRestore standby) {
    KurveRestore.Status status = standby.getStatus();
    return status != null
        && (status.phase() == KurveRestore.Phase.Completed
            || status.conditions().stream()
                .anyMatch(one -> one.type().equals(KurveRestore.PROMOTABLE) && one.holds()));
  }

  /** A claim or a standby without any data must become too old as well. */
  private static long ageSeconds(KurveRestore standby, Instant now) {
    List<Instant> times =
        Optional.ofNullable(standby.getStatus())
            .map(KurveRestore.Status::claims)
            .orElse(List.of())
            .stream()
            .filter(claim -> claim.phase() != KurveRestore.Phase.Skipped)
            .map(claim -> Instant.parse(Objects.requireNonNullElse(claim.taken(), claim.found())))
            .sorted()
            .toList();
    if (!times.isEmpty() && times.getLast().isAfter(now.plus(MAX_CLOCK_SKEW))) {
      return Duration.between(times.getLast(), now).toSeconds();
    }
    Instant oldest =
        times.isEmpty()
            ? Instant.parse(standby.getMetadata().getCreationTimestamp())
            : times.getFirst();
    return Math.max(0, Duration.between(oldest, now).toSeconds());
  }
}
