package io.kurve.metastore.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.support.Errors;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.metastore.etcd.EtcdAccess.Own;
import io.kurve.metastore.etcd.EtcdAccess.Tls;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of an etcd cluster. Calls go to one member until it fails, then to the next.
 *
 * <p>A call is sent once and ends by its deadline; only the caller knows whether it is safe to
 * repeat. The exception is a call that etcd refused, before running it, because the login token had
 * expired: that call is sent again after a new login.
 *
 * <p>A jetcd client talks to one member, and is replaced after a failure instead of being reused.
 * The new client resolves the name, connects and logs in at once, whereas the old client would wait
 * for gRPC's reconnect backoff, which grows to two minutes and which jetcd cannot reset.
 *
 * <p>On a busy machine, a TLS handshake can take longer than a call may. A timeout therefore sends
 * later calls to the next member, but keeps the client for its next turn.
 */
final class EtcdMembers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdMembers.class);
  private static final int MAX_MESSAGE_BYTES = 64 << 20;

  /** Lets gRPC report an exceeded deadline first, since its message says more. */
  private static final Duration DEADLINE_GRACE = Duration.ofMillis(100);

  /** gRPC may report UNKNOWN when a proxy accepts a connection for a dead member and closes it. */
  private static final Set<Status.Code> MEMBER_FAILED =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.UNKNOWN);

  /** A single address may be a load balancer, behind which one member is unresponsive. */
  private static final int MIN_CONNECTIONS = 3;

  /** A client that has only had timeouts for this many call deadlines is replaced. */
  private static final int MAX_UNANSWERED_DEADLINES = 20;

  /** Never shut down: it has no idle threads, and calls that close() ends must still complete. */
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("etcd-", 0).factory());

  private final EtcdAccess access;
  private final List<String> targets;
  private final ClientBuilder settings;
  private final Optional<JdkSslContext> tls;
  private final Set<Connection> open = new HashSet<>();
  private Connection current;
  private boolean closed;

  /** The connections that take turns, by their place in the round. */
  private final Map<Integer, Connection> kept = new HashMap<>();

  /** A client of one member. A replaced client stays open until its last call or watch ends. */
  static final class Connection {
    private final int place;
    private final Client client;
    private OptionalLong unansweredSinceNanos = OptionalLong.empty();
    private int users;

    private Connection(int place, Client client) {
      this.place = place;
      this.client = client;
    }

    Client client() {
      return client;
    }
  }

  /**
   * @throws IOException when a certificate or key cannot be read
   */
  EtcdMembers(EtcdAccess access) throws IOException {
    this.access = access;
    targets = access.members().stream().map(DirectDnsResolverProvider::target).toList();
    settings =
        Client.builder()
            .retryMaxAttempts(0)
            .waitForReady(false)
            .interceptor(new EtcdInterceptor(access.callTimeout(), threads))
            .executorService(threads)
            .loadBalancerPolicy("pick_first")
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            // etcd disconnects a client that pings within 5 s, or while it has no call open.
            .keepaliveTime(Duration.ofSeconds(10))
            .keepaliveTimeout(Duration.ofSeconds(5))
            .keepaliveWithoutCalls(false);
    tls = access.tls().isPresent() ? Optional.of(sslContext(access.tls().get())) : Optional.empty();
    tls.ifPresent(settings::sslContext);
    access
        .login()
        .ifPresent(login ->
            settings
                .user(ByteSequence.from(login.user(), StandardCharsets.UTF_8))
                .password(ByteSequence.from(login.password(), StandardCharsets.UTF_8)));
    current = connect(0);
  }

  /** For requests to the members that do not go through gRPC. */
  Optional<SSLContext> tls() {
    return tls.map(JdkSslContext::context);
  }

  private static JdkSslContext sslContext(Tls tls) throws IOException {
    SslContextBuilder context =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    try (InputStream trusted = Files.newInputStream(tls.trusted())) {
      context.trustManager(trusted);
    }
    if (tls.own().isPresent()) {
      Own own = tls.own().get();
      try (InputStream certificate = Files.newInputStream(own.certificate());
          InputStream key = Files.newInputStream(own.key())) {
        context.keyManager(certificate, key);
      }
    }
    return (JdkSslContext) context.build();
  }

  private Connection connect(int place) {
    Client client = settings.copy().target(targets.get(place % targets.size())).build();
    // Creates the channel, without connecting. jetcd would otherwise create it on first use, even
    // after close(), and then never shut it down.
    var _ = client.getKVClient();
    Connection connection = new Connection(place, client);
    kept.put(place, connection);
    open.add(connection);
    return connection;
  }

  /** Sends one request. A failure is a gRPC status that names the member. */
  <T> CompletableFuture<T> call(Function<Client, CompletableFuture<T>> request) {
    Deadline deadline =
        Deadline.after(access.callTimeout().plus(DEADLINE_GRACE).toNanos(), TimeUnit.NANOSECONDS);
    return send(request, deadline, access.login().isPresent());
  }

  private <T> CompletableFuture<T> send(
      Function<Client, CompletableFuture<T>> request, Deadline deadline, boolean mayLogInAgain) {
    Connection connection = acquire();
    return CompletableFuture.completedFuture(connection.client)
        .thenCompose(request)
        // A login, a refused attempt and the call have a deadline each; this one bounds their sum.
        .orTimeout(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)
        .exceptionallyComposeAsync(
            thrown -> {
              Status status = status(thrown);
              if (mayLogInAgain && isTokenRefused(status)) {
                discard(connection);
                moveOn(connection, connection.place);
                return send(request, deadline, false);
              }
              if (isTimeout(thrown)) {
                timedOut(connection);
              } else if (MEMBER_FAILED.contains(status.getCode())) {
                failOver(connection);
              }
              return CompletableFuture.failedFuture(failure(status, memberAt(connection.place)));
            },
            threads)
        .whenComplete((_, thrown) -> {
          if (thrown == null) {
            responded(connection);
          }
          release(connection);
        });
  }

  /** Adds the cause, because gRPC describes a refused connection or TLS error as "io exception". */
  private static RuntimeException failure(Status status, HostAndPort member) {
    String text =
        Stream.of(status.getDescription(), status.getCause())
            .filter(Objects::nonNull)
            .map(String::valueOf)
            .collect(Collectors.joining(": ", "", " (etcd at " + member + ")"));
    return status.withDescription(text.replace('\n', ' ')).asRuntimeException();
  }

  /** The gRPC status behind the several ways in which jetcd reports a failure. */
  private static Status status(Throwable thrown) {
    Throwable cause = unwrap(thrown);
    if (cause instanceof TimeoutException) {
      return Status.DEADLINE_EXCEEDED.withDescription("no response in time");
    }
    if (cause instanceof EtcdException etcd) {
      return Status.Code.valueOf(etcd.getErrorCode().name())
          .toStatus()
          .withDescription(etcd.getMessage())
          .withCause(etcd.getCause());
    }
    Status status = Status.fromThrowable(cause);
    // jetcd reports any failed login as UNAUTHENTICATED, even when the member is just down.
    Throwable ofLogin = status.getCode() == Status.Code.UNAUTHENTICATED ? status.getCause() : null;
    return ofLogin == null ? status : Status.fromThrowable(ofLogin);
  }

  static boolean isTimeout(Throwable thrown) {
    return status(thrown).getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  /** etcd checks the token before it runs a request, so the request has had no effect. */
  private static boolean isTokenRefused(Status status) {
    return status.getCode() == Status.Code.UNAUTHENTICATED || Errors.isAlwaysSafeToRetry(status);
  }

  static Throwable unwrap(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return thrown instanceof CompletionException && cause != null ? cause : thrown;
  }

  /** The connection to use now. The caller must {@link #release} it. */
  synchronized Connection acquire() {
    current.users++;
    return current;
  }

  void release(Connection connection) {
    synchronized (this) {
      connection.users--;
      if (connection.users > 0
          || connection.equals(current)
          || kept.containsValue(connection)
          || !open.remove(connection)) {
        return;
      }
    }
    connection.client.close();
  }

  private synchronized void responded(Connection connection) {
    connection.unansweredSinceNanos = OptionalLong.empty();
  }

  /** As {@link #failOver}, but keeps a connection that may only be slow. */
  synchronized void timedOut(Connection connection) {
    long now = System.nanoTime();
    long since = connection.unansweredSinceNanos.orElse(now);
    connection.unansweredSinceNanos = OptionalLong.of(since);
    if (now - since >= access.callTimeout().toNanos() * MAX_UNANSWERED_DEADLINES) {
      discard(connection);
    }
    moveOn(connection, connection.place + 1);
  }

  /** Sends later calls to the next member. The caller has not yet released the connection. */
  synchronized void failOver(Connection failed) {
    discard(failed);
    moveOn(failed, failed.place + 1);
  }

  private synchronized void discard(Connection connection) {
    kept.remove(connection.place, connection);
  }

  /**
   * Switches to the next connection. If several calls fail on one connection, only the first
   * switches.
   */
  private synchronized void moveOn(Connection failed, int next) {
    if (closed || !failed.equals(current)) {
      return;
    }
    int place = next % (targets.size() == 1 ? MIN_CONNECTIONS : targets.size());
    current = Objects.requireNonNullElseGet(kept.get(place), () -> connect(place));
    if (!memberAt(place).equals(memberAt(failed.place))) {
      LOG.warn(
          "etcd at {} does not respond; switching to {}", memberAt(failed.place), memberAt(place));
    }
  }

  private HostAndPort memberAt(int place) {
    return access.members().get(place % targets.size());
  }

  /** Runs the task on a new thread, also after close(). */
  void execute(Runnable task) {
    threads.execute(task);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  @Override
  public void close() {
    List<Connection> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(open);
      open.clear();
    }
    all.forEach(connection -> connection.client.close());
  }
}
