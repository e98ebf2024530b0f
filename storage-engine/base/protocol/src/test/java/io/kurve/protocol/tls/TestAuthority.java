package io.kurve.protocol.tls;

import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.Issued;
import io.kurve.pki.RoleFolder;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.testkit.log.Conditions;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** A CA that fills TLS folders. It is three years old, so it can issue expired certificates. */
public final class TestAuthority {
  private final ClusterId cluster;
  private final Path parent;
  private final CertificateAuthority authority;

  public TestAuthority(ClusterId cluster, Path parent) {
    this.cluster = cluster;
    this.parent = parent;
    this.authority = CertificateAuthority.create("test", yearsAgo(3));
  }

  /** One process's folder, and its view of the folder. */
  public record Holder(Path folder, TlsCredentials tls) {
    public void change(TlsMaterial material) throws Exception {
      write(folder, material);
      tls.reload();
    }

    public void change(TlsMode mode) throws Exception {
      new RoleFolder(folder).writeMode(mode);
      tls.reload();
    }

    public void trust(TestAuthority... authorities) throws Exception {
      change(trusting(TlsMaterial.read(folder), authorities));
    }

    public Credentials alone() {
      return Credentials.of(tls);
    }

    public Credentials with(ClusterKey key) {
      return new Credentials(Optional.of(key), Optional.of(tls));
    }
  }

  public TlsMaterial issue(CertificateRole role, TlsMode mode) {
    return issue(cluster, role, mode, Instant.now());
  }

  TlsMaterial issue(ClusterId owner, CertificateRole role, TlsMode mode, Instant time) {
    Issued issued = authority.issue(owner, role, time);
    return new TlsMaterial(
        authority.certificatePem(), issued.certificatePem(), issued.keyPem(), mode);
  }

  public TlsMaterial expired(CertificateRole role) {
    return issue(cluster, role, TlsMode.REQUIRED, yearsAgo(2));
  }

  public Holder holder(CertificateRole role, TlsMode mode) throws IOException {
    return holder(issue(role, mode));
  }

  public Holder holder(TlsMaterial material) throws IOException {
    Path folder = Files.createTempDirectory(parent, "tls");
    write(folder, material);
    return new Holder(folder, TlsCredentials.watch(cluster, folder));
  }

  /** A certificate from this CA that names another cluster. */
  public Credentials ofAnotherCluster(CertificateRole role) {
    ClusterId other = new ClusterId(new UUID(7, 7));
    return Credentials.of(
        TlsCredentials.of(other, issue(other, role, TlsMode.REQUIRED, Instant.now())));
  }

  /** With the JDK's provider or with BoringSSL, whatever the machine would choose. */
  public Credentials provided(CertificateRole role, boolean jdk) {
    TlsMaterial material = issue(role, TlsMode.REQUIRED);
    return Credentials.of(
        new TlsCredentials(
            cluster, () -> material, "a test", jdk ? SslProvider.JDK : SslProvider.OPENSSL));
  }

  /** A TLS client that trusts this CA and has no certificate. */
  public SSLContext withoutCertificate() throws GeneralSecurityException {
    Authorities trusted = new Authorities(Pem.certificates(authority.certificatePem()));
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(null, new PeerTrust[] {new PeerTrust(trusted, cluster, Optional.empty())}, null);
    return context;
  }

  String fingerprint() {
    return authority.facts().fingerprint();
  }

  public static TlsMaterial trusting(TlsMaterial material, TestAuthority... authorities) {
    String bundle =
        Stream.of(authorities)
            .map(trusted -> trusted.authority.certificatePem())
            .collect(Collectors.joining());
    return new TlsMaterial(bundle, material.certificate(), material.key(), material.mode());
  }

  static void write(Path folder, TlsMaterial material) throws IOException {
    new RoleFolder(folder)
        .write(
            material.authorities(),
            new Issued(material.certificate(), material.key()),
            material.mode());
  }

  private static Instant yearsAgo(int years) {
    return Instant.now().minus(Duration.ofDays(365L * years));
  }

  /** Polls until the condition holds. The limit only detects a hang. */
  public static void await(String what, Callable<Boolean> condition) {
    Conditions.await(
        what,
        Duration.ofSeconds(40),
        () -> {
          try {
            return condition.call();
          } catch (Exception failed) {
            throw new AssertionError(what, failed);
          }
        });
  }
}
