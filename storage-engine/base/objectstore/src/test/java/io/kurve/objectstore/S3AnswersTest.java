package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static io.kurve.objectstore.S3ObjectStoreTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Answers of Amazon S3, Ceph and web servers that the test servers never give. */
final class S3AnswersTest {
  private record Answer(int status, String body) {}

  private final List<String> encryption = new CopyOnWriteArrayList<>();
  private volatile Answer ofBucket = listing("");
  private volatile Answer ofObject = new Answer(200, "");
  private final List<String> methods = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private volatile String methodsWithVersion = "";
  private volatile boolean deniesReads;
  private HttpServer server;
  private Bucket bucket;
  private S3ObjectStore store;

  private static Answer listing(String contents) {
    return new Answer(
        200, "<ListBucketResult><Name>data</Name>" + contents + "</ListBucketResult>");
  }

  private static Answer error(int status, String code) {
    return new Answer(status, "<Error><Code>" + code + "</Code><Message>no</Message></Error>");
  }

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          Answer answer = exchange.getRequestURI().getQuery() == null ? ofObject : ofBucket;
          encryption.addAll(
              exchange.getRequestHeaders().getOrDefault("X-amz-server-side-encryption", List.of()));
          exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-north-1");
          String method = exchange.getRequestMethod();
          methods.add(method);
          if (methodsWithVersion.contains(method)) {
            exchange.getResponseHeaders().add("x-amz-version-id", "7e5f");
          }
          exchange.sendResponseHeaders(
              deniesReads && method.equals("GET") ? 403 : answer.status(), 0);
          exchange.getResponseBody().write(answer.body().getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    server.start();
    bucket = Bucket.parse("http://127.0.0.1:" + server.getAddress().getPort() + "/data");
    store = new S3ObjectStore(bucket, S3TestServer.KEYS, nanos::get);
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "400, ExpiredToken, renew AWS_SESSION_TOKEN",
    "301, PermanentRedirect, region=eu-north-1",
    "307, TemporaryRedirect, region=eu-north-1",
    "400, AuthorizationHeaderMalformed, region=eu-north-1",
    "403, RequestTimeTooSkewed, clock",
    "404, NoSuchKey, not in its host name",
    "400, InvalidArgument, web console",
    "400, '', https://",
    "403, AccessDenied, s3:ListBucket"
  })
  void aRefusalHasItsOwnRemedy(int status, String code, String remedy) {
    ofBucket = error(status, code);
    assertFails(store.list("", "", 1), ErrorCode.REFUSED, remedy);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "ok",
        "<html><body>Login</body></html>",
        "<!doctype html><p>",
        "<ListAllMyBucketsResult/>"
      })
  void aWebPageIsNotAnEmptyBucket(String page) {
    ofBucket = new Answer(200, page);
    assertThatThrownBy(() -> await(store.list("", "", 1)))
        .hasMessageContaining("not from an S3 bucket");
  }

  @Test
  void aDeniedObjectIsMissingOnlyIfAListingLacksIt() {
    ofObject = error(403, "AccessDenied");
    ofBucket = listing("<Contents><Key>owner2</Key></Contents>");
    assertFails(store.get("owner", 0, 1), ErrorCode.NOT_FOUND, "owner");
    await(store.delete("owner"));

    assertFails(store.get("owner2", 0, 1), ErrorCode.REFUSED, "s3:GetObject");
    assertFails(store.delete("owner2"), ErrorCode.REFUSED, "s3:DeleteObject");
    ofBucket = ofObject;
    assertFails(store.get("owner", 0, 1), ErrorCode.REFUSED, "s3:ListBucket");
  }

  @ParameterizedTest
  @CsvSource({"GLACIER, true", "DEEP_ARCHIVE, true", "GLACIER_IR, false"})
  void archiveClassesShowInListingsAndRules(String name, boolean archived) {
    String storageClass = "<StorageClass>" + name + "</StorageClass>";
    ofBucket = listing("<Contents><Key>a</Key><Size>5</Size>" + storageClass + "</Contents>");
    assertThat(await(store.inspect("", "", 1)))
        .containsExactly(new InspectableStore.Listed("a", 5, archived));

    ofBucket =
        new Answer(
            200,
            "<LifecycleConfiguration><Rule><Status>Enabled</Status><Transition>"
                + storageClass
                + "</Transition></Rule></LifecycleConfiguration>");
    assertThat(await(store.warnings("p/"))).hasSize(archived ? 1 : 0);
  }

  @Test
  void anUploadSignsItsDigestInsteadOfItsPayload() {
    List<Headers> requests = new CopyOnWriteArrayList<>();
    List<String> bodies = new CopyOnWriteArrayList<>();
    server.createContext(
        "/data/signed",
        exchange -> {
          requests.add(exchange.getRequestHeaders());
          bodies.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    ByteBuffer complete = ByteBuffer.wrap("abc".getBytes(StandardCharsets.UTF_8));
    await(store.put("signed", complete));
    await(store.put("signed", complete.asReadOnlyBuffer()));
    await(store.put("signed", StandardCharsets.UTF_8.encode("-abc-").slice(1, 3)));

    assertThat(bodies).containsExactly("abc", "abc", "abc");
    for (Headers headers : requests) {
      assertThat(headers.getFirst("x-amz-content-sha256")).isEqualTo("UNSIGNED-PAYLOAD");
      assertThat(headers.getFirst("Content-MD5")).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
      assertThat(headers.getFirst("Authorization")).contains("content-length;content-md5;");
    }
  }

  @Test
  void anArchivedObjectIsNotBlamedOnTheKeys() {
    ofObject = error(403, "InvalidObjectState");
    assertFails(store.get("a", 0, 1), ErrorCode.BAD_STORE, "the object is archived");
  }

  @ParameterizedTest
  @ValueSource(strings = {"aws.useDualstackEndpoint", "aws.useFipsEndpoint"})
  void theUrlDecidesTheEndpoint(String setting) {
    System.setProperty(setting, "true");
    try {
      assertThat(await(store.list("", "", 1))).isEmpty();
    } finally {
      System.clearProperty(setting);
    }
  }

  @Test
  void aStoreSetsItsOwnEncryption(@TempDir Path folder) throws IOException {
    Map<String, String> variables = new HashMap<>(S3TestServer.KEYS);
    variables.putAll(Map.of("KURVE_OBJECT_STORES", folder.toString(), "KURVE_S3_SSE", "yes"));
    try (S3ObjectStore encrypting = new S3ObjectStore(bucket, variables)) {
      assertFails(
          encrypting.put("a", ByteBuffer.allocate(1)), ErrorCode.REFUSED, "cannot be 'yes'");
      Files.writeString(folder.resolve("main.url"), bucket.url());
      Files.writeString(folder.resolve("main.KURVE_S3_SSE"), "aws:kms");
      await(encrypting.put("a", ByteBuffer.allocate(1)));
    }
    assertThat(encryption).containsExactly("aws:kms");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"unversioned, '', 0, 0", "R2 and Garage, PUT, 1, 0", "versioned, PUT GET, 1, 1"})
  void onlyAVersionThatAReadConfirmsIsWarnedOf(
      String service, String withVersion, int reads, int warnings) {
    methodsWithVersion = withVersion;
    await(store.put("p/a", ByteBuffer.allocate(1)));
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    await(store.put("p/b", ByteBuffer.allocate(1)));

    assertThat(methods).filteredOn("GET"::equals).hasSize(reads);
    assertThat(await(store.warnings("p/")))
        .as(service)
        .hasSize(warnings)
        .allMatch(warning -> warning.cure().contains("never add Days"));
  }

  @Test
  void aFailedCheckForVersioningFailsNoUploadAndIsRepeatedLater() {
    methodsWithVersion = "PUT GET";
    deniesReads = true;
    await(store.put("p/a", ByteBuffer.allocate(1)));
    await(store.put("p/b", ByteBuffer.allocate(1)));
    assertThat(methods).containsExactly("PUT", "GET", "PUT");

    deniesReads = false;
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    await(store.put("p/c", ByteBuffer.allocate(1)));
    assertThat(await(store.warnings("p/"))).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"403, AccessDenied, 2", "404, NoSuchLifecycleConfiguration, 4"})
  void deniedLifecycleRulesAreAskedForOnceADay(int status, String code, int calls) {
    ofBucket = error(status, code);
    for (int hour : new int[] {0, 23, 24, 25}) {
      nanos.set(Duration.ofHours(hour).toNanos());
      assertThat(await(store.warnings("p/"))).isEmpty();
    }

    assertThat(methods).hasSize(calls);
  }
}
