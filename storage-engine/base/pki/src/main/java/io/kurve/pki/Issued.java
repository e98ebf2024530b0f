package io.kurve.pki;

import java.security.cert.X509Certificate;

/** A certificate and its private key (PKCS#8), both as PEM. */
public record Issued(String certificatePem, String keyPem) {
  /** Returns what the certificate says. */
  public CertificateFacts facts() {
    return CertificateFacts.of(certificatePem);
  }

  X509Certificate certificate() {
    return Pem.certificates(certificatePem).getFirst();
  }

  /** Leaves out the key. */
  @Override
  public String toString() {
    return "Issued[" + certificatePem + "]";
  }
}
