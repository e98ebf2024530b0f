package io.kurve.protocol.observability;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObservabilityServerTest {
  private static HttpResponse<String> get(HostAndPort address, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create("http://" + address + path))
              .timeout(Duration.ofSeconds(10))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void ruleS10ProbesAndScrapesSucceedDuring256StalledRequests() throws Exception {
    CollectorRegistry registry = new CollectorRegistry();
    Counter counter =
        Counter.build("kurve_sample_total", "A sample.").labelNames("id").register(registry);
    for (int id = 0; id < 10_000; id++) {
      counter.labels("series-" + id).inc();
    }
    List<Socket> stalled = new ArrayList<>();
    try (ObservabilityServer server = healthy(registry)) {
      for (int i = 0; i < 256; i++) {
        stalled.add(new Socket("127.0.0.1", server.address().port()));
        stalled
            .getLast()
            .getOutputStream()
            .write("GET /metrics HTTP/1.1\r\nX: ".getBytes(US_ASCII));
      }

      assertThat(get(server.address(), "/healthz").body()).isEqualTo("ok\n");
      assertThat(get(server.address(), "/metrics?a=b").body().lines())
          .filteredOn(line -> line.startsWith("kurve_sample_total{"))
          .hasSize(10_000);
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"POST /metrics HTTP/1.1, 405", "no request, 400", "GET /healthz HTTP/1.0, 200"})
  void eachConnectionGetsOneAnswer(String request, int status) throws Exception {
    try (ObservabilityServer server = healthy(new CollectorRegistry());
        Socket peer = new Socket("127.0.0.1", server.address().port())) {
      peer.setSoTimeout(30_000);
      peer.getOutputStream().write((request + "\r\n\r\n").getBytes(US_ASCII));

      assertThat(new String(peer.getInputStream().readAllBytes(), US_ASCII))
          .startsWith("HTTP/1.1 " + status);
    }
  }

  private static ObservabilityServer healthy(CollectorRegistry registry) {
    return ObservabilityServer.start(
        new HostAndPort("127.0.0.1", 0),
        registry,
        new ObservabilityServer.Probes(Optional::empty, Optional::empty));
  }

  @Test
  @Tag("slow")
  void halfARequestIsNotKept() throws Exception {
    try (ObservabilityServer server = healthy(new CollectorRegistry());
        Socket peer = new Socket("127.0.0.1", server.address().port())) {
      peer.setSoTimeout(30_000);
      peer.getOutputStream().write("GET /metrics HTTP/1.1\r\nX: ".getBytes(US_ASCII));
      assertThat(peer.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void servesMetricsHealthAndReadiness() throws Exception {
    CollectorRegistry registry = new CollectorRegistry();
    Counter.build("kurve_sample_total", "A sample.").register(registry).inc(3);
    ObservabilityServer.Probes probes =
        new ObservabilityServer.Probes(
            Optional::empty, () -> Optional.of("no leader yet"), () -> Optional.of("behind"));
    HostAndPort anyPort = new HostAndPort("127.0.0.1", 0);
    try (ObservabilityServer server = ObservabilityServer.start(anyPort, registry, probes)) {
      HostAndPort address = server.address();
      assertThat(get(address, "/metrics").body()).contains("kurve_sample_total 3.0");
      assertThat(get(address, "/healthz").statusCode()).isEqualTo(200);
      HttpResponse<String> readiness = get(address, "/readyz");
      assertThat(readiness.statusCode()).isEqualTo(503);
      assertThat(readiness.body()).isEqualTo("no leader yet\n");
      assertThat(get(address, "/caught-up").body()).isEqualTo("behind\n");
      assertThat(get(address, "/else").statusCode()).isEqualTo(404);
      assertThatThrownBy(() -> ObservabilityServer.start(address, registry, probes))
          .isInstanceOf(KurveException.class)
          .hasMessageContaining("in use");
    }
  }
}
