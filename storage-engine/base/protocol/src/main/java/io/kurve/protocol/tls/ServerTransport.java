package io.kurve.protocol.tls;

import io.kurve.core.security.CertificateRole;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transport of one accepted connection. The caller's first byte selects it: 0x16 starts a TLS
 * handshake, and neither a frame nor HTTP/2 starts with that byte.
 *
 * <p>The instance passes through the pipeline as a user event before any of the caller's data, and
 * for TLS only after the caller's certificate is verified.
 */
public final class ServerTransport {
  private static final Logger log = LoggerFactory.getLogger(ServerTransport.class);
  private static final byte TLS_HANDSHAKE = 0x16;

  /** The transport of every connection to a server without TLS credentials. */
  public static final ServerTransport PLAIN = new ServerTransport(Optional.empty(), _ -> {});

  private final Optional<CertificateRole> certificate;
  private final Consumer<Boolean> admission;

  private ServerTransport(Optional<CertificateRole> certificate, Consumer<Boolean> admission) {
    this.certificate = certificate;
    this.admission = admission;
  }

  /** The handler for the front of an accepted channel's pipeline. */
  public static ChannelHandler detector(TlsCredentials credentials) {
    return new Detector(credentials);
  }

  /** The role in the caller's certificate; empty without TLS. */
  public Optional<CertificateRole> certificate() {
    return certificate;
  }

  /**
   * The caller has passed Kurve's handshake. A plain connection is closed once the mode no longer
   * admits such a caller.
   *
   * @param server whether the caller is one of the cluster's servers
   */
  public void admitted(boolean server) {
    admission.accept(server);
  }

  private static final class Detector extends ByteToMessageDecoder {
    private final TlsCredentials credentials;

    Detector(TlsCredentials credentials) {
      this.credentials = credentials;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.getByte(in.readerIndex()) == TLS_HANDSHAKE) {
        SslHandler tls = credentials.current().serverHandler(context.alloc());
        context.pipeline().addAfter(context.name(), null, new Verifier(credentials, tls));
        context.pipeline().replace(this, null, tls);
      } else {
        context.fireUserEventTriggered(plain(context.channel()));
        context.pipeline().remove(this);
      }
    }

    private ServerTransport plain(Channel channel) {
      AtomicBoolean watched = new AtomicBoolean();
      AtomicBoolean isServer = new AtomicBoolean();
      // gRPC may repeat the handshake on one connection.
      return new ServerTransport(
          Optional.empty(),
          server -> {
            isServer.set(server);
            if (!watched.getAndSet(true)) {
              ConnectionWatch.plain(channel, () -> credentials.admitsPlain(isServer.get()));
            }
          });
    }
  }

  /** Lets nothing pass until the TLS handshake has succeeded. */
  private static final class Verifier extends ChannelInboundHandlerAdapter {
    private final TlsCredentials credentials;
    private final SslHandler tls;
    private boolean refused;

    Verifier(TlsCredentials credentials, SslHandler tls) {
      this.credentials = credentials;
      this.tls = tls;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
        context.fireUserEventTriggered(event);
        return;
      }
      if (!handshake.isSuccess()) {
        refuse(context, handshake.cause());
        return;
      }
      try {
        CertificateRole role = ConnectionWatch.secured(context.channel(), tls, credentials);
        context.fireUserEventTriggered(new ServerTransport(Optional.of(role), _ -> {}));
        context.pipeline().remove(this);
      } catch (SSLPeerUnverifiedException | PeerTrust.Rejected unverified) {
        refuse(context, unverified);
        var _ = context.close();
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object unverified) {
      ((ByteBuf) unverified).release();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      refuse(context, cause);
      var _ = context.close();
    }

    private void refuse(ChannelHandlerContext context, Throwable cause) {
      if (!refused) {
        refused = true;
        log.warn(
            "the TLS handshake with {} failed: {}",
            context.channel().remoteAddress(),
            PeerTrust.Rejected.in(cause)
                .map(problem -> "its certificate " + problem)
                .orElseGet(cause::toString));
      }
    }
  }
}
