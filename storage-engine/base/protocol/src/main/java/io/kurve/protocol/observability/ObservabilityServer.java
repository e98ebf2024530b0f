package io.kurve.protocol.observability;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.data.ListeningSocket;
import io.kurve.protocol.data.UnprovenConnections;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.exporter.common.TextFormat;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Serves /metrics, /healthz, /readyz and /caught-up to GET; anything else is 404 or 405.
 *
 * <p>Anybody may connect, so a new connection displaces the oldest once the limit is reached (rule
 * S10). The JDK's HTTP server would refuse the new one, which may be the kubelet's probe.
 */
public final class ObservabilityServer implements AutoCloseable {
  private static final int MAX_CONNECTIONS = 64;

  /**
   * What a server says about itself; empty is good, else the one line that says why not.
   *
   * @param caughtUp its restart is over, so that the next server may be stopped
   */
  public record Probes(
      Supplier<Optional<String>> health,
      Supplier<Optional<String>> readiness,
      Supplier<Optional<String>> caughtUp) {
    /** The probes of a server that has nothing to catch up with. */
    public Probes(Supplier<Optional<String>> health, Supplier<Optional<String>> readiness) {
      this(health, readiness, readiness);
    }
  }

  // No daemon: the thread keeps a server alive after its main method has returned.
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("observability", false), NioIoHandler.newFactory());
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final UnprovenConnections connections = new UnprovenConnections(MAX_CONNECTIONS);
  private final Scrapes scrapes;
  private final Probes probes;
  private final HostAndPort address;

  private ObservabilityServer(HostAndPort bind, CollectorRegistry registry, Probes probes) {
    this.scrapes = new Scrapes(() -> metrics(registry), executor);
    this.probes = probes;
    this.address = listen(bind);
  }

  /**
   * @param bind port 0 takes a free one
   */
  public static ObservabilityServer start(
      HostAndPort bind, CollectorRegistry registry, Probes probes) {
    return new ObservabilityServer(bind, registry, probes);
  }

  private HostAndPort listen(HostAndPort bind) {
    ServerBootstrap server =
        new ServerBootstrap().group(loop).channel(NioServerSocketChannel.class);
    try {
      Channel socket = ListeningSocket.bind(server, bind, this::accept);
      return new HostAndPort(bind.host(), ((InetSocketAddress) socket.localAddress()).getPort());
    } catch (KurveException failed) {
      close();
      throw failed;
    }
  }

  private void accept(Channel channel) {
    connections.add(channel);
    channel.closeFuture().addListener(_ -> connections.remove(channel));
    HttpConnection.install(channel, this::get);
  }

  private CompletionStage<HttpConnection.Response> get(String path) {
    return switch (path) {
      case "/metrics" -> scrapes.next();
      case "/healthz" -> probe(probes.health());
      case "/readyz" -> probe(probes.readiness());
      case "/caught-up" -> probe(probes.caughtUp());
      default ->
          CompletableFuture.completedStage(
              HttpConnection.Response.line(
                  HttpResponseStatus.NOT_FOUND,
                  "the endpoints are /metrics, /healthz, /readyz and /caught-up"));
    };
  }

  private CompletionStage<HttpConnection.Response> probe(Supplier<Optional<String>> problem) {
    return CompletableFuture.supplyAsync(problem, executor)
        .thenApply(reason ->
            HttpConnection.Response.line(
                reason.isEmpty() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
                reason.orElse("ok")));
  }

  private static HttpConnection.Response metrics(CollectorRegistry registry) {
    StringWriter text = new StringWriter();
    try {
      TextFormat.write004(text, registry.metricFamilySamples());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return new HttpConnection.Response(
        HttpResponseStatus.OK,
        TextFormat.CONTENT_TYPE_004,
        StandardCharsets.UTF_8.encode(text.toString()));
  }

  /** With the port that it got. */
  public HostAndPort address() {
    return address;
  }

  @Override
  public void close() {
    var _ =
        loop.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
    executor.shutdown();
  }
}
