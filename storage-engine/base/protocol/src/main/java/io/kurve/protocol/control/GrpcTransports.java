package io.kurve.protocol.control;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.kurve.protocol.data.UnprovenConnections;
import io.kurve.protocol.tls.ClientTransport;
import io.kurve.protocol.tls.ServerTransport;
import io.kurve.protocol.tls.TlsCredentials;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AsciiString;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Puts Kurve's transports below gRPC, which then speaks plain HTTP/2 through them. This is the only
 * class that uses gRPC's internal API: the public one cannot serve TLS and plain on one port.
 */
final class GrpcTransports {
  private static final Attributes.Key<ServerTransport> TRANSPORT =
      Attributes.Key.create("kurve-transport");

  private static final Attributes.Key<Runnable> ON_PROOF = Attributes.Key.create("kurve-on-proof");

  /** Enough for the clients that all connect at once to a new leader. */
  private static final int MAX_UNPROVEN_CONNECTIONS = 1024;

  private GrpcTransports() {}

  /** The transport of the connection that has these attributes. */
  static ServerTransport of(Attributes connection) {
    return Objects.requireNonNull(connection.get(TRANSPORT));
  }

  /** Run the result when the caller has passed the handshake: its connection then stays. */
  static Runnable onProof(Attributes connection) {
    return Objects.requireNonNull(connection.get(ON_PROOF));
  }

  static void accept(NettyServerBuilder builder, Optional<TlsCredentials> credentials) {
    UnprovenConnections unproven = new UnprovenConnections(MAX_UNPROVEN_CONNECTIONS);
    var _ =
        builder.protocolNegotiator(
            new Negotiator(
                InternalProtocolNegotiators.serverPlaintext(),
                http2 -> new Accepting(credentials, unproven, http2)));
  }

  static void dial(NettyChannelBuilder builder, ClientTransport transport) {
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
        builder,
        () ->
            new Negotiator(
                InternalProtocolNegotiators.plaintext(), http2 -> new Dialling(transport, http2)));
  }

  private record Negotiator(
      InternalProtocolNegotiator.ProtocolNegotiator plain, UnaryOperator<ChannelHandler> prepend)
      implements InternalProtocolNegotiator.ProtocolNegotiator {
    @Override
    public AsciiString scheme() {
      return plain.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
      return prepend.apply(plain.newHandler(handler));
    }

    @Override
    public void close() {
      plain.close();
    }
  }

  private static final class Dialling extends ChannelInboundHandlerAdapter {
    private final ClientTransport transport;
    private final ChannelHandler http2;

    Dialling(ClientTransport transport, ChannelHandler http2) {
      this.transport = transport;
      this.http2 = http2;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      transport.install(context.channel());
      context.pipeline().replace(this, null, http2);
    }
  }

  /** Holds back gRPC's negotiation until the transport is known. */
  private static final class Accepting extends ChannelInboundHandlerAdapter {
    private final Optional<TlsCredentials> credentials;
    private final UnprovenConnections unproven;
    private final ChannelHandler http2;

    Accepting(
        Optional<TlsCredentials> credentials, UnprovenConnections unproven, ChannelHandler http2) {
      this.credentials = credentials;
      this.unproven = unproven;
      this.http2 = http2;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      Channel channel = context.channel();
      unproven.add(channel);
      channel.closeFuture().addListener(_ -> unproven.remove(channel));
      credentials.ifPresent(tls -> context.pipeline().addFirst(ServerTransport.detector(tls)));
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof ServerTransport transport) {
        negotiate(context, transport);
      } else if (!(event instanceof ProtocolNegotiationEvent)) {
        context.fireUserEventTriggered(event);
      } else if (credentials.isEmpty()) {
        negotiate(context, ServerTransport.PLAIN);
      }
    }

    private void negotiate(ChannelHandlerContext context, ServerTransport transport) {
      Channel channel = context.channel();
      context.pipeline().replace(this, null, http2);
      context.fireUserEventTriggered(
          InternalProtocolNegotiationEvent.withAttributes(
              InternalProtocolNegotiationEvent.getDefault(),
              Attributes.newBuilder()
                  .set(TRANSPORT, transport)
                  .set(ON_PROOF, () -> unproven.remove(channel))
                  .build()));
    }
  }
}
