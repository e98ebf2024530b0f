package io.kurve.operator.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.metrics.Inventory.Binding;
import io.prometheus.client.Collector.MetricFamilySamples.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OperatorMetricsTest {
  private static final Map<String, Map<String, String>> NAMES =
      Map.of("kurve", Map.of("a:1", "my_volume", "a:2", "pvc-2"), "other", Map.of("b:1", "pvc-3"));

  private static final String NIGHTLY =
      """
      metadata: {name: nightly, creationTimestamp: "2026-11-01T00:00:00Z"}
      spec: {cluster: kurve, backups: {objectStore: vault}}
      status:
        lastMetadataCopy: "2026-11-02T23:00:00Z"
        claims:
          - {namespace: shop, name: data, handle: "a:1", lastSuccess: {time: "2026-11-02T22:00:00Z"}}
          - {namespace: shop, name: new, handle: "a:2"}
          - {namespace: shop, name: deleted, handle: "a:3"}
          - {namespace: shop, name: files, state: NotBackedUp}
      """;

  private static final String TROUBLED =
      """
      metadata: {name: troubled, creationTimestamp: "2026-11-01T00:00:00Z"}
      spec: {cluster: kurve, backups: {objectStore: vault, verify: true}}
      status:
        conditions: [{type: Ready, reason: NotSelected}]
        claims:
          - {namespace: shop, name: damaged, lastVerification: {passed: false}}
          - {namespace: shop, name: intact, lastVerification: {passed: true}}
          - {namespace: shop, name: new}
      """;

  private final KubernetesSerialization yaml = new KubernetesSerialization();
  private Instant now = Instant.parse("2026-11-03T00:00:00Z");
  private final List<KurveRestore> standbys = new ArrayList<>();
  private final OperatorMetrics metrics = new OperatorMetrics(() -> now);

  @Test
  void aStandbyHasNoSeries() {
    assertThat(series()).isEmpty();
  }

  @Test
  void onlyBoundVolumesOfKnownClustersHaveAClaim() {
    take(
        Stream.of(
            volume("a:1", "data", "Bound"),
            volume("a:2", "deleted", "Released"),
            volume("b:1", "logs", "Bound"),
            volume("c:1", "unknown", "Bound"),
            volume("a:2", "foreign", "Bound").replace("csi.kurve.io", "other.example"),
            "spec: {local: {path: /dev/sda}}"));

    assertThat(series())
        .containsExactlyInAnyOrder(
            "kurve_volume_claim_info[kurve, my_volume, shop, data] 1",
            "kurve_volume_claim_info[other, pvc-3, shop, logs] 1");
  }

  @Test
  void aClaimWithoutABackupAgesFromItsCreation() {
    take(Stream.of(volume("a:1", "data", "Bound"), volume("a:2", "new", "Bound")), NIGHTLY);

    assertThat(series())
        .filteredOn(line -> line.startsWith("kurve_backup"))
        .containsExactlyInAnyOrder(
            "kurve_backup_age_seconds[kurve, nightly, shop, data] 7200",
            "kurve_backup_age_seconds[kurve, nightly, shop, new] 86400",
            "kurve_backup_metadata_age_seconds[kurve, nightly] 3600",
            "kurve_backup_max_age_seconds[kurve, nightly] 129600");
  }

  @Test
  void aSnapshotFromBeforeTheScheduleHadBackupsIsNoBackup() {
    take(
        Stream.of(volume("a:1", "data", "Bound")),
        NIGHTLY.replace("lastSuccess: {", "lastSuccess: {snapshotOnly: true, "));

    assertThat(series()).contains("kurve_backup_age_seconds[kurve, nightly, shop, data] 86400");
  }

  @Test
  void agesGrowWithoutANewInventory() {
    take(Stream.of(volume("a:1", "data", "Bound")), NIGHTLY);

    now = now.plusSeconds(5);

    assertThat(series()).contains("kurve_backup_age_seconds[kurve, nightly, shop, data] 7205");
  }

  @Test
  void aScheduleThatNeverRanAgesUnlessItOnlyTakesSnapshots() {
    take(
        Stream.of(),
        """
        metadata: {name: weekly, creationTimestamp: "2026-11-01T00:00:00Z"}
        spec: {cluster: kurve, backups: {objectStore: vault, maxAge: 8d}}
        """,
        NIGHTLY.replace(", backups: {objectStore: vault}", ""));

    assertThat(series())
        .containsExactlyInAnyOrder(
            "kurve_backup_metadata_age_seconds[kurve, weekly] 172800",
            "kurve_backup_max_age_seconds[kurve, weekly] 691200");
  }

  @Test
  void failedVerificationsAndEmptySelectionsAreCounted() {
    take(Stream.of(), TROUBLED);
    assertThat(series())
        .contains(
            "kurve_backup_verification_failed_claims[kurve, troubled] 1",
            "kurve_schedule_selects_nothing[kurve, troubled] 1");

    take(
        Stream.of(),
        TROUBLED.replace("NotSelected", "AsWanted").replaceFirst(", backups: [^}]*}", ""));
    assertThat(series()).containsExactly("kurve_schedule_selects_nothing[kurve, troubled] 0");
  }

  /** The process tests do this for the other servers. */
  @Test
  void theReferenceHasEachMetricWithItsLabels() throws IOException {
    standbys.add(
        yaml.unmarshal(
            "metadata: {name: site, creationTimestamp: '2030-01-01T00:00:00Z'}\nspec: {cluster: kurve, standby: {maxAge: 5m}}",
            KurveRestore.class));
    take(Stream.of(volume("a:1", "data", "Bound")), NIGHTLY, TROUBLED);

    assertThat(Files.readString(Path.of("../docs/reference/metrics.md")))
        .contains(
            metrics.collect().stream()
                .map(family -> family.samples.getFirst())
                .map(
                    one -> "`%s{%s}` | gauge".formatted(one.name, String.join(",", one.labelNames)))
                .toList());
  }

  private static String volume(String handle, String claim, String phase) {
    return """
    metadata: {creationTimestamp: "2026-11-02T00:00:00Z"}
    spec:
      csi: {driver: csi.kurve.io, volumeHandle: "%s"}
      claimRef: {namespace: shop, name: %s}
    status: {phase: %s}
    """
        .formatted(handle, claim, phase);
  }

  private void take(Stream<String> volumes, String... schedules) {
    Inventory inventory =
        new Inventory(
            NAMES,
            volumes
                .flatMap(text -> Binding.of(yaml.unmarshal(text, PersistentVolume.class)).stream())
                .toList(),
            Stream.of(schedules).map(text -> yaml.unmarshal(text, KurveSchedule.class)).toList(),
            standbys);
    metrics.update(_ -> inventory);
  }

  private List<String> series() {
    return metrics.collect().stream()
        .flatMap(family -> family.samples.stream())
        .map((Sample one) -> one.name + one.labelValues + " " + (long) one.value)
        .toList();
  }
}
