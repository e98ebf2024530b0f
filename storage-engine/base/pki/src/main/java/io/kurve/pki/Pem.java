package io.kurve.pki;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.jspecify.annotations.Nullable;

/** Reads and writes certificates and private keys as PEM. */
final class Pem {
  private static final int LINE_CHARACTERS = 64;

  private Pem() {}

  /** Returns at least one certificate, and skips other blocks. */
  static List<X509Certificate> certificates(String pem) {
    try (PemReader reader = new PemReader(new StringReader(pem))) {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      List<X509Certificate> certificates = new ArrayList<>();
      for (PemObject block = reader.readPemObject();
          block != null;
          block = reader.readPemObject()) {
        if (block.getType().equals("CERTIFICATE")) {
          certificates.add(
              (X509Certificate)
                  factory.generateCertificate(new ByteArrayInputStream(block.getContent())));
        }
      }
      if (certificates.isEmpty()) {
        throw noCertificate(null);
      }
      return certificates;
    } catch (CertificateException | IOException | IllegalStateException e) {
      throw noCertificate(e);
    }
  }

  /** Reads PKCS#8, PKCS#1 and SEC1. */
  static PrivateKey key(String pem) {
    JcaPEMKeyConverter converter =
        new JcaPEMKeyConverter().setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC");
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      // OpenSSL writes the curve's parameters before a SEC1 key.
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        if (block instanceof PrivateKeyInfo info) {
          return converter.getPrivateKey(info);
        }
        if (block instanceof PEMKeyPair pair) {
          return converter.getPrivateKey(pair.getPrivateKeyInfo());
        }
      }
    } catch (IOException | IllegalArgumentException | IllegalStateException _) {
      // Without the cause, because a parser's message may quote the key.
      throw noKey();
    }
    throw noKey();
  }

  static String of(X509Certificate certificate) {
    return block("CERTIFICATE", encoded(certificate));
  }

  static String of(PrivateKey key) {
    return block("PRIVATE KEY", key.getEncoded());
  }

  static byte[] encoded(X509Certificate certificate) {
    try {
      return certificate.getEncoded();
    } catch (CertificateException e) {
      throw noCertificate(e);
    }
  }

  private static String block(String type, byte[] content) {
    String text = Base64.getMimeEncoder(LINE_CHARACTERS, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n";
  }

  private static KurveException noCertificate(@Nullable Throwable cause) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "the certificate is missing or damaged",
        "provide an X.509 certificate as PEM",
        cause);
  }

  private static KurveException noKey() {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "the private key is missing, damaged or protected by a passphrase",
        "provide an unencrypted EC or RSA key as PEM");
  }
}
