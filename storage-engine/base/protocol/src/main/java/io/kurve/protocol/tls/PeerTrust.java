package io.kurve.protocol.tls;

import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Verifies the other end's chain, dates, cluster and role. Host names play no part. */
final class PeerTrust extends X509ExtendedTrustManager {
  private final Authorities authorities;
  private final ClusterId cluster;
  private final Optional<CertificateRole> expected;

  /**
   * @param expected the role that a dialler means to reach; a server takes any role
   */
  PeerTrust(Authorities authorities, ClusterId cluster, Optional<CertificateRole> expected) {
    this.authorities = authorities;
    this.cluster = cluster;
    this.expected = expected;
  }

  /** Marks this process's own verdict among the exceptions of a failed handshake. */
  static final class Rejected extends CertificateException {
    private static final long serialVersionUID = 1;

    Rejected(CertificateException cause) {
      super(cause.getMessage(), cause);
    }

    /** The verdict among the failure's causes, which continues "the certificate ...". */
    static Optional<String> in(Throwable failure) {
      return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
          .filter(Rejected.class::isInstance)
          .findFirst()
          .map(Throwable::getMessage);
    }
  }

  RoleCertificate verify(List<X509Certificate> chain) throws Rejected {
    try {
      RoleCertificate peer = RoleCertificate.verify(chain, authorities, cluster);
      peer.requireCurrent();
      if (expected.isPresent() && expected.get() != peer.role()) {
        throw new CertificateException(
            "has the role " + peer.role().word() + ", not " + expected.get().word());
      }
      return peer;
    } catch (CertificateException invalid) {
      throw new Rejected(invalid);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws Rejected {
    var _ = verify(List.of(chain));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws Rejected {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws Rejected {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws Rejected {
    var _ = verify(List.of(chain));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws Rejected {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws Rejected {
    checkServerTrusted(chain, type);
  }

  /** None, so that a caller always sends its certificate and a rejection can say what is wrong. */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
