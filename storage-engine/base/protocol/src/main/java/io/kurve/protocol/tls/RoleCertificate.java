package io.kurve.protocol.tls;

import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A certificate that a trusted CA has issued to a role of this cluster.
 *
 * @param chain the certificate, followed by any intermediate CAs
 */
record RoleCertificate(List<X509Certificate> chain, X509Certificate issuer, CertificateRole role) {
  private static final Pattern URI = Pattern.compile("spiffe://([0-9a-f-]{36})/([a-z-]{1,32})");

  /** The type of a subject alternative name, from RFC 5280. */
  private static final Integer URI_NAME = 6;

  /**
   * Checks everything but the dates, which {@link #requireCurrent} checks.
   *
   * @throws CertificateException whose message continues "the certificate ..."
   */
  static RoleCertificate verify(List<X509Certificate> chain, Authorities trusted, ClusterId cluster)
      throws CertificateException {
    Instant start =
        Collections.max(chain.stream().map(link -> link.getNotBefore().toInstant()).toList());
    X509Certificate issuer =
        trusted
            .issuerOf(chain, start)
            .orElseThrow(() ->
                new CertificateException(
                    "is not signed by a CA in this process's " + TlsFiles.AUTHORITIES));
    return new RoleCertificate(chain, issuer, role(chain.getFirst(), cluster));
  }

  private static CertificateRole role(X509Certificate certificate, ClusterId cluster)
      throws CertificateException {
    List<String> uris =
        Stream.ofNullable(certificate.getSubjectAlternativeNames())
            .flatMap(Collection::stream)
            .filter(name -> URI_NAME.equals(name.getFirst()))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
    Matcher uri = URI.matcher(uris.size() == 1 ? uris.getFirst() : "");
    if (!uri.matches()) {
      throw new CertificateException("does not have exactly one URI, spiffe://CLUSTER-ID/ROLE");
    }
    if (!uri.group(1).equals(cluster.toString())) {
      throw new CertificateException("belongs to cluster " + uri.group(1) + ", not to " + cluster);
    }
    return CertificateRole.parse(uri.group(2))
        .orElseThrow(() -> new CertificateException("has the unknown role " + uri.group(2)));
  }

  /** When the certificate, or a CA that it depends on, expires. */
  Instant expiry() {
    return Collections.min(
        Stream.concat(chain.stream(), Stream.of(issuer))
            .map(link -> link.getNotAfter().toInstant())
            .toList());
  }

  /** Says why the dates are not valid now, continuing "the certificate ...". */
  Optional<String> dateProblem() {
    Instant now = Instant.now();
    if (now.isAfter(expiry())) {
      return Optional.of("expired at " + expiry());
    }
    return chain.stream()
        .map(link -> link.getNotBefore().toInstant())
        .filter(now::isBefore)
        .findFirst()
        .map(start -> "is not valid before " + start);
  }

  void requireCurrent() throws CertificateException {
    Optional<String> problem = dateProblem();
    if (problem.isPresent()) {
      throw new CertificateException(problem.get());
    }
  }
}
