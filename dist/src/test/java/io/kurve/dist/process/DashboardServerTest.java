package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.cli.KurveCli;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the dashboard's HTTP server serves and refuses. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DashboardServerTest {
  private CannedMds mds;
  private RunningDashboard dashboard;

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    mds = new CannedMds(folder);
    dashboard = new RunningDashboard(mds.clusterFile);
  }

  @AfterAll
  void stop() throws Exception {
    try (CannedMds _ = mds) {
      dashboard.close();
    }
  }

  /** A port-forward changes the port. */
  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1:7480", "localhost:18080", "LocalHost", "[::1]:9"})
  void loopbackIsServedUnderAnyPort(String host) throws Exception {
    assertThat(dashboard.exchange("GET / HTTP/1.1", "Host: " + host))
        .startsWith("HTTP/1.1 200")
        .containsIgnoringCase("Content-Security-Policy: default-src 'none'")
        .contains(CannedMds.CLUSTER.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET / HTTP/1.1\r\nHost: foreign.test",
        "GET /state HTTP/1.1\r\nHost: foreign.test:7480",
        "GET /app.js HTTP/1.1\r\nHost: localhost.foreign.test",
        "GET /state HTTP/1.1\r\nHost: 127.0.0.1.foreign.test",
        "GET /state HTTP/1.1\r\nHost: 127.0.0.1:80@foreign.test",
        "GET /state HTTP/1.1\r\nHost: foreign.test\r\nX-Forwarded-Host: localhost",
        "GET /state HTTP/1.1\r\nHost: localhost\r\nHost: foreign.test",
        "GET http://foreign.test/state HTTP/1.1\r\nHost: localhost",
        "GET /state HTTP/1.1\r\nHost: ",
        "GET /state HTTP/1.0"
      })
  void aForeignOrMissingHostIsRefused(String request) throws Exception {
    assertThat(dashboard.exchange(request))
        .startsWith("HTTP/1.1 403")
        .doesNotContain(CannedMds.CLUSTER.toString());
  }

  @ParameterizedTest
  @CsvSource({
    "HEAD /, 200",
    "'GET /state?,,x,x', 200",
    "POST /, 405",
    "PUT /state, 405",
    "DELETE /state, 405",
    "GET /index.html, 404",
    "GET /Dashboard.class, 404",
    "GET /../../../../logback.xml, 404"
  })
  void onlyThePageCanBeReadAndNothingChanged(String request, int status) throws Exception {
    assertThat(dashboard.exchange(request + " HTTP/1.1", "Host: localhost"))
        .startsWith("HTTP/1.1 " + status);
  }

  @Test
  void itListensOnLoopbackOnly() throws Exception {
    String sockets =
        Files.readString(Path.of("/proc/net/tcp")) + Files.readString(Path.of("/proc/net/tcp6"));

    assertThat(sockets.lines())
        .filteredOn(
            line -> line.matches(".*:%04X 0+:0000 0A .*".formatted(dashboard.url.getPort())))
        .singleElement()
        .asString()
        .contains("0100007F:");
  }

  @Test
  void aPortThatIsTakenOrImpossibleIsRefused() {
    assertRefused(dashboard.url.getPort(), 5, "is in use");
    assertRefused(65_536, 2, "65536 is not a port");
    assertRefused(-1, 2, "-1 is not a port");
  }

  private void assertRefused(int port, int exit, String text) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(printed, true, UTF_8);
    assertThat(
            KurveCli.run(
                stream,
                stream,
                "dashboard",
                "--cluster",
                mds.clusterFile.toString(),
                "--port=" + port))
        .isEqualTo(exit);
    assertThat(printed.toString(UTF_8).lines()).singleElement().asString().contains(text);
  }
}
