package io.kurve.operator.preflight;

import static io.kurve.operator.preflight.Surveys.disk;
import static io.kurve.operator.preflight.Surveys.node;
import static io.kurve.operator.preflight.Surveys.parse;
import static io.kurve.operator.preflight.Surveys.survey;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class PreflightEndpointTest {
  private static final Surveyor ONE_NODE = _ -> survey(node("a", disk("x")));

  private static String ask(String request, Surveyor surveyor) throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        Socket socket = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
      PreflightEndpoint.start(listener, surveyor);
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write((request + "\0").getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static JsonNode output(String answer) {
    return parse(
        answer
            .lines()
            .filter(line -> line.startsWith("out "))
            .map(line -> line.substring(4))
            .collect(Collectors.joining("\n")));
  }

  @Test
  void textListsTheFactsAndTheCluster() throws IOException {
    assertThat(ask("", ONE_NODE))
        .contains("6.8.0", "fuse present", "/var/lib/kubelet", "/dev/sdb", "kind: KurveCluster")
        .endsWith("\nexit 0\n");
  }

  @Test
  void yamlKeepsProblemsOutOfTheOutput() throws IOException {
    String answer = ask("--output\nyaml\n", ONE_NODE);
    assertThat(answer).startsWith("err warning: ");
    assertThat(output(answer).path("kind").asText()).isEqualTo("KurveCluster");
  }

  @Test
  void jsonIsOneObject() throws IOException {
    JsonNode json = output(ask("--output\njson\n", ONE_NODE));
    assertThat(json.at("/nodes/0/disks/0/byId/0").asText()).isEqualTo("x");
    assertThat(json.at("/problems/0/code").asText()).isEqualTo("NO_REDUNDANCY");
  }

  @Test
  void badArgumentsStartNoPod() throws IOException {
    Surveyor never =
        _ -> {
          throw new IllegalStateException("the nodes were surveyed");
        };
    assertThat(ask("--timeout\n0\n--output\nxml\n", never))
        .startsWith("code INVALID_ARGUMENT\n")
        .contains("--timeout", "xml")
        .endsWith("exit 2\n");
  }
}
