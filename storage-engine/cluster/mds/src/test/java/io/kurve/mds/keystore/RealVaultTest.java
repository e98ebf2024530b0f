package io.kurve.mds.keystore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.testkit.security.VaultTestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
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
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final String ACCOUNT = "system:serviceaccount:kurve-system:mds";

  @Test
  void ruleS13KeysSurviveRotationAndSealing() throws Exception {
    try (VaultTestServer vault = new VaultTestServer(folder)) {
      write("prod.token", vault.enableTransit());
      write("prod.vault", "address=" + vault.address() + "\ntoken-file=prod.token");
      assertThat(refusal(store.generate(NAME))).contains("no trusted TLS connection", "ca-file");
      configure(vault, "token-file=prod.token");
      assertThat(refusal(store.generate(NAME))).contains("HTTP 404");

      vault.run("write", "-f", "transit/keys/prod");
      WrappedKey first = await(store.generate(NAME));
      DataKey key = await(store.unwrap(first));
      assertThat(refusal(store.unwrap(new WrappedKey(NAME, 1, new UUID(1, 2), first.ciphertext()))))
          .contains("HTTP 400");

      vault.run("write", "-f", "transit/keys/prod/rotate");
      WrappedKey second = await(store.rewrap(first));
      assertThat(second.version()).isEqualTo(2).isEqualTo(await(store.newestVersion(NAME)));

      vault.run("operator", "seal");
      assertThat(refusal(store.unwrap(second))).contains("Vault is sealed");
      vault.unseal();
      assertThat(await(store.unwrap(first))).isEqualTo(key);
      assertThat(unwrapWithKubernetesLogin(vault, second)).isEqualTo(key);
      assertTokensAreRenewed(vault);
    }
  }

  private void assertTokensAreRenewed(VaultTestServer vault) throws Exception {
    configure(vault, "token-file=prod.token");
    for (String kind : List.of("-period=768h", "-ttl=768h", "-renewable=false", "-type=batch")) {
      String token = vault.run("token", "create", "-orphan", kind, "-policy=kurve", "-field=token");
      write("prod.token", token);
      store.renewTokens(0);
      assertThat(store.expiringTokens()).as(kind).isEmpty();
      assertThat(vault.run("token", "lookup", token).contains("last_renewal"))
          .as(kind)
          .isEqualTo(kind.endsWith("768h"));
    }
  }

  /** Vault has the service account's token reviewed by an API server, here one that says yes. */
  private DataKey unwrapWithKubernetesLogin(VaultTestServer vault, WrappedKey key)
      throws Exception {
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
      vault.run("auth", "enable", "kubernetes");
      vault.run(
          "write",
          "auth/kubernetes/config",
          "disable_local_ca_jwt=true",
          "kubernetes_ca_cert=@vault-ca.pem",
          "kubernetes_host=http://127.0.0.1:" + kubernetes.getAddress().getPort());
      vault.run(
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
      configure(vault, "kubernetes-role=kurve\nkubernetes-token-file=account");
      await(store.unwrap(key));
      vault.run("token", "revoke", "-mode=path", "auth/kubernetes");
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

  private void configure(VaultTestServer vault, String login) throws IOException {
    write("prod.vault", "address=" + vault.address() + "\nca-file=vault-ca.pem\n" + login);
  }
}
