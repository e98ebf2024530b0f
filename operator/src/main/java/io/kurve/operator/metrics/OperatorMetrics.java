package io.kurve.operator.metrics;

import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveSchedule.ClaimStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.metrics.Inventory.Binding;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Exports the last inventory, so a scrape calls no server. The ages keep growing while the API
 * server is down. Only the leading operator takes inventories.
 */
public final class OperatorMetrics extends Collector {
  private final InstantSource clock;
  private volatile Inventory inventory = Inventory.EMPTY;

  public OperatorMetrics(InstantSource clock) {
    this.clock = clock;
  }

  /** From one thread. Returns the new inventory. */
  public Inventory update(UnaryOperator<Inventory> next) {
    Inventory updated = next.apply(inventory);
    inventory = updated;
    return updated;
  }

  @Override
  public List<MetricFamilySamples> collect() {
    Inventory now = inventory;
    List<KurveSchedule> schedules =
        now.schedules().stream().filter(one -> one.getSpec().backups() != null).toList();
    GaugeMetricFamily limits =
        new GaugeMetricFamily(
            "kurve_backup_max_age_seconds",
            "The age above which the schedule's backups are too old",
            List.of("kurve_cluster", "schedule"));
    GaugeMetricFamily copies =
        new GaugeMetricFamily(
            "kurve_backup_metadata_age_seconds",
            "The time since the schedule last copied the metadata",
            List.of("kurve_cluster", "schedule"));
    for (KurveSchedule schedule : schedules) {
      List<String> labels = List.of(schedule.getSpec().cluster(), Owned.name(schedule));
      Optional.ofNullable(schedule.getSpec().backups())
          .ifPresent(backups -> limits.addMetric(labels, (double) backups.ageLimit().toSeconds()));
      Optional<String> copied =
          Optional.ofNullable(schedule.getStatus()).map(KurveSchedule.Status::lastMetadataCopy);
      copies.addMetric(labels, secondsSince(copied.map(Instant::parse).orElse(created(schedule))));
    }
    return Stream.concat(
            Stream.of(
                claims(now),
                backupAges(schedules, now.bindings()),
                limits,
                copies,
                verifications(schedules),
                emptySelections(now.schedules())),
            StandbyMetrics.of(now.standbys(), clock.instant()).stream())
        .toList();
  }

  private static GaugeMetricFamily emptySelections(List<KurveSchedule> schedules) {
    GaugeMetricFamily empty =
        new GaugeMetricFamily(
            "kurve_schedule_selects_nothing",
            "1 if the schedule selects no claim, or has an invalid namespace pattern",
            List.of("kurve_cluster", "schedule"));
    for (KurveSchedule schedule : schedules) {
      Optional.ofNullable(schedule.getStatus())
          .map(KurveSchedule.Status::conditions)
          .map(
              conditions -> conditions.stream().anyMatch(one -> one.reason() == Reason.NotSelected))
          .ifPresent(nothing ->
              empty.addMetric(
                  List.of(schedule.getSpec().cluster(), Owned.name(schedule)), nothing ? 1 : 0));
    }
    return empty;
  }

  private static GaugeMetricFamily verifications(List<KurveSchedule> schedules) {
    GaugeMetricFamily failed =
        new GaugeMetricFamily(
            "kurve_backup_verification_failed_claims",
            "The number of claims whose last verification has failed",
            List.of("kurve_cluster", "schedule"));
    for (KurveSchedule schedule : schedules) {
      if (Objects.requireNonNull(schedule.getSpec().backups()).verify()) {
        long claims =
            claimsOf(schedule).stream()
                .flatMap(claim -> Stream.ofNullable(claim.lastVerification()))
                .filter(last -> !last.passed())
                .count();
        failed.addMetric(
            List.of(schedule.getSpec().cluster(), Owned.name(schedule)), (double) claims);
      }
    }
    return failed;
  }

  private static GaugeMetricFamily claims(Inventory inventory) {
    GaugeMetricFamily claims =
        new GaugeMetricFamily(
            "kurve_volume_claim_info",
            "Always 1; the labels name the volume's claim",
            List.of("kurve_cluster", "volume", "claim_namespace", "claim"));
    inventory
        .names()
        .forEach((cluster, names) -> {
          for (Binding binding : inventory.bindings()) {
            String volume = names.get(binding.handle());
            if (volume != null) {
              claims.addMetric(List.of(cluster, volume, binding.namespace(), binding.claim()), 1);
            }
          }
        });
    return claims;
  }

  /** A status lists a deleted claim until the next run, so only bound claims count. */
  private GaugeMetricFamily backupAges(List<KurveSchedule> schedules, List<Binding> bindings) {
    GaugeMetricFamily ages =
        new GaugeMetricFamily(
            "kurve_backup_age_seconds",
            "The time since the claim's last complete backup",
            List.of("kurve_cluster", "schedule", "claim_namespace", "claim"));
    Map<String, List<Binding>> byHandle =
        bindings.stream().collect(Collectors.groupingBy(Binding::handle));
    for (KurveSchedule schedule : schedules) {
      for (ClaimStatus claim : claimsOf(schedule)) {
        Optional.ofNullable(claim.handle()).map(byHandle::get).orElse(List.of()).stream()
            .filter(one ->
                one.namespace().equals(claim.namespace()) && one.claim().equals(claim.name()))
            .forEach(binding ->
                ages.addMetric(
                    List.of(
                        schedule.getSpec().cluster(),
                        Owned.name(schedule),
                        claim.namespace(),
                        claim.name()),
                    secondsSince(lastBackup(schedule, claim, binding))));
      }
    }
    return ages;
  }

  private static List<ClaimStatus> claimsOf(KurveSchedule schedule) {
    return schedule.getStatus() == null ? List.of() : schedule.getStatus().claims();
  }

  /** A claim without any backup must become too old as well. */
  private static Instant lastBackup(KurveSchedule schedule, ClaimStatus claim, Binding binding) {
    return claim
        .timeOfLastBackup()
        .orElseGet(() -> Collections.max(List.of(created(schedule), binding.created())));
  }

  private static Instant created(KurveSchedule schedule) {
    return Instant.parse(schedule.getMetadata().getCreationTimestamp());
  }

  private double secondsSince(Instant time) {
    return (double) Math.max(0, Duration.between(time, clock.instant()).toSeconds());
  }
}
