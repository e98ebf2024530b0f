package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.Bucket;
import io.kurve.testkit.object.S3TestServer;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The same tests on MinIO, and those that need its policies and versioning. */
@Tag("long")
final class MinioObjectStoreTest extends S3ObjectStoreTest {
  @Override
  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.startMinio(home);
  }

  @Test
  void aPolicyThatDemandsEncryptionIsNamedAndCanBeMet() throws Exception {
    Bucket secure = Bucket.parse(server.createBucket("secure"));
    Map<String, String> keys =
        server.addUser(
            "encrypting",
            """
            {"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::secure/*"]},
            {"Effect":"Deny","Action":["s3:PutObject"],"Resource":["arn:aws:s3:::secure/*"],
             "Condition":{"Null":{"s3:x-amz-server-side-encryption":true}}}
            """);
    ByteBuffer content = ByteBuffer.allocate(1 << 20);
    try (S3ObjectStore store = new S3ObjectStore(secure, keys)) {
      assertFails(store.put("a", content), ErrorCode.REFUSED, "set KURVE_S3_SSE to AES256");
    }
    Map.of("KURVE_S3_SSE", "AES256", "KURVE_S3_SSE_KMS_KEY_ID", "test")
        .forEach((name, value) -> {
          Map<String, String> variables = new HashMap<>(keys);
          variables.put(name, value);
          try (S3ObjectStore store = new S3ObjectStore(secure, variables)) {
            await(store.put(name, content));
            assertThat(await(store.get(name, 0, 2 << 20))).isEqualTo(content);
          }
        });
  }

  @Test
  void keysThatAreLimitedToAPrefixTellMissingFromForbidden() throws Exception {
    Bucket shared = Bucket.parse(server.createBucket("shared"));
    Map<String, String> keys =
        server.addUser(
            "tenant",
            """
            {"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":["arn:aws:s3:::shared/p/*"]},
            {"Effect":"Allow","Action":["s3:ListBucket"],"Resource":["arn:aws:s3:::shared"],
             "Condition":{"StringLike":{"s3:prefix":["p/*"]}}}
            """);
    try (S3ObjectStore store = new S3ObjectStore(shared, keys)) {
      assertFails(store.get("p/a", 0, 1), ErrorCode.NOT_FOUND, "p/a");
      assertFails(store.get("q/a", 0, 1), ErrorCode.REFUSED, "403");
      await(store.put("p/a", ByteBuffer.allocate(1)));
      assertFails(store.delete("p/a"), ErrorCode.REFUSED, "s3:DeleteObject");
      assertThat(await(store.warnings("p/"))).isEmpty();
    }
  }

  @Test
  void theRuleInTheVersioningWarningIsAcceptedAndEndsTheWarning() throws Exception {
    try (S3ObjectStore store =
        new S3ObjectStore(
            Bucket.parse(server.createBucket("versions") + "/p"), S3TestServer.KEYS)) {
      server.mc("", "version", "enable", "test/versions");
      await(store.put("p/k/a", ByteBuffer.allocate(1)));
      String warning = await(store.warnings("p/k/")).getFirst().cure();

      server.mc(
          "{\"Rules\":[" + warning.substring(warning.indexOf('{')) + "]}",
          "ilm",
          "import",
          "test/versions");
      server.mc("", "ilm", "rule", "add", "--expire-days=30", "--prefix=logs/", "test/versions");
      server.mc("", "ilm", "rule", "add", "--expire-days=30", "--tags=a=b", "test/versions");
      assertThat(await(store.warnings("p/k/"))).isEmpty();

      server.mc("", "ilm", "rule", "add", "--expire-days=30", "test/versions");
      assertThat(await(store.warnings("p/k/")))
          .singleElement()
          .asString()
          .contains("deletes objects in p/k/");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "http:, ?region=eu-west-1, REFUSED, region=us-east-1",
    "https:, '', UNAVAILABLE, start the URL with http://"
  })
  void aWrongRegionOrSchemeIsNamed(String scheme, String query, ErrorCode code, String remedy) {
    try (S3ObjectStore store =
        new S3ObjectStore(
            Bucket.parse(server.endpoint().replace("http:", scheme) + "/data" + query),
            S3TestServer.KEYS)) {
      assertFails(store.list("", "", 1), code, remedy);
    }
  }
}
