package io.kurve.protocol.tls;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsState;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.internal.tcnative.SSL;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One consistent set of TLS files, ready to secure connections. Its dates may be invalid. */
final class TlsContext {
  static final String COPY_AGAIN = "copy the role's complete TLS folder again";
  static final String RENEW =
      "check the clocks, and renew the certificates; running processes reload them";

  /** For the JDK. BoringSSL's suites are fixed; it takes this one on processors with AES. */
  private static final List<String> CIPHERS = List.of("TLS_AES_128_GCM_SHA256");

  private final ClusterId cluster;
  private final TlsMaterial material;
  private final SslProvider provider;
  private final Authorities authorities;
  private final RoleCertificate own;
  private final PrivateKey key;
  private final SslContext server;
  private final Map<CertificateRole, SslContext> clients = new ConcurrentHashMap<>();

  /**
   * @param origin names the files in errors
   * @throws KurveException INVALID_ARGUMENT
   */
  TlsContext(ClusterId cluster, TlsMaterial material, String origin, SslProvider provider) {
    this.cluster = cluster;
    this.material = material;
    this.provider = provider;
    this.authorities =
        new Authorities(certificates(material.authorities(), TlsFiles.AUTHORITIES, origin));
    List<X509Certificate> chain =
        certificates(material.certificate(), TlsFiles.CERTIFICATE, origin);
    try {
      this.own = RoleCertificate.verify(chain, authorities, cluster);
    } catch (CertificateException foreign) {
      throw invalid(TlsFiles.CERTIFICATE, origin, String.valueOf(foreign.getMessage()), foreign);
    }
    this.key = key(material.key(), chain.getFirst(), origin);
    try {
      this.server =
          build(
              SslContextBuilder.forServer(key, chain).clientAuth(ClientAuth.REQUIRE),
              Optional.empty());
    } catch (SSLException unusable) {
      throw invalid(TlsFiles.CERTIFICATE, origin, "can't be used for TLS 1.3", unusable);
    }
  }

  private static List<X509Certificate> certificates(String text, String file, String origin) {
    try {
      return Pem.certificates(text);
    } catch (GeneralSecurityException damaged) {
      throw invalid(file, origin, "is not a complete PEM file of certificates", damaged);
    }
  }

  private static PrivateKey key(String text, X509Certificate certificate, String origin) {
    String algorithm = certificate.getPublicKey().getAlgorithm();
    try {
      PrivateKey key = Pem.privateKey(text, algorithm);
      Signature signature =
          Signature.getInstance(algorithm.equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      if (!signature.verify(signed)) {
        throw invalid(TlsFiles.KEY, origin, "is not the key of " + TlsFiles.CERTIFICATE, null);
      }
      return key;
    } catch (GeneralSecurityException damaged) {
      // Without the cause, whose text could quote the key.
      throw invalid(TlsFiles.KEY, origin, "is not a complete EC or RSA key in PKCS#8 PEM", null);
    }
  }

  private static KurveException invalid(
      String file, String origin, String problem, @Nullable Throwable cause) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT, file + " in " + origin + " " + problem, COPY_AGAIN, cause);
  }

  private SslContext build(SslContextBuilder builder, Optional<CertificateRole> expected)
      throws SSLException {
    return builder
        .sslProvider(provider)
        .protocols("TLSv1.3")
        .ciphers(provider == SslProvider.JDK ? CIPHERS : null)
        .trustManager(new PeerTrust(authorities, cluster, expected))
        .build();
  }

  SslHandler serverHandler(ByteBufAllocator allocator) {
    SslHandler handler = handler(server, allocator);
    if (handler.engine() instanceof ReferenceCountedOpenSslEngine engine) {
      SSL.setOptions(engine.sslPointer(), SSL.SSL_OP_NO_TICKET);
    }
    return handler;
  }

  /** The engine is not told the server's address, so it never finds a session to resume. */
  SslHandler clientHandler(ByteBufAllocator allocator, CertificateRole expected) {
    return handler(clients.computeIfAbsent(expected, this::client), allocator);
  }

  private static SslHandler handler(SslContext context, ByteBufAllocator allocator) {
    SslHandler handler = context.newHandler(allocator);
    // By default, closing a connection to a dead peer would keep its requests waiting for 3 s.
    handler.setCloseNotifyFlushTimeoutMillis(100);
    // A new JVM on a busy machine can need more than the default of 10 s.
    handler.setHandshakeTimeoutMillis(30_000);
    // By default, each 16 KiB of a large message gets a buffer and a write of its own (ADR 211).
    handler.setWrapDataSize(0);
    return handler;
  }

  private SslContext client(CertificateRole expected) {
    try {
      return build(
          SslContextBuilder.forClient()
              .keyManager(key, own.chain())
              .endpointIdentificationAlgorithm(null),
          Optional.of(expected));
    } catch (SSLException impossible) {
      throw new IllegalStateException("a server's context was built from the same key", impossible);
    }
  }

  /** Verifies a chain with this set's CAs, for any role. */
  RoleCertificate verify(List<X509Certificate> chain) throws PeerTrust.Rejected {
    return new PeerTrust(authorities, cluster, Optional.empty()).verify(chain);
  }

  boolean hasSameCertificates(TlsContext other) {
    return material.authorities().equals(other.material.authorities())
        && material.certificate().equals(other.material.certificate());
  }

  TlsMaterial material() {
    return material;
  }

  RoleCertificate own() {
    return own;
  }

  TlsState state() {
    return new TlsState(
        material.mode(),
        authorities.fingerprints(),
        Authorities.fingerprint(own.issuer()),
        own.expiry());
  }
}
