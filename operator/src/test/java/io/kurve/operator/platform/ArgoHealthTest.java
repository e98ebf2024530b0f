package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.ClusterState.Phase;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the health check for Argo CD in Lua 5.1, the version that Argo CD embeds. */
final class ArgoHealthTest {

  private static final Path PATCH = Path.of("../deploy/argocd/health-patch.yaml");
  private static final long GENERATION = 2;

  private final KubernetesSerialization yaml = new KubernetesSerialization();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Creating    | WaitingForDisks | AsWanted  | 2 | Progressing: of the phase
          Creating    | MetastoreLost   | AsWanted  | 2 | Degraded: of Ready
          Creating    | EtcdStarting    | Refused   | 2 | Degraded: of UpToDate
          Ready       | AsWanted        | AsWanted  | 2 | Healthy: of the phase
          Ready       | AsWanted        | AsWanted  | 1 | Progressing: waiting for the operator to apply the spec
          Updating    | AsWanted        | Rolling   | 2 | Progressing: of the phase
          Updating    | AsWanted        | RollWaits | 2 | Progressing: of the phase
          Updating    | AsWanted        | Refused   | 2 | Degraded: of UpToDate
          Updating    | AsWanted        | Refused   | 1 | Progressing: of the phase
          Degraded    | AsWanted        | AsWanted  | 2 | Degraded: of the phase
          Unavailable | Stalled         | Rolling   | 1 | Degraded: of the phase
          Deleting    | Stopping        | AsWanted  | 1 | Progressing: of the phase
          """)
  void theHealthFollowsTheStatus(
      Phase phase, Reason ready, Reason upToDate, long upToDateSaw, String health)
      throws Exception {
    List<Condition> conditions =
        List.of(
            condition(Condition.READY, ready, GENERATION),
            condition("UpToDate", upToDate, upToDateSaw));

    assertThat(
            health(
                Map.of(
                    "status",
                    Map.of("phase", phase, "message", "of the phase", "conditions", conditions))))
        .isEqualTo(health);
  }

  @ParameterizedTest
  @EnumSource
  void noPhaseIsUnknownOrHealthyWithoutConditions(Phase phase) throws Exception {
    assertThat(health(Map.of("status", Map.of("phase", phase, "message", ""))))
        .matches("(Progressing|Degraded): .*");
  }

  @Test
  void aClusterWithoutAStatusIsProgressing() throws Exception {
    assertThat(health(Map.of())).startsWith("Progressing: waiting for the operator");
  }

  private static Condition condition(String type, Reason reason, long generation) {
    return new Condition(
        type, reason == Reason.AsWanted ? "True" : "False", reason, "of " + type, generation, "");
  }

  private String health(Map<String, ?> fields) throws IOException, InterruptedException {
    ObjectNode cluster = yaml.convertValue(fields, ObjectNode.class);
    cluster.putObject("metadata").put("generation", GENERATION);
    String script =
        yaml.unmarshal("---\n" + Files.readString(PATCH), JsonNode.class)
            .required("data")
            .required("resource.customizations.health.kurve.io_KurveCluster")
            .asText();
    Process lua =
        new ProcessBuilder("lua5.1", "-e", sandboxed(script, literal(cluster)))
            .redirectErrorStream(true)
            .start();
    String output = new String(lua.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(lua.waitFor()).as(output).isZero();
    return output;
  }

  /** Argo CD gives a script no string library by default. */
  private static String sandboxed(String script, String object) {
    return """
    getmetatable("").__index = nil
    local check = assert(loadstring([==[%s]==]))
    local health = setfenv(check, {obj = %s, ipairs = ipairs})()
    io.write(health.status, ": ", health.message)
    """
        .formatted(script, object);
  }

  private static String literal(JsonNode node) {
    if (node.isValueNode()) {
      return node.toString();
    }
    Stream<String> entries =
        node.isArray()
            ? node.valueStream().map(ArgoHealthTest::literal)
            : node.propertyStream()
                .map(field -> field.getKey() + " = " + literal(field.getValue()));
    return entries.collect(Collectors.joining(", ", "{", "}"));
  }
}
