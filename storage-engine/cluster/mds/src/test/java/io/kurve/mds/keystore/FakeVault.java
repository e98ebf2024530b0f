package io.kurve.mds.keystore;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** The few routes of Vault that the MDS uses, on loopback. Its ciphertext is the plaintext. */
final class FakeVault implements AutoCloseable {
  record Answer(int status, String body) {}

  final List<String> requests = new CopyOnWriteArrayList<>();
  volatile String token = "token-1";
  volatile int version = 1;
  volatile boolean stalls;

  // The token's life, in seconds since its creation. A TTL of 0 never ends.
  volatile long now;
  volatile long ttl;
  volatile long end;
  volatile long maxTtl = Long.MAX_VALUE;
  volatile boolean renewable;
  volatile String deniedPath = "none";

  volatile Optional<Answer> fixedAnswer = Optional.empty();
  private final HttpServer server;

  FakeVault() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/v1/", this::serve);
    server.start();
  }

  String address() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void serve(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    requests.add(
        Objects.toString(exchange.getRequestHeaders().getFirst("X-Vault-Namespace"), "") + path);
    Map<String, String> body = VaultJson.read(exchange.getRequestBody().readAllBytes());
    String shown = Objects.toString(exchange.getRequestHeaders().getFirst("X-Vault-Token"), "");
    Answer answer = fixedAnswer.orElseGet(() -> answer(path, shown, body));
    byte[] bytes = answer.body().getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(answer.status(), bytes.length);
    if (!stalls) {
      exchange.getResponseBody().write(bytes);
      exchange.close();
    }
  }

  private Answer answer(String path, String shownToken, Map<String, String> body) {
    if (path.endsWith("/login") && body.equals(Map.of("/role", "kurve", "/jwt", "account"))) {
      return new Answer(200, "{\"auth\":{\"client_token\":\"" + token + "\"}}");
    }
    if (!shownToken.equals(token) || (ttl > 0 && now >= end) || path.endsWith(deniedPath)) {
      return new Answer(403, "{\"errors\":[\"permission denied\"]}");
    }
    if (path.endsWith("/lookup-self")) {
      return data(
          ttl == 0
              ? "\"ttl\":0,\"expire_time\":null"
              : "\"ttl\":%d,\"creation_time\":0,\"creation_ttl\":%d,\"expire_time\":\"%s\",\"renewable\":%b"
                  .formatted(end - now, ttl, Instant.ofEpochSecond(end), renewable));
    }
    if (path.endsWith("/renew-self")) {
      if (!renewable) {
        return new Answer(400, "{\"errors\":[\"lease is not renewable\"]}");
      }
      end = Math.min(now + ttl, maxTtl);
      return new Answer(200, "{\"auth\":{\"lease_duration\":" + (end - now) + "}}");
    }
    if (path.contains("/encrypt/")) {
      return data("\"ciphertext\":\"vault:v" + version + ":" + body.get("/plaintext") + "\"");
    }
    if (path.contains("/decrypt/")) {
      return data(
          "\"plaintext\":\"" + body.getOrDefault("/ciphertext", "").replaceFirst(".*:", "") + "\"");
    }
    return data("\"latest_version\":" + version);
  }

  private static Answer data(String field) {
    return new Answer(200, "{\"auth\":null,\"data\":{" + field + "}}");
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
