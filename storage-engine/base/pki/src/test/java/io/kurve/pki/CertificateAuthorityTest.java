package io.kurve.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CertificateAuthorityTest {
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));

  private final CertificateAuthority authority = CertificateAuthority.create("test", NOW);
  private final Issued issued = authority.issue(CLUSTER, CertificateRole.DISK_AGENT, NOW);

  @Test
  void aCertificateNamesItsClusterAndRoleAndLastsAYear() throws Exception {
    validate(authority, issued);
    assertThat(issued.certificate().getSubjectAlternativeNames())
        .containsExactly(List.of(6, "spiffe://" + CLUSTER + "/disk-agent"));
    assertThat(issued.certificate().getBasicConstraints()).isEqualTo(-1);
    assertThat(issued.facts().validFrom()).isEqualTo(day(-1));
    assertThat(issued.facts().expiry()).isEqualTo(day(365));
    assertThat(issued.facts().issuer()).isEqualTo(authority.facts().subject());
    assertThat(authority.facts().expiry()).isEqualTo(day(3653));
    assertThat(issued.toString() + authority).doesNotContain("PRIVATE");
  }

  @Test
  void aCertificateForHostsHasNamesAndAddresses() throws Exception {
    Issued member = authority.issue("x".repeat(80), List.of("*.etcd.svc", "127.0.0.1"), NOW);
    validate(authority, member);
    assertThat(member.certificate().getSubjectAlternativeNames())
        .containsExactly(List.of(2, "*.etcd.svc"), List.of(7, "127.0.0.1"));
    validate(authority, authority.issue("client", List.of(), NOW));
  }

  @Test
  void noCertificateOutlivesItsCa() {
    Issued last = authority.issue(CLUSTER, CertificateRole.MDS, day(3650));
    assertThat(last.facts().expiry()).isEqualTo(authority.facts().expiry());
    assertThat(authority.shouldReplace(last, day(3652))).isFalse();
    assertThatThrownBy(() -> authority.issue(CLUSTER, CertificateRole.MDS, day(3653)))
        .hasMessageContaining("is valid only from");
  }

  @Test
  void aCertificateIsReplacedAfterFourMonthsOrIfItIsUnusable() {
    CertificateAuthority other = CertificateAuthority.create("test", NOW);
    assertThat(other.facts().subject()).isNotEqualTo(authority.facts().subject());
    assertThat(CertificateFacts.ofBundle(authority.certificatePem() + other.certificatePem()))
        .containsExactly(authority.facts(), other.facts());
    assertThat(authority.shouldReplace(issued, day(120))).isFalse();
    assertThat(authority.shouldReplace(issued, day(121))).isTrue();
    assertThat(authority.shouldReplace(issued, day(-2))).isTrue();
    assertThat(other.shouldReplace(issued, NOW)).isTrue();
    assertThat(authority.shouldReplace(new Issued(issued.certificatePem(), other.keyPem()), NOW))
        .isTrue();
    assertThat(authority.shouldReplace(new Issued("", ""), NOW)).isTrue();
  }

  @Test
  void readsItsOwnCaAndThoseOfOtherTools() throws Exception {
    validate(
        authority,
        CertificateAuthority.parse(authority.certificatePem(), authority.keyPem())
            .issue(CLUSTER, CertificateRole.NODE, NOW));

    KeyPair rsa = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    assertThat(pem(rsa.getPrivate())).startsWith("-----BEGIN RSA PRIVATE KEY");
    CertificateAuthority first =
        CertificateAuthority.parse(
            foreign(rsa, "SHA256withRSA") + authority.certificatePem(), pem(rsa.getPrivate()));
    validate(first, first.issue(CLUSTER, CertificateRole.NODE, NOW));
    assertThat(CertificateFacts.ofBundle(first.certificatePem())).hasSize(1);

    BigInteger scalar =
        ((java.security.interfaces.ECPrivateKey) Pem.key(authority.keyPem())).getS();
    String sec1 =
        pem(new PemObject("EC PARAMETERS", SECObjectIdentifiers.secp256r1.getEncoded()))
            + pem(
                new PemObject(
                    "EC PRIVATE KEY",
                    new ECPrivateKey(256, scalar, SECObjectIdentifiers.secp256r1).getEncoded()));
    validate(
        authority,
        CertificateAuthority.parse(authority.certificatePem(), sec1)
            .issue(CLUSTER, CertificateRole.NODE, NOW));
  }

  @Test
  void refusesWhatIsNoUsableCa() throws Exception {
    String certificate = authority.certificatePem();
    refused("", authority.keyPem(), "certificate is missing or damaged");
    refused(certificate.substring(0, 200), authority.keyPem(), "certificate is missing or damaged");
    refused(issued.certificatePem(), issued.keyPem(), "not allowed to sign");
    refused(certificate, issued.keyPem(), "does not belong");
    refused(certificate, "", "key is missing");
    refused(certificate, authority.keyPem().substring(0, 60), "key is missing");
    refused(certificate, authority.keyPem().replace("\nM", "\n!"), "key is missing");
    KeyPair edwards = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    refused(foreign(edwards, "Ed25519"), Pem.of(edwards.getPrivate()), "");
  }

  @Test
  void onlyTheOwnerCanReadARolesFolder(@TempDir Path directory) throws Exception {
    Path folder = directory.resolve("tls/node");
    new RoleFolder(folder).write(authority.certificatePem(), issued, TlsMode.DIAL);
    assertThat(folder.toFile().list())
        .containsExactlyInAnyOrder("ca.crt", "tls.crt", "tls.key", "mode");
    assertThat(folder.resolve("mode")).hasContent("dial");
    assertThat(folder.resolve("tls.key")).hasContent(issued.keyPem());
    assertThat(Files.getPosixFilePermissions(folder.resolve("tls.key")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  private static void refused(String certificate, String key, String cause) {
    assertThatThrownBy(() -> CertificateAuthority.parse(certificate, key))
        .hasMessageContaining(cause)
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT));
  }

  private static void validate(CertificateAuthority authority, Issued issued) throws Exception {
    PKIXParameters parameters =
        new PKIXParameters(
            Set.of(new TrustAnchor(Pem.certificates(authority.certificatePem()).getFirst(), null)));
    parameters.setRevocationEnabled(false);
    parameters.setDate(Date.from(NOW));
    CertPathValidator.getInstance("PKIX")
        .validate(
            CertificateFactory.getInstance("X.509").generateCertPath(List.of(issued.certificate())),
            parameters);
    assertThat(authority.shouldReplace(issued, NOW)).isFalse();
  }

  private static String foreign(KeyPair keys, String algorithm) throws Exception {
    X500Name name = new X500Name("CN=Company");
    return pem(
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(day(-1)),
                Date.from(day(90)),
                name,
                keys.getPublic())
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
            .build(new JcaContentSignerBuilder(algorithm).build(keys.getPrivate())));
  }

  private static String pem(Object value) throws Exception {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(value);
    }
    return text.toString();
  }

  private static Instant day(int number) {
    return NOW.plus(Duration.ofDays(number));
  }
}
