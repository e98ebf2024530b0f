package io.kurve.operator.etcd;

import io.kurve.core.failure.KurveException;
import io.kurve.operator.kubernetes.MetastoreAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.pki.Issued;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What the members or the clients of an etcd present, and whom they trust.
 *
 * @param trusted the CAs as PEM, the newest first
 */
record EtcdCredentials(Issued own, String trusted) {

  /** The own certificate and then the CAs. Every image's etcd reads both from this one file. */
  private static final String BUNDLE = "bundle.crt";

  /** Empty if a file is missing or damaged. */
  static Optional<EtcdCredentials> fromFiles(Map<String, String> files) {
    EtcdCredentials credentials =
        new EtcdCredentials(
            new Issued(
                files.getOrDefault(MetastoreAccess.CLIENT_CERTIFICATE, ""),
                files.getOrDefault(MetastoreAccess.CLIENT_KEY, "")),
            files.getOrDefault(MetastoreAccess.CA, ""));
    try {
      String _ = credentials.revision();
      return Optional.of(credentials).filter(_ -> !credentials.own.keyPem().isBlank());
    } catch (KurveException _) {
      return Optional.empty();
    }
  }

  Map<String, String> toFiles() {
    return Map.of(
        MetastoreAccess.CA,
        trusted,
        MetastoreAccess.CLIENT_CERTIFICATE,
        own.certificatePem(),
        MetastoreAccess.CLIENT_KEY,
        own.keyPem(),
        BUNDLE,
        own.certificatePem() + trusted);
  }

  boolean trusts(CertificateAuthority authority) {
    return CertificateFacts.ofBundle(trusted).contains(authority.facts());
  }

  EtcdCredentials alsoTrusting(CertificateAuthority authority) {
    return trusts(authority)
        ? this
        : new EtcdCredentials(own, authority.certificatePem() + trusted);
  }

  /** {@code ISSUER:CA,CA...}, as digests of their names. A renewal does not change it. */
  String revision() {
    return issuer()
        + ":"
        + CertificateFacts.ofBundle(trusted).stream()
            .map(authority -> Owned.digest(authority.subject()))
            .collect(Collectors.joining(","));
  }

  /** Whether a member that started with that {@link #revision} accepts the own certificate. */
  boolean isAcceptedBy(String revision) {
    return List.of(revision.substring(revision.indexOf(':') + 1).split(",")).contains(issuer());
  }

  private String issuer() {
    return Owned.digest(own.facts().issuer());
  }
}
