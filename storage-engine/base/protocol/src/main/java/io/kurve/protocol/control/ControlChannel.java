package io.kurve.protocol.control;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kurve.core.Release;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.telemetry.Span;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.TlsMessages;
import io.kurve.protocol.handshake.ClientHandshake;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.observability.CallObserver;
import io.kurve.protocol.tls.ClientTransport;
import io.kurve.protocol.v1.SessionGrpc;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One server's channel and the session on it. gRPC may replace the connection below at any time;
 * the server then says that no handshake came first, has done nothing, and the call is made again
 * after a new one. Once the {@link ClientTransport} is outdated, new calls use a new channel.
 */
final class ControlChannel implements AutoCloseable {
  private static final int HANDSHAKES_PER_CALL = 3;

  /** Less than {@link ServerSession#LONGEST_HANDSHAKE}. */
  private static final int HANDSHAKE_SECONDS = 10;

  private final Supplier<NettyChannelBuilder> builder;
  private final Optional<EventLoopGroup> ownLoops;
  private final CertificateRole serverRole;
  private final Identity self;
  private final Optional<StoreId> target;
  private final String server;

  /** The last one takes new calls; the others finish theirs. Guarded by this. */
  private final List<Dialled> channels = new ArrayList<>();

  private boolean closed;

  /** A gRPC channel, all of whose connections use one transport. Guarded by the owner. */
  private static final class Dialled {
    private final ManagedChannel channel;
    private final ClientTransport transport;
    private @Nullable CompletableFuture<Channel> session;
    private int calls;

    Dialled(ManagedChannel channel, ClientTransport transport) {
      this.channel = channel;
      this.transport = transport;
    }
  }

  private ControlChannel(
      Supplier<NettyChannelBuilder> builder,
      Optional<EventLoopGroup> ownLoops,
      CertificateRole serverRole,
      Identity self,
      Optional<StoreId> target,
      String server) {
    this.builder = builder;
    this.ownLoops = ownLoops;
    this.serverRole = serverRole;
    this.self = self;
    this.target = target;
    this.server = server;
    channels.add(dial());
  }

  /**
   * @param serverRole what the server's certificate must say
   */
  static ControlChannel to(
      HostAndPort address, CertificateRole serverRole, Identity self, Optional<StoreId> target) {
    return new ControlChannel(
        () ->
            NettyChannelBuilder.forAddress(address.host(), address.port())
                // No proxy stands between the members of a cluster, whatever the environment says.
                .proxyDetector(ignored -> null),
        Optional.empty(),
        serverRole,
        self,
        target,
        address.toString());
  }

  /** To a volume host. */
  static ControlChannel toSocket(Path socket, Identity self) {
    EventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("control-client", true), NioIoHandler.newFactory());
    return new ControlChannel(
        () ->
            NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket))
                .channelType(NioDomainSocketChannel.class)
                .eventLoopGroup(loops)
                .overrideAuthority("localhost"),
        Optional.of(loops),
        CertificateRole.NODE,
        self,
        Optional.empty(),
        socket.toString());
  }

  private Dialled dial() {
    ClientTransport transport =
        new ClientTransport(
            self.credentials().tls(), self.credentials().key().isPresent(), serverRole, server);
    NettyChannelBuilder configured = configured(builder.get());
    if (transport.canBecomeOutdated()) {
      GrpcTransports.dial(configured, transport);
    }
    return new Dialled(configured.build(), transport);
  }

  private synchronized Dialled beginCall() {
    if (!closed && channels.getLast().transport.isOutdated()) {
      channels.add(dial());
      closeDrained();
    }
    Dialled current = channels.getLast();
    current.calls++;
    return current;
  }

  private synchronized void endCall(Dialled used) {
    used.calls--;
    closeDrained();
  }

  private void closeDrained() {
    for (int i = channels.size() - 2; i >= 0; i--) {
      if (channels.get(i).calls == 0) {
        var _ = channels.remove(i).channel.shutdown();
      }
    }
  }

  private static NettyChannelBuilder configured(NettyChannelBuilder builder) {
    return builder
        .usePlaintext()
        .maxInboundMessageSize(ControlServer.MAX_MESSAGE_BYTES)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(15, TimeUnit.SECONDS);
  }

  <A, B> CompletableFuture<B> call(MethodDescriptor<A, B> method, A request, Deadline deadline) {
    Dialled dialled = beginCall();
    // Whoever calls has waited as long as he wants to: gRPC's own pause grows to two minutes.
    dialled.channel.resetConnectBackoff();
    Span span = Span.current().remoteCall(method.getFullMethodName());
    span.tag("server.address", server);
    CompletableFuture<B> answer = attempt(dialled, method, request, deadline, span, 1);
    var _ = answer.whenComplete((_, _) -> endCall(dialled));
    var _ =
        answer.whenComplete((_, thrown) ->
            span.end(Optional.ofNullable(thrown).map(failed -> failure(failed).text())));
    return answer;
  }

  private <A, B> CompletableFuture<B> attempt(
      Dialled dialled,
      MethodDescriptor<A, B> method,
      A request,
      Deadline deadline,
      Span span,
      int number) {
    CompletableFuture<Channel> session = session(dialled);
    // A slow handshake goes on for the next call.
    CompletableFuture<Channel> open =
        session.isDone()
            ? session
            : session
                .copy()
                .orTimeout(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
    return open.thenCompose(
            with -> unary(continuing(span, withTlsReport(with)), method, request, deadline))
        .exceptionallyCompose(thrown -> {
          if (number < HANDSHAKES_PER_CALL && isSessionLost(thrown)) {
            forget(dialled, session);
            return attempt(dialled, method, request, deadline, span, number + 1);
          }
          // A call that has left may have been applied, whatever became of later connections.
          boolean inHandshake = open.isCompletedExceptionally();
          KurveException failure =
              inHandshake ? Failures.ofHandshake(failure(thrown), server) : failure(thrown);
          boolean unsent = inHandshake || Failures.isAway(failure);
          Optional<KurveException> tls = unsent ? dialled.transport.failure() : Optional.empty();
          return CompletableFuture.failedFuture(tls.orElse(failure));
        });
  }

  /** With each call, because the files may change while the connection stays. */
  private Channel withTlsReport(Channel channel) {
    return self.tlsState()
        .map(state ->
            withHeader(channel, TlsReports.HEADER, TlsMessages.report(state).toByteArray()))
        .orElse(channel);
  }

  private static Channel continuing(Span span, Channel channel) {
    return span.ids()
        .map(ids -> withHeader(channel, CallObserver.TRACE_PARENT, ids.traceParent()))
        .orElse(channel);
  }

  private static <T> Channel withHeader(Channel channel, Metadata.Key<T> key, T value) {
    Metadata headers = new Metadata();
    headers.put(key, value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static boolean isSessionLost(Throwable thrown) {
    return cause(thrown) instanceof StatusRuntimeException status
        && status.getStatus().getCode() == Status.Code.UNAUTHENTICATED;
  }

  private KurveException failure(Throwable thrown) {
    Throwable cause = cause(thrown);
    return switch (cause) {
      case KurveException known -> known;
      case TimeoutException _ ->
          Failures.fromStatus(
              Status.DEADLINE_EXCEEDED.withDescription("no answer to the handshake in time"),
              null,
              server);
      case StatusRuntimeException status ->
          Failures.fromStatus(status.getStatus(), status.getTrailers(), server);
      case null, default ->
          new KurveException(
              ErrorCode.INTERNAL,
              "the answer of " + server + " can't be used: " + cause,
              "run the same release of Kurve on both sides",
              cause);
    };
  }

  private static @Nullable Throwable cause(Throwable thrown) {
    return thrown instanceof CompletionException ? thrown.getCause() : thrown;
  }

  private synchronized CompletableFuture<Channel> session(Dialled dialled) {
    if (dialled.session == null || dialled.session.isCompletedExceptionally()) {
      dialled.session = handshake(dialled);
    }
    return dialled.session;
  }

  private synchronized void forget(Dialled dialled, CompletableFuture<Channel> lost) {
    if (lost.equals(dialled.session)) {
      dialled.session = null;
    }
  }

  private CompletableFuture<Channel> handshake(Dialled dialled) {
    Channel channel = dialled.channel;
    Deadline deadline = Deadline.after(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    ClientHandshake handshake =
        new ClientHandshake(self, target, server, dialled.transport.isTls());
    return unary(channel, SessionGrpc.getOpenMethod(), handshake.hello(), deadline)
        .thenCompose(challenge ->
            unary(channel, SessionGrpc.getProveMethod(), handshake.answer(challenge), deadline))
        .thenApply(welcome -> withHeader(channel, ServerSession.PROOF, handshake.sessionProof()))
        .thenApply(proven -> withHeader(proven, VersionService.HEADER, Release.VERSION));
  }

  static <A, B> CompletableFuture<B> unary(
      Channel channel, MethodDescriptor<A, B> method, A request, Deadline deadline) {
    CompletableFuture<B> answer = new CompletableFuture<>();
    StreamObserver<B> told =
        new StreamObserver<>() {
          private @Nullable B received;

          @Override
          public void onNext(B value) {
            received = value;
          }

          @Override
          public void onError(Throwable failure) {
            answer.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            if (received == null) {
              answer.completeExceptionally(new BadMessage("an answer without a message"));
            } else {
              answer.complete(received);
            }
          }
        };
    try {
      ClientCalls.asyncUnaryCall(
          channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline)), request, told);
    } catch (IllegalStateException cancelled) {
      // What gRPC throws when the channel is closed between making a call and starting it.
      told.onError(
          Status.UNAVAILABLE
              .withDescription(cancelled.getMessage())
              .withCause(cancelled)
              .asRuntimeException());
    }
    return answer;
  }

  @Override
  public void close() {
    List<Dialled> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(channels);
    }
    for (Dialled dialled : open) {
      var _ = dialled.channel.shutdownNow();
    }
    ownLoops.ifPresent(loops -> {
      var _ = loops.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    });
  }
}
