package io.kurve.dist;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** As much of an S3 bucket as the training run's backups need, in memory and on loopback. */
final class TrainingBucket implements AutoCloseable {
  private static final String PATH = "/training";

  private final HttpServer server;

  /** Only the server's one thread uses this map. */
  private final NavigableMap<String, byte[]> objects = new TreeMap<>();

  TrainingBucket(String address) throws IOException {
    server = HttpServer.create(new InetSocketAddress(address, 0), 0);
    server.createContext(PATH, this::answer);
    server.start();
  }

  String url() {
    return "http://"
        + server.getAddress().getHostString()
        + ":"
        + server.getAddress().getPort()
        + PATH;
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String key = exchange.getRequestURI().getPath().replaceFirst(PATH + "/?", "");
      switch (exchange.getRequestMethod()) {
        case "PUT" -> {
          objects.put(key, exchange.getRequestBody().readAllBytes());
          exchange.sendResponseHeaders(200, -1);
        }
        case "DELETE" -> {
          objects.remove(key);
          exchange.sendResponseHeaders(204, -1);
        }
        default -> {
          byte[] content =
              parameter(exchange, "list-type").isEmpty() ? objects.get(key) : listing(exchange);
          if (content == null) {
            exchange.sendResponseHeaders(404, -1);
          } else {
            exchange.sendResponseHeaders(200, content.length);
            exchange.getResponseBody().write(content);
          }
        }
      }
    }
  }

  private byte[] listing(HttpExchange exchange) {
    String prefix = parameter(exchange, "prefix");
    return objects.tailMap(parameter(exchange, "start-after"), false).entrySet().stream()
        .filter(object -> object.getKey().startsWith(prefix))
        .map(object ->
            "<Contents><Key>%s</Key><Size>%s</Size></Contents>"
                .formatted(object.getKey(), object.getValue().length))
        .collect(
            Collectors.joining(
                "", "<ListBucketResult><IsTruncated>false</IsTruncated>", "</ListBucketResult>"))
        .getBytes(StandardCharsets.UTF_8);
  }

  private static String parameter(HttpExchange exchange, String name) {
    return Stream.ofNullable(exchange.getRequestURI().getQuery())
        .flatMap(query -> Stream.of(query.split("&")))
        .filter(pair -> pair.startsWith(name + "="))
        .map(pair -> pair.substring(name.length() + 1))
        .findFirst()
        .orElse("");
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
