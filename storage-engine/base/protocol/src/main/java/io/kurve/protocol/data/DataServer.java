package io.kurve.protocol.data;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.frame.EventLoops;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.tls.ServerTransport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Listens for the data plane of one store. Each connection goes through
 *
 * <pre>
 *   accept -> handshake (deadline) -> serving (bounded requests in flight) -> closed
 * </pre>
 *
 * and any nonsense on it closes it, and it alone.
 */
public final class DataServer implements AutoCloseable {
  static final String SIDE = "server";
  private static final WriteBufferWaterMark UNSENT_BYTES =
      new WriteBufferWaterMark(4 << 20, 16 << 20);

  private final DataServerConfig config;
  private final Identity self;
  private final StoreGenerations generations;
  private final Serving serving;
  private final WireMetrics metrics;
  private final EventLoops loops;
  private final UnprovenConnections unproven = new UnprovenConnections();

  /** The number of open connections that have authenticated. */
  private final AtomicInteger open = new AtomicInteger();

  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** Creates the handler of a connection that has passed the handshake. */
  private interface Serving {
    AcceptedConnection serve(FrameConnection connection, Channel channel, Peer peer);
  }

  private DataServer(
      DataServerConfig config,
      Identity self,
      StoreGenerations generations,
      Serving serving,
      WireMetrics metrics) {
    this.config = config;
    this.self = self;
    this.generations = generations;
    this.serving = serving;
    this.metrics = metrics;
    this.loops = EventLoops.start("data-server", config.threads());
  }

  /**
   * Serves from now on.
   *
   * @param self of a store
   * @param peers empty: frames between chunkservers are refused
   * @throws KurveException IN_USE when the address is taken, INVALID_ARGUMENT when it isn't ours
   */
  public static DataServer start(
      DataServerConfig config,
      Identity self,
      DataHandler handler,
      Optional<PeerServices> peers,
      WireMetrics metrics) {
    ServerConnection.Services services =
        new ServerConnection.Services(handler, peers, new StoreGenerations());
    return listening(
        new DataServer(
            config,
            self,
            services.generations(),
            (connection, channel, peer) ->
                new ServerConnection(
                    connection, channel.eventLoop(), peer, self, config, services, metrics),
            metrics));
  }

  /** As {@link #start}, for a server that has no store and answers {@link DataClient#call}. */
  public static DataServer forCalls(
      DataServerConfig config, Identity self, CallHandler handler, WireMetrics metrics) {
    return listening(
        new DataServer(
            config,
            self,
            new StoreGenerations(),
            (connection, channel, peer) ->
                new CallConnection(connection, channel.eventLoop(), peer, config, handler),
            metrics));
  }

  private static DataServer listening(DataServer server) {
    try {
      server.bind();
    } catch (KurveException failed) {
      server.close();
      throw failed;
    }
    return server;
  }

  private void bind() {
    ServerBootstrap server =
        new ServerBootstrap()
            .group(loops.group())
            .channel(loops.serverChannel())
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT_BYTES);
    channels.add(ListeningSocket.bind(server, config.bind(), this::accept));
  }

  private void accept(Channel channel) {
    metrics.opened(SIDE);
    channels.add(channel);
    unproven.add(channel);
    channel
        .closeFuture()
        .addListener(closed -> {
          unproven.remove(channel);
          metrics.closed(SIDE);
        });
    FrameConnection connection = FrameConnection.install(channel);
    channel
        .pipeline()
        .addFirst(
            new IdleStateHandler(config.silenceTime().toMillis(), 0, 0, TimeUnit.MILLISECONDS))
        .addLast(
            new ServerHandshakeHandler(
                connection,
                self,
                config,
                metrics,
                peer -> {
                  refuseIfOver(peer);
                  unproven.remove(channel);
                  takePlace(channel);
                  return serving.serve(connection, channel, peer);
                }));
    self.credentials()
        .tls()
        .ifPresent(tls -> channel.pipeline().addFirst(ServerTransport.detector(tls)));
  }

  private void takePlace(Channel channel) {
    if (open.incrementAndGet() > config.maxConnections()) {
      open.decrementAndGet();
      throw new KurveException(
          ErrorCode.REFUSED, // so that it asks another member, which may have room, and lead
          config.maxConnections() + " connections are open, which is the limit",
          "check which clients hold the connections open");
    }
    channel.closeFuture().addListener(closed -> open.decrementAndGet());
  }

  private void refuseIfOver(Peer peer) {
    Optional<PeerHandler.Sender> sender = ServerConnection.sender(peer);
    if (sender.isEmpty()) {
      return;
    }
    StoreId store = sender.get().replica().store();
    StoreGenerations.Highest highest = generations.of(store);
    if (!highest.hears(sender.get().generation())) {
      metrics.staleStart(SIDE);
      throw new KurveException(
          ErrorCode.REFUSED,
          highest.why(store, sender.get().generation()),
          "stop the older process: a newer process has taken over its disk");
    }
  }

  /**
   * A client on this server's network threads: what a chunkserver asks its peers for and what it is
   * asked then wake one thread, not two. To be closed before the server.
   */
  public DataClient client(DataClientConfig clientConfig, Identity client) {
    return new DataClient(clientConfig, client, metrics, generations, loops);
  }

  /** Where it listens, with the port that it got. */
  public HostAndPort address() {
    return channels.stream()
        .map(Channel::localAddress)
        .filter(InetSocketAddress.class::isInstance)
        .map(InetSocketAddress.class::cast)
        .findFirst()
        .map(address -> new HostAndPort(config.bind().host(), address.getPort()))
        .orElseThrow(
            () -> new KurveException(ErrorCode.UNAVAILABLE, "the data server is closed", ""));
  }

  @Override
  public void close() {
    channels.close().awaitUninterruptibly(2, TimeUnit.SECONDS);
    loops.close();
  }
}
