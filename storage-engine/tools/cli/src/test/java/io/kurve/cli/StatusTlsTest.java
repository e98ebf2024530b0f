package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class StatusTlsTest extends CommandLineFixture {
  private static final String FAR_AWAY = "2999-01-01T00:00:00Z";
  private static final String KEY_WARNING =
      " (until TLS is required, the cluster key gives full access)";

  @Test
  void theClusterKeyGivesAccessUntilEveryServerRequiresTls() {
    assertThat(status().lines()).contains("tls: off" + KEY_WARNING);

    TlsStatus.Server strict = server("m:1", TlsMode.REQUIRED, FAR_AWAY);
    fake.tls = new TlsStatus(List.of(strict, server("m:2", TlsMode.OPTIONAL, FAR_AWAY)), List.of());
    assertThat(status().lines()).contains("tls: optional, required" + KEY_WARNING);

    fake.tls = new TlsStatus(List.of(strict), List.of());
    assertThat(status().lines()).contains("tls: required");
    assertThat(printed()).doesNotContain("CERTIFICATE_OVERDUE", "PLAIN_CLIENTS");
  }

  @Test
  void overdueCertificatesAndPlainClientsAreNamed() throws Exception {
    fake.tls =
        new TlsStatus(
            List.of(
                server("m:1", TlsMode.OPTIONAL, "2020-01-01T00:00:00Z"),
                server("m:2", TlsMode.OPTIONAL, FAR_AWAY)),
            List.of("old-app"));

    assertThat(status())
        .containsPattern("CERTIFICATE_OVERDUE +mds m:1 ")
        .containsPattern("PLAIN_CLIENTS +old-app ");

    assertThat(cluster("cluster", "status", "-o", "json")).isZero();
    JsonNode tls = json().path("tls");
    assertThat(tls.path("cluster_key_gives_access").asBoolean()).isTrue();
    assertThat(tls.path("plain_clients")).map(JsonNode::asText).containsExactly("old-app");
    assertThat(tls.at("/servers/0").toString())
        .isEqualTo(
            """
            {"role":"mds","name":"m:1","mode":"optional","authorities":["aa"],"issuer":"aa",\
            "expiry":"2020-01-01T00:00:00Z","overdue":true}\
            """);
  }

  private String status() {
    assertThat(cluster("cluster", "status")).isZero();
    return printed();
  }

  private static TlsStatus.Server server(String name, TlsMode mode, String expiry) {
    return new TlsStatus.Server(
        "mds", name, Optional.of(new TlsState(mode, List.of("aa"), "aa", Instant.parse(expiry))));
  }
}
