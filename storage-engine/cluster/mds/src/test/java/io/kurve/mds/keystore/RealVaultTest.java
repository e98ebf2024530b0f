package io.kurve.mds.keystore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Against the Vault of build/vault: on loopback, over TLS, and with the manual's policy. */
@Tag("long")
@Timeout(900)
class RealVaultTest extends KeyStoreFixture {
  private static final String VAULT = Path.of("../../../build/vault").toAbsolutePath().toString();
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final String POLICY =
      """
      path "transit/keys/prod" { capabilities = ["read"] }
      path "transit/encrypt/prod" { capabilities = ["update"] }
      path "transit/decrypt/prod" { capabilities = ["update"] }
      """;
  private static final String ACCOUNT = "system:serviceaccount:kurve-system:mds";

  private String address = "";

  @Test
  void ruleS13KeysSurviveRotationAndSealing() throws Exception {
    Process server = startVault();
    try {
      String unsealKey = awaitUnsealKey(server);
      vault("secrets", "enable", "transit");
      write("policy.hcl", POLICY);
      vault("policy", "write", "kurve", "policy.hcl");
      write("prod.token", vault("token", "create", "-policy=kurve", "-field=token"));
      write("prod.vault", "address=" + address + "\ntoken-file=prod.token");
      assertThat(refusal(store.generate(NAME))).contains("no trusted TLS connection", "ca-file");
      configure("token-file=prod.token");
      assertThat(refusal(store.generate(NAME))).contains("HTTP 404");

      vault("write", "-f", "transit/keys/prod");
      WrappedKey first = await(store.generate(NAME));
      DataKey key = await(store.unwrap(first));
      assertThat(refusal(store.unwrap(new WrappedKey(NAME, 1, new UUID(1, 2), first.ciphertext()))))
          .contains("HTTP 400");

      vault("write", "-f", "transit/keys/prod/rotate");
      WrappedKey second = await(store.rewrap(first));
      assertThat(second.version()).isEqualTo(2).isEqualTo(await(store.newestVersion(NAME)));

      vault("operator", "seal");
      assertThat(refusal(store.unwrap(second))).contains("Vault is sealed");
      vault("operator", "unseal", unsealKey);
      assertThat(await(store.unwrap(first))).isEqualTo(key);
      assertThat(unwrapWithKubernetesLogin(second)).isEqualTo(key);
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  /** Vault has the service account's token reviewed by an API server, here one that says yes. */
  private DataKey unwrapWithKubernetesLogin(WrappedKey key) throws Exception {
    byte[] review =
        "{\"status\":{\"authenticated\":true,\"user\":{\"username\":\"%s\",\"uid\":\"1\"}}}"
            .formatted(ACCOUNT)
            .getBytes(StandardCharsets.UTF_8);
    HttpServer kubernetes = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    kubernetes.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(201, review.length);
          exchange.getResponseBody().write(review);
          exchange.close();
        });
    kubernetes.start();
    try {
      vault("auth", "enable", "kubernetes");
      vault(
          "write",
          "auth/kubernetes/config",
          "disable_local_ca_jwt=true",
          "kubernetes_ca_cert=@vault-ca.pem",
          "kubernetes_host=http://127.0.0.1:" + kubernetes.getAddress().getPort());
      vault(
          "write",
          "auth/kubernetes/role/kurve",
          "policies=kurve",
          "bound_service_account_names=mds",
          "bound_service_account_namespaces=kurve-system");
      String claims =
          "{\"sub\":\"%s\",\"kubernetes.io\":{\"namespace\":\"kurve-system\",\"serviceaccount\":{\"name\":\"mds\",\"uid\":\"1\"}}}"
              .formatted(ACCOUNT);
      write(
          "account",
          base64("{\"alg\":\"RS256\"}") + "." + base64(claims) + "." + base64("unsigned"));
      configure("kubernetes-role=kurve\nkubernetes-token-file=account");
      await(store.unwrap(key));
      vault("token", "revoke", "-mode=path", "auth/kubernetes");
      return await(store.unwrap(key));
    } finally {
      kubernetes.stop(0);
    }
  }

  private static String base64(String text) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private void configure(String login) throws IOException {
    write("prod.vault", "address=" + address + "\nca-file=vault-ca.pem\n" + login);
  }

  private Process startVault() throws IOException {
    String listen;
    try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
      listen = "127.0.0.1:" + free.getLocalPort();
    }
    address = "https://" + listen;
    write("server.hcl", "disable_clustering = true");
    return command(
            "server",
            "-dev-tls",
            "-dev-tls-cert-dir=" + folder,
            "-dev-listen-address=" + listen,
            "-dev-root-token-id=root",
            "-dev-no-store-token",
            "-config=server.hcl",
            "-log-level=error")
        .start();
  }

  /** Vault prints the key when it serves. */
  private static String awaitUnsealKey(Process server) throws IOException {
    BufferedReader output = server.inputReader(StandardCharsets.UTF_8);
    StringBuilder printed = new StringBuilder();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.startsWith("Unseal Key: ")) {
        return line.substring(line.indexOf(':') + 1).strip();
      }
      printed.append(line).append('\n');
    }
    throw new AssertionError("Vault did not start:\n" + printed);
  }

  private String vault(String... arguments) throws Exception {
    ProcessBuilder command = command(arguments);
    command.environment().put("VAULT_ADDR", address);
    command.environment().put("VAULT_TOKEN", "root");
    command.environment().put("VAULT_CACERT", "vault-ca.pem");
    Process process = command.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private ProcessBuilder command(String... arguments) {
    List<String> words = new ArrayList<>(List.of(VAULT));
    words.addAll(List.of(arguments));
    ProcessBuilder command =
        new ProcessBuilder(words).directory(folder.toFile()).redirectErrorStream(true);
    // The user's own settings must not lead the test to another Vault.
    command.environment().keySet().removeIf(name -> name.startsWith("VAULT_"));
    return command;
  }
}
