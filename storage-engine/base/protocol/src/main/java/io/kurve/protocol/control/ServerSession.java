package io.kurve.protocol.control;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Rights;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.handshake.ServerHandshake;
import io.kurve.protocol.tls.ServerTransport;
import io.kurve.protocol.v1.Challenge;
import io.kurve.protocol.v1.Hello;
import io.kurve.protocol.v1.MetaserverRegistryGrpc;
import io.kurve.protocol.v1.Proof;
import io.kurve.protocol.v1.SessionGrpc;
import io.kurve.protocol.v1.Welcome;
import io.kurve.protocol.v1.health.HealthGrpc;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a server knows of one connection: nothing, a handshake under way, or who is there. It ends
 * with the connection, so a session's proof is worth nothing on another one.
 */
final class ServerSession {
  static final Metadata.Key<byte[]> PROOF =
      Metadata.Key.of("kurve-session-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** What is not over then has no deadline of a peer's. */
  static final Duration LONGEST_HANDSHAKE = Duration.ofSeconds(15);

  private static final Logger log = LoggerFactory.getLogger(ServerSession.class);
  private static final Attributes.Key<ServerSession> OF_CONNECTION =
      Attributes.Key.create("kurve-session");

  private static final Context.Key<ServerSession> OF_CALL = Context.key("kurve-session");

  private final Identity self;
  private final String remote;
  private final ServerTransport transport;
  private final Runnable onProof;

  /** One permit for each connection that has passed the handshake. */
  private final Semaphore places;

  private @Nullable ServerHandshake handshake;
  private @Nullable Peer peer;
  private boolean hasPlace;
  private boolean ended;

  private ServerSession(Identity self, Attributes connection, Semaphore places) {
    this.self = self;
    String address = String.valueOf(connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    this.remote = address.isEmpty() ? "a Unix socket" : address;
    this.transport = GrpcTransports.of(connection);
    this.onProof = GrpcTransports.onProof(connection);
    this.places = places;
  }

  private synchronized Challenge open(Hello hello) {
    peer = null;
    ServerHandshake begun = new ServerHandshake(self, remote, transport);
    Challenge challenge = begun.hello(hello.toByteArray());
    handshake = begun;
    return challenge;
  }

  private synchronized boolean isGreeted() {
    return handshake != null;
  }

  private synchronized Welcome prove(Proof proof) {
    if (handshake == null) {
      throw new IllegalStateException("a Proof without a Hello from " + remote);
    }
    Peer proven = handshake.proof(proof);
    takePlace();
    onProof.run();
    peer = proven;
    return Welcome.getDefaultInstance();
  }

  private void takePlace() {
    if (hasPlace || ended) {
      return;
    }
    if (!places.tryAcquire()) {
      throw new KurveException(
          ErrorCode.OVERLOAD,
          "too many connections are open to this server",
          "try again later; check which clients hold the connections open");
    }
    hasPlace = true;
  }

  private synchronized void end() {
    ended = true;
    if (hasPlace) {
      hasPlace = false;
      places.release();
    }
  }

  private synchronized Optional<Peer> provenBy(byte @Nullable [] proof) {
    boolean shown =
        proof != null
            && handshake != null
            && MessageDigest.isEqual(proof, handshake.sessionProof());
    return shown ? Optional.ofNullable(peer) : Optional.empty();
  }

  /** Gives each connection a session of its own. */
  static final class PerConnection extends ServerTransportFilter {
    private final Identity self;
    private final Semaphore places;

    /**
     * @param limit of connections that have passed the handshake; further handshakes are refused
     */
    PerConnection(Identity self, int limit) {
      this.self = self;
      this.places = new Semaphore(limit);
    }

    @Override
    public Attributes transportReady(Attributes attributes) {
      return attributes.toBuilder()
          .set(OF_CONNECTION, new ServerSession(self, attributes, places))
          .build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
      ServerSession session = attributes == null ? null : attributes.get(OF_CONNECTION);
      if (session != null) {
        session.end();
      }
    }
  }

  /** Only within a call that has passed the {@link Guard}. */
  static boolean isCalledBy(Role role) {
    return OF_CALL.get().role().equals(Optional.of(role));
  }

  /** Only within a call that has passed the {@link Guard}. Empty without TLS. */
  static Optional<CertificateRole> certificateOfCaller() {
    return OF_CALL.get().transport.certificate();
  }

  private synchronized Optional<Role> role() {
    return Optional.ofNullable(peer).map(Peer::role);
  }

  private Optional<KurveException> refusal(Peer caller, MethodDescriptor<?, ?> method) {
    if (!Rights.allows(caller, method.getFullMethodName())) {
      return Optional.of(Rights.refusal(caller, method.getFullMethodName()));
    }
    // The handshake refuses the other plain servers, but takes a metaserver for a client.
    if (MetaserverRegistryGrpc.SERVICE_NAME.equals(method.getServiceName())
        && !caller.isTls()
        && self.credentials().tls().filter(tls -> !tls.admitsPlain(true)).isPresent()) {
      return Optional.of(
          new KurveException(
              ErrorCode.REFUSED,
              "the metaserver at " + remote + " does not use TLS, which the MDS requires of it",
              "start it with --tls-dir"));
    }
    return Optional.empty();
  }

  /**
   * Lets nobody through who has not shown the session's proof, nor who is not meant to ask this,
   * nor calls without a deadline. Health checks are exempt.
   */
  static final class Guard implements ServerInterceptor {
    /**
     * Limits the handshakes of unauthenticated callers. Each may hold the memory of one message
     * until it times out.
     */
    static final int HANDSHAKES_AT_ONCE = 64;

    /** Counted apart, so that health checks cannot keep clients out. */
    static final int HEALTH_CHECKS_AT_ONCE = 16;

    private final UnprovenCalls handshakes = new UnprovenCalls(HANDSHAKES_AT_ONCE);
    private final UnprovenCalls healthChecks = new UnprovenCalls(HEALTH_CHECKS_AT_ONCE);

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
        ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
      ServerSession session = call.getAttributes().get(OF_CONNECTION);
      if (session == null) {
        throw new IllegalStateException("a connection without a session");
      }
      Context context = Context.current().withValue(OF_CALL, session);
      if (HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
        return limited(healthChecks, context, call, headers, next);
      }
      boolean opening =
          SessionGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName());
      if (!opening) {
        Optional<Peer> caller = session.provenBy(headers.get(PROOF));
        if (caller.isEmpty()) {
          return refuse(
              call,
              Status.UNAUTHENTICATED.withDescription("the call was made before the handshake"));
        }
        Optional<KurveException> refusal =
            session.refusal(caller.get(), call.getMethodDescriptor());
        if (refusal.isPresent()) {
          log.warn("{}", refusal.get().oneLine());
          return refuse(call, Failures.toStatus(refusal.get()));
        }
      }
      if (context.getDeadline() == null) {
        return refuse(
            call, Status.INVALID_ARGUMENT.withDescription("every call must have a deadline"));
      }
      return opening
          ? handshake(context, call, headers, next)
          : Contexts.interceptCall(context, call, headers, next);
    }

    private <A, B> ServerCall.Listener<A> handshake(
        Context context, ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
      if (Deadline.after(LONGEST_HANDSHAKE.toSeconds(), TimeUnit.SECONDS)
          .isBefore(Objects.requireNonNull(context.getDeadline()))) {
        return refuse(
            call,
            Status.INVALID_ARGUMENT.withDescription("the deadline is too long for a handshake"));
      }
      return limited(handshakes, context, call, headers, next);
    }

    private static <A, B> ServerCall.Listener<A> limited(
        UnprovenCalls calls,
        Context context,
        ServerCall<A, B> call,
        Metadata headers,
        ServerCallHandler<A, B> next) {
      return calls.start(
          call, admitted -> Contexts.interceptCall(context, admitted, headers, next));
    }

    private static <A, B> ServerCall.Listener<A> refuse(ServerCall<A, B> call, Status status) {
      return refuse(call, status.asRuntimeException(new Metadata()));
    }

    private static <A, B> ServerCall.Listener<A> refuse(
        ServerCall<A, B> call, StatusRuntimeException status) {
      Metadata trailers = status.getTrailers();
      call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
      return new ServerCall.Listener<>() {};
    }
  }

  /** The handshake's two calls. */
  static final class Service extends SessionGrpc.SessionImplBase {
    @Override
    public void open(Hello request, StreamObserver<Challenge> out) {
      ServerSession session = OF_CALL.get();
      step(session, out, () -> session.open(request));
    }

    @Override
    public void prove(Proof request, StreamObserver<Welcome> out) {
      ServerSession session = OF_CALL.get();
      if (!session.isGreeted()) {
        // The Hello went over a connection that is gone: the asker begins anew.
        out.onError(
            Status.UNAUTHENTICATED
                .withDescription("the Proof was sent before a Hello")
                .asRuntimeException());
        return;
      }
      step(session, out, () -> session.prove(request));
    }

    private static <W> void step(ServerSession session, StreamObserver<W> out, Supplier<W> step) {
      W answer;
      try {
        answer = step.get();
      } catch (KurveException refusal) {
        log.warn("refusing the connection of {}: {}", session.remote, refusal.oneLine());
        out.onError(Failures.toStatus(refusal));
        return;
      } catch (BadMessage garbage) {
        log.warn("refusing the connection of {}: {}", session.remote, garbage.getMessage());
        out.onError(Failures.toStatus(garbage));
        return;
      }
      out.onNext(answer);
      out.onCompleted();
    }
  }
}
