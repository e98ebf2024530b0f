package io.kurve.pki;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A CA with its private key. Every certificate that it issues has a new P-256 key, is good for both
 * ends of a connection, and lasts a year or until the CA expires.
 */
public final class CertificateAuthority {
  private static final Duration AUTHORITY_LIFETIME = Duration.ofDays(3653);
  private static final Duration CERTIFICATE_LIFETIME = Duration.ofDays(365);

  /** A machine whose clock is behind accepts a new certificate too. */
  private static final Duration BACKDATING = Duration.ofDays(1);

  /** The limit of RFC 5280. */
  private static final int MAX_COMMON_NAME_LENGTH = 64;

  private static final int SERIAL_NUMBER_BITS = 128;

  /** The position of keyCertSign in {@link X509Certificate#getKeyUsage}. */
  private static final int SIGNS_CERTIFICATES = 5;

  private final X509Certificate certificate;
  private final PrivateKey key;

  private CertificateAuthority(X509Certificate certificate, PrivateKey key) {
    this.certificate = certificate;
    this.key = key;
  }

  /** Makes a self-signed CA for ten years. Two CAs of one name have different subjects. */
  public static CertificateAuthority create(String name, Instant now) {
    try {
      KeyPair keys = newKeys();
      X500Name subject =
          subject(name, CertificateFacts.sha256(keys.getPublic().getEncoded()).substring(0, 16));
      X509v3CertificateBuilder builder =
          builder(subject, subject, keys.getPublic(), now, now.plus(AUTHORITY_LIFETIME))
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
      return new CertificateAuthority(sign(builder, keys.getPrivate()), keys.getPrivate());
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw failed(name, e);
    }
  }

  /**
   * Reads a CA, also one that another tool made. Of a chain, only the first certificate counts.
   *
   * @param keyPem an unencrypted EC or RSA key, as PKCS#8, PKCS#1 or SEC1
   * @throws KurveException INVALID_ARGUMENT if the two are no usable CA
   */
  public static CertificateAuthority parse(String certificatePem, String keyPem) {
    X509Certificate certificate = Pem.certificates(certificatePem).getFirst();
    String name = certificate.getSubjectX500Principal().getName();
    boolean[] usage = certificate.getKeyUsage();
    if (certificate.getBasicConstraints() < 0 || (usage != null && !usage[SIGNS_CERTIFICATES])) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the certificate " + name + " is not allowed to sign certificates",
          "provide a CA's certificate; with cert-manager, set isCA");
    }
    PrivateKey key = Pem.key(keyPem);
    if (!belongTogether(certificate, key)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the private key does not belong to the CA " + name,
          "provide the CA's own key, and put its certificate first in a chain");
    }
    return new CertificateAuthority(certificate, key);
  }

  public String certificatePem() {
    return Pem.of(certificate);
  }

  /** The CA's private key, as PKCS#8. */
  public String keyPem() {
    return Pem.of(key);
  }

  public CertificateFacts facts() {
    return CertificateFacts.of(certificate);
  }

  /**
   * Issues a certificate whose only name is the URI {@code spiffe://CLUSTER-ID/ROLE}.
   *
   * @throws KurveException REFUSED if the CA is not valid now
   */
  public Issued issue(ClusterId cluster, CertificateRole role, Instant now) {
    GeneralName uri =
        new GeneralName(
            GeneralName.uniformResourceIdentifier, "spiffe://" + cluster + "/" + role.word());
    return issueFor(subject(role.word(), cluster.toString()), List.of(uri), now);
  }

  /**
   * Issues a certificate for a program that verifies host names, such as etcd.
   *
   * @param hosts DNS names or IP addresses; none for a client
   * @throws KurveException REFUSED if the CA is not valid now
   */
  public Issued issue(String name, List<String> hosts, Instant now) {
    List<GeneralName> names =
        hosts.stream()
            .map(host ->
                new GeneralName(
                    IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
            .toList();
    return issueFor(subject(name, "hosts"), names, now);
  }

  /** Whether this CA signed the certificate. */
  public boolean signed(String certificatePem) {
    try {
      Pem.certificates(certificatePem).getFirst().verify(certificate.getPublicKey());
      return CertificateFacts.of(certificatePem).issuer().equals(facts().subject());
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  /**
   * Whether to replace a certificate: it is damaged, lacks its key, comes from another CA, is not
   * valid now, or is due for renewal. One that lasts as long as the CA is never due, because a new
   * one would last no longer.
   */
  public boolean shouldReplace(Issued issued, Instant now) {
    try {
      CertificateFacts facts = issued.facts();
      return !signed(issued.certificatePem())
          || !belongTogether(issued.certificate(), Pem.key(issued.keyPem()))
          || !facts.isValidAt(now)
          || (!now.isBefore(facts.renewalDue()) && facts.expiry().isBefore(facts().expiry()));
    } catch (KurveException _) {
      return true;
    }
  }

  @Override
  public String toString() {
    return "CA " + facts().subject();
  }

  void requireValid(Instant now) {
    CertificateFacts own = facts();
    if (!own.isValidAt(now)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the %s is valid only from %s to %s".formatted(this, own.validFrom(), own.expiry()),
          "check this machine's clock, or replace the CA");
    }
  }

  private Issued issueFor(X500Name subject, List<GeneralName> names, Instant now) {
    requireValid(now);
    try {
      KeyPair keys = newKeys();
      X509CertificateHolder issuer = new X509CertificateHolder(certificate.getEncoded());
      Instant expiry = Collections.min(List.of(now.plus(CERTIFICATE_LIFETIME), facts().expiry()));
      X509v3CertificateBuilder builder =
          builder(issuer.getSubject(), subject, keys.getPublic(), now, expiry)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(
                  Extension.extendedKeyUsage,
                  false,
                  new ExtendedKeyUsage(
                      new KeyPurposeId[] {
                        KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                      }));
      // Copied, not computed: tools derive a key's identifier in different ways.
      SubjectKeyIdentifier issuerKey = SubjectKeyIdentifier.fromExtensions(issuer.getExtensions());
      if (issuerKey != null) {
        builder.addExtension(
            Extension.authorityKeyIdentifier,
            false,
            new AuthorityKeyIdentifier(issuerKey.getKeyIdentifier()));
      }
      if (!names.isEmpty()) {
        builder.addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(names.toArray(GeneralName[]::new)));
      }
      return new Issued(Pem.of(sign(builder, key)), Pem.of(keys.getPrivate()));
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw failed(subject.toString(), e);
    }
  }

  private static X509v3CertificateBuilder builder(
      X500Name issuer, X500Name subject, PublicKey key, Instant now, Instant expiry)
      throws GeneralSecurityException, IOException {
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(SERIAL_NUMBER_BITS, new SecureRandom()).add(BigInteger.ONE),
            Date.from(now.minus(BACKDATING)),
            Date.from(expiry),
            subject,
            key)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
  }

  private static X500Name subject(String name, String unit) {
    return new X500NameBuilder()
        .addRDN(BCStyle.O, "Kurve")
        .addRDN(BCStyle.OU, unit)
        .addRDN(BCStyle.CN, name.substring(0, Math.min(name.length(), MAX_COMMON_NAME_LENGTH)))
        .build();
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    return new JcaX509CertificateConverter()
        .getCertificate(builder.build(new JcaContentSignerBuilder(algorithm(key)).build(key)));
  }

  private static boolean belongTogether(X509Certificate certificate, PrivateKey key) {
    try {
      byte[] message = certificate.getEncoded();
      Signature signature = Signature.getInstance(algorithm(key));
      signature.initSign(key);
      signature.update(message);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(message);
      return signature.verify(signed);
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private static String algorithm(PrivateKey key) {
    return switch (key.getAlgorithm()) {
      case "EC" -> "SHA256withECDSA";
      case "RSA" -> "SHA256withRSA";
      default ->
          throw new KurveException(
              ErrorCode.INVALID_ARGUMENT,
              "the private key's algorithm, " + key.getAlgorithm() + ", is not supported",
              "use a CA with an EC or RSA key");
    };
  }

  private static KurveException failed(String name, Exception cause) {
    return new KurveException(
        ErrorCode.INTERNAL,
        "the certificate of " + name + " can't be made: " + cause.getMessage(),
        "check that the Java runtime supports P-256",
        cause);
  }
}
