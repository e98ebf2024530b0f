package io.kurve.operator.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PagesTest {
  private final List<String> queries = new CopyOnWriteArrayList<>();

  @Test
  void everyPageIsReadAndEachHasALimit() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/api/v1/persistentvolumes", this::answer);
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    // On a busy machine the client would otherwise repeat a request.
    config.setConnectionTimeout(300_000);
    config.setRequestTimeout(300_000);
    try (KubernetesClient client = new KubernetesClientBuilder().withConfig(config).build()) {
      List<String> names =
          Pages.extract(
              client.persistentVolumes(),
              volume -> Optional.of(Owned.name(volume)).filter(name -> !name.equals("foreign")));

      assertThat(names).containsExactly("first", "last");
      assertThat(queries).hasSize(2).allMatch(query -> query.contains("limit=500"));

      queries.clear();
      assertThat(
              Pages.stream(client.persistentVolumes())
                  .findFirst()
                  .orElseThrow()
                  .getMetadata()
                  .getManagedFields())
          .isEmpty();
      assertThat(queries).as("a search that ends on the first page").hasSize(1);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void noOtherClassReadsAList() throws IOException {
    List<String> readers = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains(".getItems()")) {
          readers.add(file.getFileName().toString());
        }
      }
    }
    assertThat(readers).containsExactly("Pages.java");
  }

  private void answer(HttpExchange exchange) throws IOException {
    String query = String.valueOf(exchange.getRequestURI().getQuery());
    queries.add(query);
    boolean isLast = query.contains("continue=more");
    byte[] page =
        """
        {"apiVersion": "v1", "kind": "PersistentVolumeList", "metadata": {"continue": "%s"},
         "items": [{"metadata": {"name": "%s", "managedFields": [{}]}}, {"metadata": {"name": "foreign"}}]}
        """
            .formatted(isLast ? "" : "more", isLast ? "last" : "first")
            .getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(200, page.length);
      exchange.getResponseBody().write(page);
    }
  }
}
