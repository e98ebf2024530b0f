package io.kurve.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** Runs Helm on the chart. Rendering needs no API server. */
public final class Helm {

  public static final String NAMESPACE = "chart-test";
  public static final String RELEASE = "kurve ../charts/kurve --namespace " + NAMESPACE;

  /** The output includes errors. */
  public record Outcome(int exitCode, String output) {}

  private Helm() {}

  public static List<JsonNode> render(String values) throws IOException, InterruptedException {
    KubernetesSerialization yaml = new KubernetesSerialization();
    return Stream.of(succeed("template " + RELEASE + " --set " + values).split("(?m)^---$"))
        .filter(document -> document.contains("\nkind: "))
        .map(document -> yaml.unmarshal("---" + document, JsonNode.class))
        .toList();
  }

  public static JsonNode find(List<JsonNode> objects, String kind, String name) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .filter(object -> object.at("/metadata/name").asText().equals(name))
        .findFirst()
        .orElseThrow();
  }

  public static String succeed(String arguments) throws IOException, InterruptedException {
    Outcome outcome = helm(arguments);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }

  public static Outcome helm(String arguments) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(("helm " + arguments).split(" ")).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Outcome(process.waitFor(), output);
  }
}
