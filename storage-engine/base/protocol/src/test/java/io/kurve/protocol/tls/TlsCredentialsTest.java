package io.kurve.protocol.tls;

import static io.kurve.protocol.tls.TestAuthority.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.pki.Issued;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.CredentialFiles;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TlsCredentialsTest {
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));

  @TempDir Path folder = Path.of("/");
  private TestAuthority authority;
  private TlsMaterial valid;

  @BeforeEach
  void issue() {
    authority = new TestAuthority(CLUSTER, folder);
    valid = authority.issue(CertificateRole.MDS, TlsMode.OPTIONAL);
  }

  private static void assertInvalid(TlsMaterial material, String problem) {
    assertThatThrownBy(() -> TlsCredentials.of(CLUSTER, material))
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> assertThat(failure.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT))
        .hasMessageContaining(problem);
  }

  @Test
  void theStateNamesTheModeTheAuthoritiesTheIssuerAndTheExpiry() {
    TestAuthority second = new TestAuthority(CLUSTER, folder);

    TlsCredentials tls =
        TlsCredentials.of(CLUSTER, TestAuthority.trusting(valid, second, authority));

    assertThat(tls.state())
        .isEqualTo(
            new TlsState(
                TlsMode.OPTIONAL,
                List.of(authority.fingerprint(), second.fingerprint()),
                authority.fingerprint(),
                CertificateFacts.of(valid.certificate()).expiry()));
    assertThat(tls.toString()).contains("role mds", "BoringSSL");
  }

  @Test
  void filesThatDoNotBelongTogetherAreRefusedByName() {
    TlsMaterial sibling = authority.issue(CertificateRole.MDS, TlsMode.OPTIONAL);
    assertInvalid(
        new TlsMaterial(valid.authorities(), valid.certificate(), sibling.key(), valid.mode()),
        "is not the key of tls.crt");
    assertInvalid(
        TestAuthority.trusting(valid, new TestAuthority(CLUSTER, folder)), "is not signed by a CA");
    assertInvalid(
        authority.issue(
            new ClusterId(new UUID(2, 2)), CertificateRole.MDS, valid.mode(), Instant.now()),
        "belongs to cluster");
  }

  @Test
  void aCertificateWithoutARoleIsRefused() {
    CertificateAuthority issuer = CertificateAuthority.create("etcd", Instant.now());
    Issued member = issuer.issue("member", List.of("localhost"), Instant.now());
    assertInvalid(
        new TlsMaterial(
            issuer.certificatePem(), member.certificatePem(), member.keyPem(), TlsMode.REQUIRED),
        "exactly one URI");
  }

  @Test
  void ruleS5NoTruncatedFileIsValid() {
    String bundle =
        TestAuthority.trusting(valid, authority, new TestAuthority(CLUSTER, folder)).authorities();
    for (int end = valid.authorities().length() + 1; end < bundle.strip().length(); end += 7) {
      assertInvalid(
          new TlsMaterial(bundle.substring(0, end), valid.certificate(), valid.key(), valid.mode()),
          "ca.crt in");
    }
    for (int end = 0; end < valid.key().strip().length(); end += 7) {
      assertInvalid(
          new TlsMaterial(bundle, valid.certificate(), valid.key().substring(0, end), valid.mode()),
          "tls.key in");
      assertInvalid(
          new TlsMaterial(bundle, valid.certificate().substring(0, end), valid.key(), valid.mode()),
          "tls.crt in");
    }
  }

  @Test
  void ruleS5TheLastValidSetStaysUntilTheNextIsComplete() throws Exception {
    TestAuthority.Holder holder = authority.holder(valid);
    TestAuthority next = new TestAuthority(CLUSTER, folder);
    TlsMaterial renewed = next.issue(CertificateRole.MDS, TlsMode.DIAL);
    TlsState before = holder.tls().state();

    holder.change(new TlsMaterial(renewed.authorities(), renewed.certificate(), "", TlsMode.DIAL));
    holder.change(next.issue(CertificateRole.NODE, TlsMode.DIAL));
    holder.change(next.expired(CertificateRole.MDS));
    Files.writeString(holder.folder().resolve(TlsFiles.MODE), "");
    holder.tls().reload();
    Files.delete(holder.folder().resolve(TlsFiles.AUTHORITIES));
    holder.tls().reload();
    assertThat(holder.tls().state()).isEqualTo(before);

    holder.change(renewed);
    assertThat(holder.tls().state().issuer()).isEqualTo(next.fingerprint());
  }

  @Test
  void ruleS5AMountedSecretIsReloadedWhenItsLinkIsSwapped() throws Exception {
    TestAuthority next = new TestAuthority(CLUSTER, folder);
    TestAuthority.write(folder.resolve("..1"), valid);
    TestAuthority.write(folder.resolve("..2"), next.issue(CertificateRole.MDS, TlsMode.REQUIRED));
    Files.createSymbolicLink(folder.resolve("..data"), Path.of("..1"));
    for (String file : List.of("ca.crt", "tls.crt", "tls.key", "mode")) {
      Files.createSymbolicLink(folder.resolve(file), Path.of("..data", file));
    }
    TlsCredentials tls = TlsCredentials.watch(CLUSTER, folder);

    Files.move(
        Files.createSymbolicLink(folder.resolve("..data_tmp"), Path.of("..2")),
        folder.resolve("..data"),
        StandardCopyOption.ATOMIC_MOVE);

    await("the reload", () -> tls.mode() == TlsMode.REQUIRED);
    assertThat(tls.state().authorities()).containsExactly(next.fingerprint());
  }

  @Test
  void stoppedCredentialsIgnoreChangedFiles() throws Exception {
    TestAuthority.write(folder, valid);
    TlsCredentials tls = TlsCredentials.watch(CLUSTER, folder);

    tls.stopReloading();
    TestAuthority.write(folder, authority.issue(CertificateRole.MDS, TlsMode.REQUIRED));
    tls.reload();

    assertThat(tls.mode()).isEqualTo(TlsMode.OPTIONAL);
  }

  @Test
  void withoutAModeFileTlsIsRequiredAndOtherFilesMustExist() throws Exception {
    TestAuthority.write(folder, valid);
    Files.writeString(folder.resolve(TlsFiles.MODE), "off");
    assertThatThrownBy(() -> TlsMaterial.read(folder))
        .hasMessageContaining("does not name a TLS mode");

    Files.delete(folder.resolve(TlsFiles.MODE));
    assertThat(TlsMaterial.read(folder).mode()).isEqualTo(TlsMode.REQUIRED);

    Files.delete(folder.resolve(TlsFiles.KEY));
    assertThatThrownBy(() -> TlsMaterial.read(folder))
        .hasMessageContaining("tls.key does not exist");
  }

  @Test
  void aServerRefusesAnotherRolesFolderAndNeedsTheKeyForPlainCallers() throws Exception {
    TestAuthority.Holder holder = authority.holder(valid);
    CredentialFiles files = new CredentialFiles(Optional.empty(), Optional.of(holder.folder()));

    assertThatThrownBy(() -> files.loadForServer(CLUSTER, CertificateRole.NODE))
        .hasMessageContaining("has the role mds");
    assertThatThrownBy(() -> files.loadForServer(CLUSTER, CertificateRole.MDS))
        .hasMessageContaining("needs the cluster's key");
    holder.change(TlsMode.REQUIRED);
    assertThat(files.loadForServer(CLUSTER, CertificateRole.MDS).key()).isEmpty();
  }

  @Test
  void aContactCarriesTheFilesAndNeverPrintsThem() {
    ClusterContact contact =
        new ClusterContact(
            CLUSTER, "", List.of(new HostAndPort("127.0.0.1", 1)), Optional.of(valid));

    assertThat(ClusterContact.parse(contact.toText(), "a test")).isEqualTo(contact);
    Identity identity = contact.identity(Role.CLI);
    assertThat(identity.credentials().key()).isEmpty();
    assertThat(identity.tlsState().orElseThrow().issuer()).isEqualTo(authority.fingerprint());
    assertThat(contact + " " + identity + " " + valid)
        .doesNotContain(valid.key().lines().toList().get(1));
  }

  @Test
  void aTransportIsOutdatedByItsAgeAndByItsBytes() {
    Optional<TlsCredentials> tls = Optional.of(TlsCredentials.of(CLUSTER, valid));
    CertificateRole role = CertificateRole.MDS;
    assertThat(new ClientTransport(tls, true, role, "a", Duration.ZERO, 100).isOutdated()).isTrue();

    ClientTransport transport = new ClientTransport(tls, true, role, "a", Duration.ofDays(1), 100);
    EmbeddedChannel channel = new EmbeddedChannel();
    transport.install(channel);
    var _ = channel.write(Unpooled.wrappedBuffer(new byte[99]));
    assertThat(transport.isOutdated()).isFalse();
    var _ = channel.write(Unpooled.wrappedBuffer(new byte[1]));
    assertThat(transport.isOutdated()).isTrue();
    var _ = channel.close();
    channel.releaseOutbound();
  }
}
