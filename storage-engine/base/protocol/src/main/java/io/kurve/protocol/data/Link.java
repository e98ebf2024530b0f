package io.kurve.protocol.data;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.failure.Causes;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.frame.EventLoops;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.frame.FrameType;
import io.kurve.protocol.frame.Outbox;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.tls.ClientTransport;
import io.kurve.protocol.v1.Welcome;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way to one store at one address: one connection for requests, made when there is something to
 * send. All state belongs to one event loop.
 *
 * <pre>
 *            ask                 welcome                 lost
 *   IDLE ----------> CONNECTING ---------> OPEN ----------------------> IDLE
 *     ^                  | failed                                        |
 *     +------------------+  back-off: asks fail at once until it is over +
 * </pre>
 *
 * <p>An open link replaces a connection whose {@link ClientTransport} is outdated. It opens the new
 * connection first. New requests then wait for one ping on the old connection, so that the server
 * receives all requests in order. The old connection stays open until its replies have arrived.
 */
final class Link {
  /**
   * Where a link leads. Lanes keep one kind of traffic from waiting behind another. A metaserver
   * has no store.
   */
  record Target(HostAndPort address, Optional<StoreId> store, Lane lane) {}

  enum Lane {
    DATA,
    PEER,
    REPLICA
  }

  private static final Logger log = LoggerFactory.getLogger(Link.class);
  private static final long SWEEP_MILLIS = 20;
  private static final long TRANSPORT_CHECK_MILLIS = 250;

  private enum State {
    IDLE,
    CONNECTING,
    OPEN,
    CLOSED
  }

  /** The steps of replacing an open link's connection. */
  private enum Replacement {
    NONE,
    CONNECTING,
    AWAITING_PONG,
    DRAINING
  }

  private final Target target;
  private final Identity self;
  private final DataClientConfig config;
  private final WireMetrics metrics;
  private final StoreGenerations.Highest highest;
  private final EventLoops loops;
  private final EventLoop loop;
  private final Outbox outbox;
  private final ArrayDeque<Ask> waiting = new ArrayDeque<>();
  private final Map<Long, Ask> inFlight = new LinkedHashMap<>();
  private volatile State state = State.IDLE;
  private @Nullable FrameConnection connection;
  private int serverLimit = Integer.MAX_VALUE;
  private long correlation;

  /** The earliest request that has been answered since the last sweep, in time or not. */
  private long earliestAnswered = Long.MAX_VALUE;

  private long backOffNanos;
  private long retryAtNanos;
  private KurveException lastFailure =
      new KurveException(ErrorCode.UNAVAILABLE, "never connected", "");
  private boolean sweeping;
  private Replacement replacement = Replacement.NONE;

  /** The replaced connection, which carried the requests up to {@link #lastOnRetired}. */
  private @Nullable FrameConnection retired;

  private long lastOnRetired;

  Link(
      Target target,
      Identity self,
      DataClientConfig config,
      WireMetrics metrics,
      StoreGenerations.Highest highest,
      EventLoops loops) {
    this.target = target;
    this.self = self;
    this.config = config;
    this.metrics = metrics;
    this.highest = highest;
    this.loops = loops;
    this.loop = loops.group().next();
    this.outbox = new Outbox(loop, this::flush);
    this.backOffNanos = config.firstBackOff().toNanos();
    this.retryAtNanos = System.nanoTime();
  }

  /** From any thread. */
  void ask(Ask ask) {
    if (!outbox.execute(() -> accept(ask))) {
      ask.answer().failed(ErrorCode.UNAVAILABLE, "the data client is closed", false);
    }
  }

  /** From any thread; false starts to connect. */
  boolean connected() {
    if (state == State.OPEN) {
      return true;
    }
    var _ = outbox.execute(this::connectIfTime);
    return false;
  }

  /** From any thread: there is no connection, nor one in the making. */
  boolean isIdle() {
    return state == State.IDLE;
  }

  void close() {
    var _ = outbox.execute(this::shut);
  }

  private void shut() {
    State before = state;
    state = State.CLOSED;
    if (connection != null) {
      connection.close();
    }
    closeRetired();
    if (before != State.OPEN) {
      failAll(new KurveException(ErrorCode.UNAVAILABLE, "the data client is closed", ""));
    }
  }

  private void accept(Ask ask) {
    if (state == State.CLOSED) {
      ask.answer().failed(ErrorCode.UNAVAILABLE, "the data client is closed", false);
      return;
    }
    if (waiting.size() + inFlight.size() >= Math.min(config.maxInFlight(), serverLimit)) {
      metrics.overload(DataClient.SIDE);
      ask.answer()
          .failed(
              ErrorCode.OVERLOAD,
              (waiting.size() + inFlight.size()) + " requests are in flight to " + target.address(),
              false);
      return;
    }
    if (state == State.OPEN && replacement != Replacement.AWAITING_PONG) {
      write(ask);
      sweepLater();
      return;
    }
    connectIfTime();
    if (state == State.IDLE) {
      ask.answer().failed(lastFailure.code(), lastFailure.text(), false);
      return;
    }
    waiting.add(ask);
    sweepLater();
  }

  private void write(Ask ask) {
    FrameConnection open = connection;
    if (open == null) {
      throw new IllegalStateException("no connection to write to");
    }
    long number = ++correlation;
    inFlight.put(number, ask);
    open.write(new Frame(ask.type(), number, ask.header(), ask.payload()), () -> {});
  }

  private void flush() {
    if (connection != null) {
      connection.flush();
    }
  }

  private void connectIfTime() {
    if (state != State.IDLE || System.nanoTime() - retryAtNanos < 0) {
      return;
    }
    state = State.CONNECTING;
    resolveAndConnect();
  }

  private void resolveAndConnect() {
    HostAndPort address = target.address();
    if (NetUtil.isValidIpV4Address(address.host()) || NetUtil.isValidIpV6Address(address.host())) {
      connect(new InetSocketAddress(address.host(), address.port()));
      return;
    }
    // On this loop a name server that does not answer would hold up everybody else's messages, and
    // on a virtual thread it would keep a carrier.
    var _ =
        Thread.ofPlatform()
            .daemon()
            .name("look-up-" + address.host())
            .start(() -> {
              InetSocketAddress found = new InetSocketAddress(address.host(), address.port());
              var _ = outbox.execute(() -> connect(found));
            });
  }

  private void connect(InetSocketAddress address) {
    if (state == State.CLOSED) {
      return;
    }
    if (address.isUnresolved()) {
      failed(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              "can't resolve the host name " + address.getHostString(),
              "check name resolution on this machine, and the address that the server advertises"));
      return;
    }
    int millis = (int) config.connectTime().toMillis();
    CertificateRole expected =
        target.store().isPresent() ? CertificateRole.CHUNKSERVER : CertificateRole.METASERVER;
    ClientTransport transport =
        new ClientTransport(
            self.credentials().tls(),
            self.credentials().key().isPresent(),
            expected,
            target.address().toString());
    new Bootstrap()
        .group(loop)
        .channel(loops.channel())
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, millis)
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                FrameConnection made = FrameConnection.install(channel);
                channel
                    .pipeline()
                    .addFirst(
                        new IdleStateHandler(
                            config.silenceTime().toMillis(), 0, 0, TimeUnit.MILLISECONDS))
                    .addLast(
                        new ClientHandshakeHandler(
                            made, Link.this, self, target, transport, millis));
                transport.install(channel);
              }
            })
        .connect(address)
        .addListener(done -> {
          Throwable cause = done.cause();
          if (cause != null) {
            // If no socket could be created, Netty calls this listener on another thread.
            var _ = outbox.run(() -> failed(connectFailure(cause)));
          }
        });
  }

  private KurveException connectFailure(Throwable cause) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "can't connect to " + target.address() + ": " + Causes.innermost(cause).getMessage(),
        cause instanceof ChannelException
            ? "check this process's limit of open files"
            : "check that the server is running");
  }

  /** The attempt did not come to anything. */
  void failed(KurveException why) {
    if (state == State.CONNECTING) {
      state = State.IDLE;
    }
    if (why.code() != ErrorCode.UNAVAILABLE || ClientTransport.isTlsFailure(why)) {
      metrics.refused(DataClient.SIDE);
      if (!why.text().equals(lastFailure.text())) {
        log.warn("no connection with {}: {}", target.address(), why.oneLine());
      }
    }
    lastFailure = why;
    long jittered = ThreadLocalRandom.current().nextLong(backOffNanos) + backOffNanos / 2;
    retryAtNanos = System.nanoTime() + jittered;
    backOffNanos = Math.min(backOffNanos * 2, config.longestBackOff().toNanos());
    if (replacement == Replacement.CONNECTING) {
      replacement = Replacement.NONE;
    } else {
      failAll(why);
    }
  }

  void handshakeIsOverdue(KurveException why) {
    if (state == State.CONNECTING) {
      failAll(why);
    }
  }

  /** The handshake is done. */
  LinkHandler opened(
      FrameConnection made,
      ClientTransport transport,
      Welcome welcome,
      Optional<StoreGeneration> server) {
    LinkHandler handler = new LinkHandler(made, this, target.address(), server);
    if (state == State.CLOSED) {
      made.close();
      return handler;
    }
    metrics.opened(DataClient.SIDE);
    serverLimit = welcome.getMaxInFlight() > 0 ? welcome.getMaxInFlight() : Integer.MAX_VALUE;
    if (replacement == Replacement.CONNECTING) {
      retire();
    }
    connection = made;
    state = State.OPEN;
    writeWaiting();
    if (transport.canBecomeOutdated()) {
      checkLater(made, transport);
    }
    return handler;
  }

  private void writeWaiting() {
    for (Ask ask = waiting.poll(); ask != null; ask = waiting.poll()) {
      write(ask);
    }
    flush();
  }

  private void checkLater(FrameConnection open, ClientTransport transport) {
    var _ =
        loop.schedule(() -> check(open, transport), TRANSPORT_CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void check(FrameConnection open, ClientTransport transport) {
    if (state != State.OPEN || !open.equals(connection)) {
      return;
    }
    if (replacement == Replacement.DRAINING && sentOnRetired().isEmpty()) {
      closeRetired();
    } else if (replacement == Replacement.NONE
        && transport.isOutdated()
        && System.nanoTime() - retryAtNanos >= 0) {
      replacement = Replacement.CONNECTING;
      resolveAndConnect();
    }
    checkLater(open, transport);
  }

  /** Sends the current connection's last request: a ping, which the server answers in order. */
  private void retire() {
    Ask.Answer pong =
        new Ask.Answer() {
          @Override
          public void answered(Frame frame) {
            resume();
          }

          @Override
          public void failed(ErrorCode code, String why, boolean sent) {
            closeRetired();
            resume();
          }
        };
    long deadline = System.nanoTime() + config.connectTime().toNanos();
    write(new Ask(FrameType.PING, new byte[0], List.of(), deadline, pong));
    flush();
    sweepLater();
    retired = connection;
    lastOnRetired = correlation;
    replacement = Replacement.AWAITING_PONG;
  }

  private void resume() {
    if (replacement == Replacement.AWAITING_PONG) {
      replacement = Replacement.DRAINING;
      writeWaiting();
    }
  }

  private List<Long> sentOnRetired() {
    return inFlight.keySet().stream().takeWhile(number -> number <= lastOnRetired).toList();
  }

  private void closeRetired() {
    if (retired != null) {
      retired.close();
    }
  }

  void ponged(Frame frame) throws InvalidProtocolBufferException {
    if (inFlight.containsKey(frame.correlation())) {
      answered(frame);
    }
  }

  /**
   * @param server which start of the store it says it is
   * @throws KurveException when a later one has spoken
   */
  void requireNewest(Optional<StoreGeneration> server) {
    if (target.lane() != Lane.DATA && server.isPresent() && highest.isOver(server.get())) {
      throw over(server.get());
    }
  }

  /**
   * Raft's answers come from confirmed starts only: this is one.
   *
   * @throws KurveException when a later one has spoken
   */
  void heard(StoreGeneration server) {
    if (!highest.hears(server)) {
      throw over(server);
    }
  }

  private KurveException over(StoreGeneration server) {
    metrics.staleStart(DataClient.SIDE);
    return new KurveException(
        ErrorCode.REFUSED,
        highest.why(target.store().orElseThrow(), server),
        "stop the older process at "
            + target.address()
            + ": a newer process has taken over its disk");
  }

  void answered(Frame frame) throws InvalidProtocolBufferException {
    backOffNanos = config.firstBackOff().toNanos();
    earliestAnswered = Math.min(earliestAnswered, frame.correlation());
    Ask ask = inFlight.remove(frame.correlation());
    // An answer that nobody waits for any more came after its deadline.
    if (ask != null) {
      ask.answer().answered(frame);
    }
  }

  boolean hasRequests() {
    return !inFlight.isEmpty();
  }

  /** A connection that was open is gone. */
  void lost(FrameConnection gone, String why) {
    if (gone.equals(retired)) {
      retiredLost(why);
    } else if (gone.equals(connection)) {
      currentLost(why);
    }
  }

  private void retiredLost(String why) {
    retired = null;
    metrics.closed(DataClient.SIDE);
    List<Ask> sent = sentOnRetired().stream().map(inFlight::remove).toList();
    fail(sent, ErrorCode.UNAVAILABLE, why, true);
    replacement = Replacement.NONE;
  }

  private void currentLost(String why) {
    connection = null;
    metrics.closed(DataClient.SIDE);
    boolean connecting = replacement == Replacement.CONNECTING;
    replacement = Replacement.NONE;
    if (retired != null) {
      metrics.closed(DataClient.SIDE);
      closeRetired();
      retired = null;
    }
    if (state == State.OPEN) {
      state = connecting ? State.CONNECTING : State.IDLE;
      // A server that welcomes and hangs up must not be called in a tight loop.
      retryAtNanos = System.nanoTime() + ThreadLocalRandom.current().nextLong(backOffNanos);
    }
    lastFailure = new KurveException(ErrorCode.UNAVAILABLE, why, "");
    failAll(lastFailure);
  }

  private void failAll(KurveException why) {
    List<Ask> sent = new ArrayList<>(inFlight.values());
    List<Ask> unsent = new ArrayList<>(waiting);
    inFlight.clear();
    waiting.clear();
    fail(sent, why.code(), why.text(), true);
    fail(unsent, why.code(), why.text(), false);
  }

  /** Callers have no timers, so one callback's exception must not leave the others unanswered. */
  private void fail(List<Ask> requests, ErrorCode code, String why, boolean sent) {
    for (Ask request : requests) {
      try {
        request.answer().failed(code, why, sent);
      } catch (RuntimeException e) {
        log.error("the callback of a failed request to {} threw an exception", target.address(), e);
      }
    }
  }

  private void sweepLater() {
    if (!sweeping) {
      sweeping = true;
      var _ = loop.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void sweep() {
    sweeping = false;
    long now = System.nanoTime();
    // Sending a request again would only lengthen the queue in which the request waits.
    inFlight.replaceAll((number, ask) -> number > earliestAnswered ? ask.extendedAt(now) : ask);
    earliestAnswered = Long.MAX_VALUE;
    List<Ask> sent = expired(inFlight.values().iterator(), now);
    List<Ask> unsent = expired(waiting.iterator(), now);
    if (!inFlight.isEmpty() || !waiting.isEmpty()) {
      sweepLater();
    }
    String why = "no answer from " + target.address() + " in time";
    fail(sent, ErrorCode.UNAVAILABLE, why, true);
    fail(unsent, ErrorCode.UNAVAILABLE, "no connection in time", false);
  }

  private static List<Ask> expired(Iterator<Ask> asks, long now) {
    List<Ask> expired = new ArrayList<>();
    while (asks.hasNext()) {
      Ask ask = asks.next();
      if (now - ask.deadlineNanos() >= 0) {
        asks.remove();
        expired.add(ask);
      }
    }
    return expired;
  }
}
