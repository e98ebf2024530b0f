package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.ObjectStore;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The adapter on a real S3 server, beside the fake that other tests use. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3ObjectStoreTest {
  S3TestServer server;
  private Bucket bucket;
  private S3ObjectStore s3;

  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.start(home);
  }

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    server = startServer(folder);
    bucket = Bucket.parse(server.createBucket("data"));
    s3 = new S3ObjectStore(bucket, S3TestServer.KEYS);
  }

  @AfterAll
  void stop() {
    server.close();
    s3.close();
  }

  @Test
  void objectsAreStoredReadInRangesListedAndDeleted() {
    byte[] content = new byte[4 << 20];
    new Random(1).nextBytes(content);
    for (ObjectStore store : List.of(s3, new InMemoryObjectStore())) {
      for (String key : List.of("p/00/b", "p/00/a", "p/01/c", "q/d")) {
        await(store.put(key, ByteBuffer.wrap(content, 0, key.endsWith("a") ? content.length : 10)));
      }
      assertThat(await(store.get("p/00/a", 0, content.length))).isEqualTo(ByteBuffer.wrap(content));
      assertThat(await(store.get("p/00/a", 70_001, 99)))
          .isEqualTo(ByteBuffer.wrap(content, 70_001, 99));
      assertThat(await(store.get("p/00/b", 4, 99))).isEqualTo(ByteBuffer.wrap(content, 4, 6));
      assertThat(await(store.get("p/00/b", 20, 1)).remaining()).isZero();
      assertThat(await(store.list("p/", "", 2))).containsExactly("p/00/a", "p/00/b");
      assertThat(await(store.list("p/", "p/00/b", 2))).containsExactly("p/01/c");
      assertThat(await(store.list("p/", "p/01/c", 2))).isEmpty();

      await(store.delete("p/00/a"));
      await(store.delete("p/00/a"));
      assertFails(store.get("p/00/a", 0, 1), ErrorCode.NOT_FOUND, "p/00/a");

      await(store.delete("p/00/b"));
      await(store.delete("p/01/c"));
      assertThat(await(store.list("p/", "", 9))).isEmpty();
    }
  }

  @Test
  void wrongKeysAreRefusedWithTheAnswerOfS3() {
    Map<String, String> keys = new HashMap<>(S3TestServer.KEYS);
    keys.put("AWS_SECRET_ACCESS_KEY", "wrong");
    try (S3ObjectStore store = new S3ObjectStore(bucket, keys)) {
      assertFails(store.list("", "", 1), ErrorCode.REFUSED, "403 SignatureDoesNotMatch");
    }
  }

  @Test
  void aMissingBucketIsNotTakenForAMissingObject() {
    try (S3ObjectStore store =
        new S3ObjectStore(Bucket.parse(server.endpoint() + "/missing"), S3TestServer.KEYS)) {
      assertFails(store.list("", "", 1), ErrorCode.REFUSED, "NoSuchBucket");
    }
  }

  @Test
  @Tag("long")
  void aSecondTestServerSharesNothingWithTheFirst(@TempDir Path folder) throws Exception {
    await(s3.put("first/a", ByteBuffer.allocate(1)));
    try (S3TestServer second = startServer(folder);
        S3ObjectStore other =
            new S3ObjectStore(Bucket.parse(second.createBucket("data")), S3TestServer.KEYS)) {
      await(other.put("second/a", ByteBuffer.allocate(1)));

      assertThat(await(other.list("", "", 9))).containsExactly("second/a");
      assertThat(await(s3.list("second/", "", 9))).isEmpty();
    }
    assertThat(await(s3.list("first/", "", 9))).containsExactly("first/a");
  }

  @Test
  void f16ABusyServerAndACutTransferAreRetried() throws IOException {
    AtomicInteger requests = new AtomicInteger();
    byte[] content = "0123456789".getBytes(StandardCharsets.US_ASCII);
    HttpServer faulty =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    faulty.createContext(
        "/",
        exchange -> {
          switch (requests.incrementAndGet()) {
            case 1 -> answer(exchange, 503, new byte[1], 1);
            case 2 -> answer(exchange, 200, content, 5);
            case 3 -> answer(exchange, 200, content, content.length);
            default -> answer(exchange, 503, new byte[1], 1);
          }
        });
    faulty.start();
    try (S3ObjectStore store =
        new S3ObjectStore(
            Bucket.parse("http://127.0.0.1:" + faulty.getAddress().getPort() + "/data"),
            S3TestServer.KEYS)) {
      assertThat(await(store.get("key", 2, 6))).isEqualTo(ByteBuffer.wrap(content, 2, 6));
      assertFails(store.get("key", 2, 6), ErrorCode.UNAVAILABLE, "503");
    } finally {
      faulty.stop(0);
    }
  }

  private static void answer(HttpExchange exchange, int status, byte[] body, int sent)
      throws IOException {
    exchange.sendResponseHeaders(status, body.length);
    try (OutputStream out = exchange.getResponseBody()) {
      out.write(body, 0, sent);
      out.flush();
    }
  }

  static void assertFails(CompletionStage<?> call, ErrorCode code, String text) {
    assertThatThrownBy(() -> await(call))
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> {
              assertThat(failure.oneLine()).contains(text).doesNotContain("Exception", "java.");
              assertThat(failure.code()).isEqualTo(code);
            });
  }
}
