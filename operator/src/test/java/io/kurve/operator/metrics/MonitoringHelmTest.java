package io.kurve.operator.metrics;

import static io.kurve.operator.Helm.RELEASE;
import static io.kurve.operator.Helm.find;
import static io.kurve.operator.Helm.helm;
import static io.kurve.operator.Helm.render;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart's PodMonitor, PrometheusRule and dashboard. */
class MonitoringHelmTest {
  private static final String CRDS = " --api-versions monitoring.coreos.com/v1";

  /** A real cluster lists its kinds, such as v1/Pod. `helm template` does not. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          other.example/v1                                                    | ''
          monitoring.coreos.com/v1                                            | PodMonitor PrometheusRule
          v1/Pod,monitoring.coreos.com/v1                                     | ''
          v1/Pod,monitoring.coreos.com/v1,monitoring.coreos.com/v1/PodMonitor | PodMonitor
          """)
  void eachKindNeedsItsCrd(String served, String kinds) throws Exception {
    assertThat(String.join(" ", kinds(render("monitoring=null --api-versions " + served))))
        .isEqualTo(kinds);
  }

  @Test
  void eachObjectCanBeTurnedOff() throws Exception {
    List<JsonNode> objects =
        render(
            "monitoring.podMonitor.create=false,monitoring.rules.create=false,monitoring.dashboard.create=false"
                + CRDS);

    assertThat(kinds(objects)).isEmpty();
    assertThat(objects).noneMatch(object -> object.toString().contains("grafana"));
  }

  @Test
  void theObjectsHoldThePlainFilesAndTheLabels() throws Exception {
    List<JsonNode> objects =
        render(
            "monitoring.labels.release=stack,monitoring.podMonitor.metricRelabelings[0].action=drop"
                + CRDS);

    JsonNode rules = find(objects, "PrometheusRule", "kurve");
    JsonNode monitor = find(objects, "PodMonitor", "kurve");
    JsonNode dashboard = find(objects, "ConfigMap", "kurve-grafana-dashboard");
    assertThat(rules.get("spec"))
        .isEqualTo(new KubernetesSerialization().unmarshal(file("rules.yaml"), JsonNode.class));
    assertThat(monitor.findValuesAsText("targetLabel")).contains("kurve_cluster", "kurve_role");
    assertThat(monitor.at("/spec/podMetricsEndpoints/0/metricRelabelings/0/action").asText())
        .isEqualTo("drop");
    assertThat(monitor.toString()).doesNotContain("source_labels");
    assertThat(dashboard.at("/data/kurve.json").asText()).isEqualTo(file("dashboard.json"));
    assertThat(dashboard.at("/metadata/labels/grafana_dashboard").textValue()).isEqualTo("1");
    assertThat(List.of(rules, monitor, dashboard))
        .allMatch(object -> object.at("/metadata/labels/release").asText().equals("stack"));
  }

  @Test
  void anAlertCanBeChangedOrLeftOut() throws Exception {
    String down = "monitoring.rules.alerts.KurveDiskDown.";
    List<JsonNode> alerts =
        find(
                render(
                    String.join(
                            ",",
                            down + "for=9m",
                            down + "labels.team=storage",
                            "monitoring.rules.alerts.KurveDiskSlow.enabled=false",
                            "monitoring.rules.runbookUrl=https://example.com/runbook")
                        + CRDS),
                "PrometheusRule",
                "kurve")
            .findParents("alert");

    assertThat(alerts).noneMatch(alert -> alert.get("alert").asText().equals("KurveDiskSlow"));
    assertThat(alerts)
        .filteredOn(alert -> alert.get("alert").asText().equals("KurveDiskDown"))
        .singleElement()
        .satisfies(alert -> {
          assertThat(alert.get("for").asText()).isEqualTo("9m");
          assertThat(alert.get("labels"))
              .hasToString("{\"severity\":\"warning\",\"team\":\"storage\"}");
          assertThat(alert.at("/annotations/runbook_url").asText())
              .isEqualTo("https://example.com/runbook#kurvediskdown");
        });
  }

  @Test
  void anUnknownAlertIsRefused() throws Exception {
    assertThat(
            helm("template " + RELEASE + CRDS + " --set monitoring.rules.alerts.Typo.for=1m")
                .output())
        .contains("names Typo, which is no alert");
  }

  private static List<String> kinds(List<JsonNode> objects) {
    return objects.stream()
        .filter(object -> object.path("apiVersion").asText().startsWith("monitoring.coreos.com"))
        .map(object -> object.path("kind").asText())
        .sorted()
        .toList();
  }

  private static String file(String name) throws IOException {
    return Files.readString(Path.of("../charts/kurve/monitoring", name));
  }
}
