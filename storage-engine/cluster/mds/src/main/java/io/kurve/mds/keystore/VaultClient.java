package io.kurve.mds.keystore;

import io.kurve.core.failure.KurveException;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.MasterKeyStore;
import io.kurve.mds.keystore.VaultSettings.Login;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Authenticated calls to Vault or OpenBao for one master key. They block, on any thread. */
final class VaultClient {
  /** Below the MDS's deadline, so that the caller learns which address does not answer. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * A request outlives its caller's wait, because canceling closes the connection. On a busy
   * machine, no TLS handshake would otherwise finish.
   */
  private static final Duration CANCEL_DELAY = Duration.ofSeconds(10);

  private static final int MAX_REPLY_BYTES = 1 << 20;
  private static final int MAX_ERROR_CHARACTERS = 200;
  private static final int OK = 200;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int BAD_REQUEST = 400;
  private static final Pattern TOKEN = Pattern.compile("\\p{Graph}+");

  private final MasterKeyName name;
  private final VaultSettings settings;
  private final HttpClient http;

  /** From the last Kubernetes login. It is replaced when Vault refuses it. */
  private volatile @Nullable String session;

  private volatile Optional<TokenRenewal> renewal = Optional.empty();

  VaultClient(MasterKeyName name, VaultSettings settings) {
    this.name = name;
    this.settings = settings;
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(TIMEOUT.plus(CANCEL_DELAY));
    settings.authorities().map(this::trusting).ifPresent(builder::sslContext);
    this.http = builder.build();
  }

  /** A successful answer. */
  final class Reply {
    private final Map<String, String> values;

    private Reply(Map<String, String> values) {
      this.values = values;
    }

    String get(String pointer) {
      String value = values.get(pointer);
      if (value == null) {
        throw unexpected(pointer);
      }
      return value;
    }

    <T> T parse(String pointer, Function<String, T> parser) {
      try {
        return parser.apply(get(pointer));
      } catch (IllegalArgumentException | DateTimeException malformed) {
        throw unexpected(pointer);
      }
    }
  }

  boolean uses(VaultSettings current) {
    return settings.equals(current);
  }

  Reply get(String path) throws IOException {
    return call(request(path).GET(), path);
  }

  Reply post(String path, Map<String, String> body) throws IOException {
    return call(posting(path, body), path);
  }

  /** Only for a token file, because a Kubernetes login is repeated when its token has expired. */
  void renewToken(long nowNanos) throws IOException {
    if (settings.login() instanceof Login.TokenFile(Path file)) {
      String token = token(file);
      TokenRenewal current =
          renewal
              .filter(known -> known.isFor(token))
              .orElseGet(() -> new TokenRenewal(this, token, nowNanos));
      renewal = Optional.of(current);
      current.runIfDue(nowNanos);
    }
  }

  Optional<MasterKeyStore.Expiry> expiringToken() {
    return renewal.flatMap(TokenRenewal::nearEnd).map(end -> new MasterKeyStore.Expiry(name, end));
  }

  private KurveException unexpected(String pointer) {
    return unavailable("answered without a valid " + pointer, "check the address and the mount");
  }

  private Reply call(HttpRequest.Builder request, String path) throws IOException {
    return switch (settings.login()) {
      case Login.TokenFile(Path file) -> accept(path, send(request, token(file)));
      case Login.Kubernetes login -> {
        String known = session;
        if (known != null) {
          HttpResponse<byte[]> response = send(request, known);
          if (response.statusCode() != FORBIDDEN) {
            yield accept(path, response);
          }
        }
        yield accept(path, send(request, logIn(login)));
      }
    };
  }

  private String logIn(Login.Kubernetes login) throws IOException {
    String path = "auth/" + login.mount() + "/login";
    HttpResponse<byte[]> response =
        send(posting(path, Map.of("role", login.role(), "jwt", token(login.accountToken()))));
    if (response.statusCode() == BAD_REQUEST || response.statusCode() == FORBIDDEN) {
      throw refusal(
          path,
          response,
          "bind Vault's role "
              + login.role()
              + " to the MDS's service account and its token's audience, and check that Vault may review tokens");
    }
    String token = accept(path, response).get("/auth/client_token");
    if (!TOKEN.matcher(token).matches()) {
      throw unexpected("/auth/client_token");
    }
    session = token;
    return token;
  }

  private static String token(Path file) throws IOException {
    String token = VaultSettings.text(file).strip();
    if (!TOKEN.matcher(token).matches()) {
      throw FolderKeyStore.unavailable(
          file + " does not hold a token", "write only the token into the file");
    }
    return token;
  }

  private HttpRequest.Builder request(String path) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(settings.address() + "/v1/" + path))
            .header("X-Vault-Request", "true");
    settings.namespace().ifPresent(namespace -> request.header("X-Vault-Namespace", namespace));
    return request;
  }

  private HttpRequest.Builder posting(String path, Map<String, String> body) throws IOException {
    return request(path)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofByteArray(VaultJson.write(body)));
  }

  private HttpResponse<byte[]> send(HttpRequest.Builder request, String token) {
    return send(request.setHeader("X-Vault-Token", token));
  }

  /** A request's own timeout would end with the headers, and not cover a stalled body. */
  private HttpResponse<byte[]> send(HttpRequest.Builder request) {
    CompletableFuture<HttpResponse<byte[]>> response =
        http.sendAsync(
            request.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_REPLY_BYTES));
    try {
      return response.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof SSLException tls
          ? unavailable(
              "has no trusted TLS connection: " + tls.getMessage(),
              "set ca-file to the CA of Vault's certificate, and use an address that the certificate names")
          : unavailable(
              "can't be reached: " + failed.getCause(), "start Vault, or correct the address");
    } catch (TimeoutException late) {
      CompletableFuture.delayedExecutor(CANCEL_DELAY.toMillis(), TimeUnit.MILLISECONDS)
          .execute(() -> response.cancel(true));
      throw unavailable(
          "did not answer in " + TIMEOUT.toSeconds() + " s", "check Vault and the network");
    } catch (InterruptedException stopped) {
      response.cancel(true);
      Thread.currentThread().interrupt();
      throw unavailable("was not waited for, because the MDS is stopping", "try again");
    }
  }

  private Reply accept(String path, HttpResponse<byte[]> response) {
    return switch (response.statusCode()) {
      case OK -> new Reply(VaultJson.read(response.body()));
      case FORBIDDEN ->
          throw refusal(
              path,
              response,
              "replace the token if it was not renewed in time, or give its policy access to this path");
      case NOT_FOUND ->
          throw refusal(
              path, response, "correct the key and the mount, or restore the transit key");
      case BAD_REQUEST ->
          throw refusal(
              path,
              response,
              "use the transit key that wrapped the data keys, of type aes256-gcm96, and allow its old versions to decrypt");
      default -> throw refusal(path, response, "unseal Vault if it is sealed, or see its log");
    };
  }

  private KurveException refusal(String path, HttpResponse<byte[]> response, String remedy) {
    String error =
        Optional.ofNullable(VaultJson.read(response.body()).get("/errors/0"))
            .map(text -> text.replaceAll("\\s+", " ").strip())
            .map(text ->
                " (" + text.substring(0, Math.min(text.length(), MAX_ERROR_CHARACTERS)) + ")")
            .orElse("");
    return unavailable("answered " + path + " with HTTP " + response.statusCode() + error, remedy);
  }

  private KurveException unavailable(String what, String remedy) {
    return FolderKeyStore.unavailable(
        "master key %s is unavailable: Vault at %s %s".formatted(name, settings.address(), what),
        remedy);
  }

  private SSLContext trusting(String pem) {
    try {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate authority :
          CertificateFactory.getInstance("X.509")
              .generateCertificates(
                  new ByteArrayInputStream(pem.getBytes(StandardCharsets.ISO_8859_1)))) {
        trusted.setCertificateEntry("ca-" + trusted.size(), authority);
      }
      if (trusted.size() == 0) {
        throw new CertificateException("the file is empty");
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException invalid) {
      throw FolderKeyStore.unavailable(
          "the ca-file of master key " + name + " holds no certificate: " + invalid.getMessage(),
          "write the CA of Vault's certificate into the file, as PEM");
    }
  }
}
