package io.kurve.protocol.tls;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** Reads PEM strictly, so that a half-written file never passes for a shorter valid one. */
final class Pem {
  private static final Pattern CERTIFICATE = block("CERTIFICATE");
  private static final Pattern PRIVATE_KEY = block("PRIVATE KEY");

  private Pem() {}

  private static Pattern block(String label) {
    return Pattern.compile(
        "-----BEGIN " + label + "-----([A-Za-z0-9+/=\\s]*)-----END " + label + "-----");
  }

  /** Returns at least one certificate. */
  static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> certificates = new ArrayList<>();
    for (byte[] encoded : contents(CERTIFICATE, text)) {
      certificates.add(
          (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoded)));
    }
    return List.copyOf(certificates);
  }

  static PrivateKey privateKey(String text, String algorithm) throws GeneralSecurityException {
    return KeyFactory.getInstance(algorithm)
        .generatePrivate(new PKCS8EncodedKeySpec(contents(PRIVATE_KEY, text).getFirst()));
  }

  private static List<byte[]> contents(Pattern block, String text) throws GeneralSecurityException {
    List<String> bodies = block.matcher(text).results().map(found -> found.group(1)).toList();
    String rest = block.matcher(text).replaceAll("");
    if (bodies.isEmpty() || rest.lines().anyMatch(line -> line.startsWith("-"))) {
      throw new GeneralSecurityException("a PEM block is missing or incomplete");
    }
    try {
      return bodies.stream().map(Base64.getMimeDecoder()::decode).toList();
    } catch (IllegalArgumentException notBase64) {
      throw new GeneralSecurityException("a PEM block is not Base64", notBase64);
    }
  }
}
