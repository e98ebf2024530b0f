package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.kurve.core.object.Bucket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkSystemSetting;

/** Which keys a server receives. It accepts only key ids that start with "good". */
final class StoreFolderTest {
  private final List<String> received = new CopyOnWriteArrayList<>();
  private Path folder;
  private HttpServer server;
  private String endpoint;

  @BeforeEach
  void start(@TempDir Path parent) throws IOException {
    folder = parent.resolve("stores");
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String id =
              String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"))
                  .replaceAll(".*Credential=([^/]*)/.*", "$1");
          received.add(id + " " + exchange.getRequestHeaders().getFirst("X-Amz-Security-Token"));
          exchange.sendResponseHeaders(id.startsWith("good") ? 204 : 403, -1);
          exchange.close();
        });
    server.start();
    endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void keysThatArriveLateOrChangeAreUsedWithoutARestart() throws IOException {
    try (S3ObjectStore s3 = client("/data/team")) {
      assertThatThrownBy(() -> await(s3.delete("key"))).hasMessageContaining("403");
      store("main", endpoint + "/data/team\n", "revoked");
      assertThatThrownBy(() -> await(s3.delete("key"))).hasMessageContaining("403");
      store("main", endpoint + "/data/team\n", "good");
      await(s3.delete("key"));
    }
    assertThat(received).containsExactly("environment token", "revoked null", "good null");
    assertThat(SdkSystemSetting.AWS_EC2_METADATA_DISABLED.getBooleanValue()).contains(true);
  }

  @Test
  void aStoresKeysGoOnlyToItsEndpointBucketAndPrefix() throws IOException {
    store("all", "https://s3.example/data", "1");
    store("team.a", "https://S3.example:443/data/team?region=x", "2");
    store("broken", "no URL", "3");
    assertThat(storeOf("https://s3.example/data/team")).isEqualTo("team.a");
    assertThat(storeOf("https://s3.example/data/team/sub")).isEqualTo("team.a");
    assertThat(storeOf("https://s3.example/data/teams")).isEqualTo("all");
    assertThat(
            List.of(
                "http://s3.example/data",
                "http://s3.example:443/data",
                "https://s3.example:444/data",
                "https://s3.example.other/data",
                "https://s3.example/data2"))
        .allSatisfy(url -> assertThat(storeOf(url)).isEqualTo("none"));
  }

  @Test
  void aStoreWithoutKeysUsesTheEnvironmentAndHalfAPairIsRefused() throws IOException {
    store("main", endpoint + "/data", "good");
    Files.delete(folder.resolve("main.AWS_SECRET_ACCESS_KEY"));
    try (S3ObjectStore s3 = client("/data")) {
      assertThatThrownBy(() -> await(s3.delete("key"))).hasMessageContaining("only one of");
      Files.delete(folder.resolve("main.AWS_ACCESS_KEY_ID"));
      assertThatThrownBy(() -> await(s3.delete("key"))).hasMessageContaining("403");
    }
    assertThat(received).containsExactly("environment token");
  }

  private String storeOf(String url) {
    return new StoreFolder(folder)
        .find(Bucket.parse(url))
        .map(StoreFolder.Store::name)
        .orElse("none");
  }

  private S3ObjectStore client(String path) {
    return new S3ObjectStore(
        Bucket.parse(endpoint + path),
        Map.of(
            "KURVE_OBJECT_STORES", folder.toString(),
            "AWS_ACCESS_KEY_ID", "environment",
            "AWS_SECRET_ACCESS_KEY", "secret",
            "AWS_SESSION_TOKEN", "token"));
  }

  private void store(String name, String url, String keyId) throws IOException {
    Files.createDirectories(folder.resolve("..data"));
    Files.writeString(folder.resolve(name + ".url"), url);
    Files.writeString(folder.resolve(name + ".AWS_ACCESS_KEY_ID"), keyId + "\n");
    Files.writeString(folder.resolve(name + ".AWS_SECRET_ACCESS_KEY"), "secret\n");
  }
}
