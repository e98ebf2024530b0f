package io.kurve.cli.dashboard;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.kurve.admin.Connections;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.data.BindFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Serves the page on loopback.
 *
 * <pre>
 *   GET /                   the page, with the current state inside
 *   GET /state?V1,V2,...    the state, without the feeds whose versions the page has
 *   GET /FILE               the page's style sheet, icon and scripts
 * </pre>
 */
public final class Dashboard implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final String STATE_MARK = "{{state}}";
  private static final Duration PAGE_WAIT = Duration.ofSeconds(3);
  private static final Duration UPDATE_WAIT = Duration.ofSeconds(1);
  private static final Duration BUCKET_INTERVAL = Duration.ofMinutes(1);

  private static final List<String> FILES =
      List.of(
          "style.css",
          "icon.svg",
          "app.js",
          "dom.js",
          "format.js",
          "feeds.js",
          "table.js",
          "plots.js",
          "claims.js",
          "health.js",
          "disks.js",
          "volumes.js",
          "protection.js",
          "repair.js");

  private static final Map<String, String> TYPES =
      Map.of("css", "text/css", "svg", "image/svg+xml", "js", "text/javascript");

  /** No outside assets, no inline script, and no way for a script to turn a text into markup. */
  private static final String CONTENT_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'";

  private record Response(int status, String type, String body) {}

  private final PageState state;
  private final String page;
  private final Map<String, Response> files = new HashMap<>();
  private final HttpServer server;

  private Dashboard(int port, PageState state) throws IOException {
    this.state = state;
    this.page = resource("index.html");
    for (String file : FILES) {
      String type = Objects.requireNonNull(TYPES.get(file.substring(file.indexOf('.') + 1)));
      files.put("/" + file, new Response(200, type, resource(file)));
    }
    try {
      this.server = HttpServer.create(new InetSocketAddress(HOST, port), 64);
    } catch (IOException failed) {
      throw BindFailure.of(new HostAndPort(HOST, port), failed);
    }
  }

  /**
   * @param port 0 takes a free one
   * @param backups lists a bucket's backups
   * @param commands completes the commands in a remedy
   */
  public static Dashboard start(
      int port,
      ClusterId id,
      Connections.Cluster cluster,
      Optional<Supplier<Object>> backups,
      UnaryOperator<String> commands)
      throws IOException {
    List<Feed.Source> sources = new ArrayList<>(new ClusterSources(cluster, commands).all());
    backups.ifPresent(list -> sources.add(new Feed.Source("backups", BUCKET_INTERVAL, list)));
    Dashboard dashboard = new Dashboard(port, new PageState(id, sources, commands));
    dashboard.server.createContext("/", dashboard::serve);
    dashboard.server.setExecutor(Thread::startVirtualThread);
    dashboard.server.start();
    return dashboard;
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(Dashboard.class.getResourceAsStream(name), name)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  public String url() {
    return "http://" + HOST + ":" + server.getAddress().getPort() + "/";
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      Response response = respond(exchange);
      Headers headers = exchange.getResponseHeaders();
      headers.set("Content-Type", response.type() + "; charset=utf-8");
      headers.set("Content-Security-Policy", CONTENT_POLICY);
      headers.set("Cross-Origin-Resource-Policy", "same-origin");
      headers.set("X-Content-Type-Options", "nosniff");
      headers.set("Cache-Control", "no-store");
      headers.set("Allow", "GET, HEAD");
      if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(response.status(), -1);
      } else {
        byte[] body = response.body().getBytes(UTF_8);
        exchange.sendResponseHeaders(response.status(), body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private Response respond(HttpExchange exchange) throws IOException {
    List<String> hosts = exchange.getRequestHeaders().getOrDefault("Host", List.of());
    if (!LoopbackHost.isNamed(hosts, exchange.getRequestURI())) {
      return refusal(403, "the Host header is foreign; open the page as localhost or 127.0.0.1");
    }
    if (!Set.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
      return refusal(405, "the dashboard is read-only, and serves only GET and HEAD");
    }
    String path = exchange.getRequestURI().getRawPath();
    return switch (path) {
      case "/" ->
          new Response(200, "text/html", page.replace(STATE_MARK, state.read(Set.of(), PAGE_WAIT)));
      case "/state" -> {
        String query = Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), "");
        Set<String> known = Set.copyOf(List.of(query.split(",", -1)));
        yield new Response(200, "application/json", state.read(known, UPDATE_WAIT));
      }
      default -> files.getOrDefault(path, refusal(404, "there is no such page; open /"));
    };
  }

  private static Response refusal(int status, String text) {
    return new Response(status, "text/plain", text + "\n");
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
