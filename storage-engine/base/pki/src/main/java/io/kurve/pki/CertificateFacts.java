package io.kurve.pki;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;

/**
 * What a certificate says.
 *
 * @param subject the distinguished name, as in RFC 2253
 * @param issuer the CA's distinguished name
 * @param fingerprint the SHA-256 of the certificate's DER form, as 64 lowercase hex digits
 */
public record CertificateFacts(
    String subject, String issuer, String fingerprint, Instant validFrom, Instant expiry) {

  /** Reads the first certificate; fails with INVALID_ARGUMENT if there is none. */
  public static CertificateFacts of(String pem) {
    return of(Pem.certificates(pem).getFirst());
  }

  static CertificateFacts of(X509Certificate certificate) {
    return new CertificateFacts(
        certificate.getSubjectX500Principal().getName(),
        certificate.getIssuerX500Principal().getName(),
        sha256(Pem.encoded(certificate)),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant());
  }

  /** Reads every certificate of a bundle; fails with INVALID_ARGUMENT if there is none. */
  public static List<CertificateFacts> ofBundle(String pem) {
    return Pem.certificates(pem).stream().map(CertificateFacts::of).toList();
  }

  /** The end of the first third of the certificate's life: four months of a year. */
  public Instant renewalDue() {
    return validFrom.plus(Duration.between(validFrom, expiry).dividedBy(3));
  }

  public boolean isValidAt(Instant now) {
    return !now.isBefore(validFrom) && now.isBefore(expiry);
  }

  static String sha256(byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
