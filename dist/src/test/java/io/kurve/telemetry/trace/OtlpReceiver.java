package io.kurve.telemetry.trace;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Receives OTLP/HTTP on loopback, and parses it with the protocol's own message classes. */
public final class OtlpReceiver implements AutoCloseable {
  private static final long HANG_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final HttpServer server;
  private final List<Received> received = new ArrayList<>();

  public record Received(String service, Span span) {
    public String trace() {
      return hex(span.getTraceId());
    }

    public String tag(String key) {
      return valueOf(span.getAttributesList(), key);
    }

    public long nanos() {
      return span.getEndTimeUnixNano() - span.getStartTimeUnixNano();
    }
  }

  public OtlpReceiver() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/v1/traces", this::receive);
    server.start();
  }

  public URI endpoint() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      // An export request is encoded as TracesData is.
      TracesData.parseFrom(exchange.getRequestBody()).getResourceSpansList().forEach(this::keep);
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private synchronized void keep(ResourceSpans spans) {
    String service = valueOf(spans.getResource().getAttributesList(), "service.name");
    spans.getScopeSpansList().stream()
        .flatMap(scope -> scope.getSpansList().stream())
        .forEach(span -> received.add(new Received(service, span)));
    notifyAll();
  }

  public synchronized List<Received> all() {
    return List.copyOf(received);
  }

  /**
   * Waits for a span and all its ancestors.
   *
   * @param path "SERVICE NAME" of each span, from the root down; of a gRPC method, only the end
   * @return the last span of the path
   */
  public Received await(String... path) throws InterruptedException {
    return await(_ -> true, path);
  }

  public synchronized Received await(Predicate<Received> last, String... path)
      throws InterruptedException {
    long end = System.nanoTime() + HANG_NANOS;
    while (true) {
      Optional<Received> found =
          received.stream().filter(last).filter(one -> endsPath(one, List.of(path))).findFirst();
      if (found.isPresent()) {
        return found.get();
      }
      if (System.nanoTime() - end > 0) {
        throw new AssertionError(
            List.of(path)
                + " is not among "
                + received.stream().map(OtlpReceiver::title).distinct().toList());
      }
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }

  private boolean endsPath(Received one, List<String> path) {
    if (!title(one).equals(path.getLast())) {
      return false;
    }
    return path.size() == 1
        ? one.span().getParentSpanId().isEmpty()
        : received.stream()
            .filter(parent -> parent.span().getSpanId().equals(one.span().getParentSpanId()))
            .filter(parent -> parent.trace().equals(one.trace()))
            .anyMatch(parent -> endsPath(parent, path.subList(0, path.size() - 1)));
  }

  private static String title(Received one) {
    return one.service().replaceFirst("^kurve-", "")
        + " "
        + one.span().getName().replaceFirst(".*/", "");
  }

  public static String hex(ByteString id) {
    return HexFormat.of().formatHex(id.toByteArray());
  }

  private static String valueOf(List<KeyValue> attributes, String key) {
    return attributes.stream()
        .filter(attribute -> attribute.getKey().equals(key))
        .map(attribute -> attribute.getValue().getStringValue())
        .findFirst()
        .orElse("");
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
