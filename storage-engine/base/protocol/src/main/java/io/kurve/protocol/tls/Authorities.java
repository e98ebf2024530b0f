package io.kurve.protocol.tls;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The CAs that a process trusts. */
final class Authorities {
  /** The newest first, because a renewed CA may keep its name and key. */
  private final List<X509Certificate> certificates;

  Authorities(List<X509Certificate> certificates) {
    this.certificates =
        certificates.stream()
            .distinct()
            .sorted(Comparator.comparing(X509Certificate::getNotAfter).reversed())
            .toList();
  }

  /**
   * Returns the trusted CA from which the chain was valid at the given time. The CA's own dates are
   * not checked.
   */
  Optional<X509Certificate> issuerOf(List<X509Certificate> chain, Instant time) {
    List<X509Certificate> path =
        chain.stream().takeWhile(link -> !certificates.contains(link)).toList();
    return path.isEmpty()
        ? Optional.empty()
        : certificates.stream().filter(anchor -> validates(anchor, path, time)).findFirst();
  }

  private static boolean validates(
      X509Certificate anchor, List<X509Certificate> path, Instant time) {
    try {
      PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(anchor, null)));
      // Certificates are revoked by replacing their CA.
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(time));
      var _ =
          CertPathValidator.getInstance("PKIX")
              .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
      return true;
    } catch (GeneralSecurityException notFromThisAnchor) {
      return false;
    }
  }

  List<String> fingerprints() {
    return certificates.stream().map(Authorities::fingerprint).toList();
  }

  static String fingerprint(X509Certificate certificate) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("a parsed certificate has no SHA-256", impossible);
    }
  }
}
