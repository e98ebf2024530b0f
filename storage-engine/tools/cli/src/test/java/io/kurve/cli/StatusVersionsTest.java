package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ServerVersion;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusVersionsTest extends CommandLineFixture {
  @Test
  void oneVersionTakesOneLine() {
    runChunkserversOf("0.2.0");

    assertThat(cluster("cluster", "status")).isZero();

    assertThat(printed().lines()).contains("version: 0.2.0");
    assertThat(printed()).doesNotContain("VERSION");
  }

  @Test
  void differingServersAreNamedAndTheClusterStaysHealthy() throws Exception {
    runChunkserversOf("0.1.0");

    assertThat(cluster("cluster", "status")).isZero();
    assertThat(printed())
        .contains("health: ok", "version: 0.1.0, 0.2.0", "VERSIONS_DIFFER")
        .containsPattern("0.1.0 +chunkserver +d1, d2, d3, d4, d5 and 2 more")
        .containsPattern("0.2.0 +mds +m:1");

    assertThat(cluster("cluster", "status", "-o", "json")).isZero();
    JsonNode status = json();
    assertThat(status.path("reasons")).isEmpty();
    assertThat(status.path("notices").findValuesAsText("code")).contains("VERSIONS_DIFFER");
    assertThat(status.path("versions")).map(JsonNode::asText).containsExactly("0.1.0", "0.2.0");
    assertThat(status.path("servers").findValuesAsText("name")).hasSize(8).contains("d7");
  }

  private void runChunkserversOf(String version) {
    List<ServerVersion> servers = new ArrayList<>();
    for (int disk = 1; disk <= 7; disk++) {
      servers.add(new ServerVersion("chunkserver", "d" + disk, version));
    }
    servers.add(new ServerVersion("mds", "m:1", "0.2.0"));
    fake.versions = servers;
    fake.status = new ClusterStatus(fake.status.cluster(), Health.OK, List.of(), 10, 5);
  }
}
