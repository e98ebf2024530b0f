package io.kurve.dist;

import static io.kurve.dist.MetricsReference.found;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kurve.mds.health.ReasonCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The chart's alerts, with their promtool tests and their runbook. */
final class AlertRulesTest {
  private static final Path RULES = Page.ROOT.resolve("charts/kurve/monitoring/rules.yaml");
  private static final Path TESTS = Path.of("src/test/resources/monitoring/rules-test.yaml");

  @Test
  void promtoolPassesTheTests() throws Exception {
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", TESTS.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(promtool.waitFor()).as(output).isZero();
    assertThat(output).doesNotContain("WARNING");
  }

  @Test
  void eachAlertIsTestedBothFiringAndQuiet() throws IOException {
    List<JsonNode> checks = new YAMLMapper().readTree(TESTS.toFile()).findParents("alertname");

    for (JsonNode alert : alerts()) {
      assertThat(checks)
          .as(alert.get("alert").asText())
          .filteredOn(check -> check.get("alertname").equals(alert.get("alert")))
          .anyMatch(check -> !check.get("exp_alerts").isEmpty())
          .anyMatch(check -> check.get("exp_alerts").toString().equals("[]"));
    }
  }

  @Test
  void eachAlertLinksToItsSectionOfTheRunbook() throws IOException {
    String runbook = Files.readString(Page.ROOT.resolve("docs/RUNBOOK.md"));

    assertThat(found("(?m)^## (.*)", runbook))
        .containsExactlyInAnyOrderElementsOf(
            alerts().stream().map(alert -> alert.get("alert").asText()).toList());
    for (JsonNode alert : alerts()) {
      String name = alert.get("alert").asText();
      assertThat(runbook)
          .containsIgnoringCase(
              "## %s\n\n**%s.**".formatted(name, alert.at("/labels/severity").asText()));
      assertThat(alert.at("/annotations/runbook_url").asText())
          .isEqualTo("docs/RUNBOOK.md#" + name.toLowerCase(Locale.ROOT));
    }
  }

  @Test
  void theReasonsThatAlertsNameExist() throws IOException {
    assertThat(found("code=~?\"([^\"]+)\"", Files.readString(RULES)))
        .flatMap(codes -> List.of(codes.split("\\|")))
        .isNotEmpty()
        .isSubsetOf(Stream.of(ReasonCode.values()).map(ReasonCode::name).toList());
  }

  private static List<JsonNode> alerts() throws IOException {
    return new YAMLMapper().readTree(RULES.toFile()).findParents("alert");
  }
}
