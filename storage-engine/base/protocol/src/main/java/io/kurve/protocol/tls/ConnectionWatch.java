package io.kurve.protocol.tls;

import io.kurve.core.security.CertificateRole;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes an open connection that the current TLS files would no longer admit. */
final class ConnectionWatch {
  private static final Logger log = LoggerFactory.getLogger(ConnectionWatch.class);

  /** At one check a second, this gives the dialler two seconds to replace the connection. */
  private static final int CHECKS_UNTIL_CLOSED = 3;

  private final Channel channel;
  private final Supplier<Optional<String>> objection;
  private int objections;

  private ConnectionWatch(Channel channel, Supplier<Optional<String>> objection) {
    this.channel = channel;
    this.objection = objection;
  }

  /** Watches a connection without TLS. */
  static void plain(Channel channel, BooleanSupplier admitted) {
    new ConnectionWatch(
            channel,
            () ->
                admitted.getAsBoolean()
                    ? Optional.empty()
                    : Optional.of("the TLS mode no longer admits it without TLS"))
        .start();
  }

  /**
   * Watches a connection whose TLS handshake is complete. The chain is verified here again, so a
   * resumed session could not avoid the verification either.
   *
   * @return the other end's role
   */
  static CertificateRole secured(Channel channel, SslHandler handler, TlsCredentials credentials)
      throws SSLPeerUnverifiedException, PeerTrust.Rejected {
    PeerCheck check =
        new PeerCheck(
            credentials,
            Stream.of(handler.engine().getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList());
    new ConnectionWatch(channel, check::objection).start();
    return check.peer.role();
  }

  private void start() {
    var checks = channel.eventLoop().scheduleWithFixedDelay(this::check, 1, 1, TimeUnit.SECONDS);
    channel.closeFuture().addListener(closed -> checks.cancel(false));
  }

  private void check() {
    Optional<String> reason = objection.get();
    objections = reason.isPresent() ? objections + 1 : 0;
    if (objections == CHECKS_UNTIL_CLOSED) {
      log.info("closing connection with {}: {}", channel.remoteAddress(), reason.orElseThrow());
      // From the socket's end of the pipeline, because gRPC would wait for the calls in progress.
      var _ = channel.pipeline().firstContext().close();
    }
  }

  /** Verifies signatures again only after the trusted CAs have changed. */
  private static final class PeerCheck {
    private final TlsCredentials credentials;
    private TlsContext verifiedWith;
    private RoleCertificate peer;

    PeerCheck(TlsCredentials credentials, List<X509Certificate> chain) throws PeerTrust.Rejected {
      this.credentials = credentials;
      this.verifiedWith = credentials.current();
      this.peer = verifiedWith.verify(chain);
    }

    Optional<String> objection() {
      TlsContext current = credentials.current();
      if (!current.equals(verifiedWith)) {
        try {
          peer = current.verify(peer.chain());
          verifiedWith = current;
        } catch (PeerTrust.Rejected rejected) {
          return Optional.of("its certificate " + rejected.getMessage());
        }
      }
      return peer.dateProblem().map(problem -> "its certificate " + problem);
    }
  }
}
