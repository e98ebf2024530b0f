package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.Bucket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The variables that EKS gives a pod, with stand-ins for STS, the Pod Identity agent and S3. The
 * SDK reads the real environment, so the client runs in a process of its own.
 */
@Tag("long")
@Timeout(120)
final class RoleCredentialsTest {
  private static final String ACCOUNT_TOKEN = "account-token";

  @TempDir Path folder = Path.of("");
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
  private final String address = "http://127.0.0.1:" + server.getAddress().getPort();

  RoleCredentialsTest() throws IOException {}

  /** Lists the bucket, and prints the result or the error. */
  static final class Pod {
    private Pod() {}

    public static void main(String[] arguments) {
      try (S3ObjectStore store = new S3ObjectStore(Bucket.parse(arguments[0]))) {
        System.out.println(Stages.await(store.list("", "", 1)));
      } catch (KurveException refusal) {
        System.out.println(refusal.oneLine());
      }
    }
  }

  @BeforeEach
  void start() {
    Instant expiry = Instant.parse("2100-01-01T00:00:00Z");
    server.createContext(
        "/",
        call ->
            answer(
                call,
                new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)
                    .contains("WebIdentityToken=" + ACCOUNT_TOKEN),
"""
<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
<SessionToken>session</SessionToken><Expiration>%s</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
"""
                    .formatted(expiry)));
    server.createContext(
        "/v1/credentials",
        call ->
            answer(
                call,
                header(call, "Authorization").equals(ACCOUNT_TOKEN),
"""
{"AccessKeyId":"ROLE","SecretAccessKey":"secret","Token":"session","Expiration":"%s"}
"""
                    .formatted(expiry)));
    server.createContext(
        "/data",
        call ->
            answer(
                call,
                header(call, "Authorization").contains("Credential=ROLE/")
                    && header(call, "X-Amz-Security-Token").equals("session"),
                "<ListBucketResult><Contents><Key>object</Key></Contents></ListBucketResult>"));
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({ACCOUNT_TOKEN + ", [object]", "other, trust policy"})
  void irsaExchangesTheAccountsToken(String token, String printed) throws Exception {
    assertThat(
            run(
                Map.of(
                    "AWS_ROLE_ARN",
                    "arn:aws:iam::111122223333:role/kurve",
                    "AWS_WEB_IDENTITY_TOKEN_FILE",
                    file(token))))
        .contains(printed);
  }

  @Test
  void podIdentityAsksTheNodesAgent() throws Exception {
    assertThat(
            run(
                Map.of(
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                    address + "/v1/credentials",
                    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
                    file(ACCOUNT_TOKEN))))
        .contains("[object]");
  }

  private String file(String token) throws IOException {
    return Files.writeString(folder.resolve("token"), token).toString();
  }

  private String run(Map<String, String> variables) throws Exception {
    // As the operator writes a store without credentialsSecret.
    Files.writeString(folder.resolve("main.url"), address + "/data");
    // With this file, no host name resolves.
    Path hosts = Files.writeString(folder.resolve("hosts"), "");
    ProcessBuilder pod =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + folder,
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Pod.class.getName(),
                address + "/data")
            .redirectErrorStream(true);
    pod.environment().clear();
    pod.environment().putAll(variables);
    pod.environment()
        .putAll(
            Map.of(
                StoreFolder.VARIABLE,
                folder.toString(),
                "AWS_REGION",
                "eu-west-1",
                "AWS_ENDPOINT_URL_STS",
                address,
                "AWS_EC2_METADATA_DISABLED",
                "true"));
    Process process = pod.start();
    String printed = process.inputReader(StandardCharsets.UTF_8).readAllAsString();
    assertThat(process.waitFor()).as(printed).isZero();
    return printed;
  }

  private static String header(HttpExchange call, String name) {
    return Objects.toString(call.getRequestHeaders().getFirst(name), "");
  }

  private static void answer(HttpExchange call, boolean allowed, String body) throws IOException {
    String denial = "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>";
    call.sendResponseHeaders(allowed ? 200 : 403, 0);
    call.getResponseBody().write((allowed ? body : denial).getBytes(StandardCharsets.UTF_8));
    call.close();
  }
}
