package io.kurve.protocol.control;

import static io.kurve.protocol.tls.TestAuthority.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TestAuthority;
import io.kurve.protocol.v1.health.HealthCheckRequest;
import io.kurve.protocol.v1.health.HealthCheckResponse;
import io.kurve.protocol.v1.health.HealthGrpc;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class TlsControlTest extends ControlFixture {
  private static final Duration TIME = Duration.ofSeconds(20);

  private TestAuthority authority;

  @BeforeEach
  void makeAuthority() {
    authority = new TestAuthority(Samples.CLUSTER, folder);
  }

  private Credentials required(CertificateRole role) throws IOException {
    return authority.holder(role, TlsMode.REQUIRED).alone();
  }

  private HostAndPort mds(Credentials credentials) {
    Identity self = Identity.of(Samples.CLUSTER, credentials, Role.MDS);
    return opened(ControlServer.start(ANY_PORT, self, fake.mds())).address();
  }

  private MdsClient commandLine(Credentials credentials, HostAndPort... addresses) {
    return opened(
        new MdsClient(
            List.of(addresses),
            Identity.of(Samples.CLUSTER, credentials, Role.CLI),
            MdsClientConfig.defaults()
                .withCallTimeout(TIME)
                .withAwayTimeout(Duration.ofMillis(300))));
  }

  private static boolean works(MdsClient client) throws Exception {
    return get(client.inspection().disks().handle((_, failure) -> failure == null));
  }

  /** A write to a connection that the server has reset can fail before the reason is known. */
  private static void assertFails(MdsClient client, String reason) throws Exception {
    await(reason, () -> failure(client.inspection().disks()).text().contains(reason));
  }

  @Test
  void ruleS1BothEndsVerifyTheAuthorityTheDatesAndTheRole() throws Exception {
    HostAndPort mds = mds(required(CertificateRole.MDS));
    Credentials admin = required(CertificateRole.ADMIN);
    TestAuthority foreign = new TestAuthority(Samples.CLUSTER, folder);
    TestAuthority.Holder stranger = foreign.holder(CertificateRole.ADMIN, TlsMode.REQUIRED);

    assertFails(commandLine(stranger.alone(), mds), "the server's certificate is not signed");
    stranger.trust(foreign, authority);
    assertFails(commandLine(stranger.alone(), mds), "does not accept this process's certificate");
    assertFails(
        commandLine(authority.holder(authority.expired(CertificateRole.ADMIN)).alone(), mds),
        "this process's certificate expired at");
    assertFails(
        commandLine(admin, mds(required(CertificateRole.NODE))), "has the role node, not mds");
    assertFails(commandLine(required(CertificateRole.DISK_AGENT), mds), "with the role disk-agent");
    assertThat(fake.asked).isEmpty();
    assertThat(works(commandLine(admin, mds))).isTrue();
  }

  @Test
  void ruleS1ADiallerWithTheKeyNeverFallsBack() throws Exception {
    Credentials both = authority.holder(CertificateRole.ADMIN, TlsMode.DIAL).with(key);

    assertFails(commandLine(both, mds()), "does not speak TLS");

    assertThat(fake.asked).isEmpty();
  }

  @Test
  void aClientPassesOverAnMdsWhoseCertificateHasExpired() throws Exception {
    HostAndPort expired = mds(authority.holder(authority.expired(CertificateRole.MDS)).alone());
    Identity admin = Identity.of(Samples.CLUSTER, required(CertificateRole.ADMIN), Role.CLI);

    assertThat(works(client(admin, expired, mds(required(CertificateRole.MDS))))).isTrue();
  }

  @Test
  void healthChecksStayPlainWhenTlsIsRequired() throws Exception {
    HostAndPort mds = mds(required(CertificateRole.MDS));
    ManagedChannel plain =
        NettyChannelBuilder.forAddress(mds.host(), mds.port())
            .proxyDetector(_ -> null)
            .usePlaintext()
            .build();
    var _ = opened(plain::shutdownNow);

    assertThat(
            HealthGrpc.newBlockingStub(plain)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus())
        .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
  }

  @Test
  @Tag("long")
  void aCallerThatStallsBeforeOrInTheTlsHandshakeIsClosed() throws Exception {
    HostAndPort mds = mds(required(CertificateRole.MDS));
    try (Socket silent = new Socket(mds.host(), mds.port());
        Socket stalled = new Socket(mds.host(), mds.port())) {
      stalled.getOutputStream().write(0x16);
      for (Socket socket : List.of(silent, stalled)) {
        socket.setSoTimeout(60_000);
        assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(100);
      }
    }
  }

  @Test
  void aVolumeHostServesTlsOnItsSocket() throws Exception {
    Path socket = folder.resolve("host.sock");
    opened(
        ControlServer.startOnSocket(
            socket,
            Identity.of(Samples.CLUSTER, required(CertificateRole.NODE), Role.VOLUME_HOST),
            new VolumeHostServices(fake.new Host())));
    Identity caller = Identity.of(Samples.CLUSTER, required(CertificateRole.NODE), Role.CLI);

    assertThat(get(opened(new VolumeHostClient(socket, caller, TIME)).attach("demo")))
        .isEqualTo(Samples.DEVICE);
  }

  @Test
  void ruleS3APlainClientWorksUntilTlsIsRequiredAndIsThenToldTheRemedy() throws Exception {
    TestAuthority.Holder files = authority.holder(CertificateRole.MDS, TlsMode.ACCEPT);
    MdsClient plain = client(identity(Role.CLI), mds(files.with(key)));
    for (TlsMode mode : List.of(TlsMode.ACCEPT, TlsMode.DIAL, TlsMode.OPTIONAL)) {
      files.change(mode);
      assertThat(works(plain)).isTrue();
    }

    files.change(TlsMode.REQUIRED);
    await("the refusal", () -> !works(plain));
    KurveException refusal = failure(plain.inspection().disks());
    assertThat(refusal.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(refusal.cure()).contains("TLS folder");

    files.change(TlsMode.OPTIONAL);
    assertThat(works(plain)).isTrue();
  }

  @Test
  void ruleS5AClientFollowsItsFilesFromPlainToTlsAndToANewAuthority() throws Exception {
    TestAuthority next = new TestAuthority(Samples.CLUSTER, folder);
    TestAuthority.Holder serverFiles = authority.holder(CertificateRole.MDS, TlsMode.ACCEPT);
    TestAuthority.Holder clientFiles = authority.holder(CertificateRole.ADMIN, TlsMode.ACCEPT);
    HostAndPort mds = mds(serverFiles.with(key));
    MdsClient client = client(Identity.of(Samples.CLUSTER, clientFiles.with(key), Role.CLI), mds);
    MdsClient leftBehind = commandLine(required(CertificateRole.ADMIN), mds);
    assertThat(works(client) && works(leftBehind)).isTrue();

    clientFiles.change(TlsMode.DIAL);
    serverFiles.change(TlsMode.REQUIRED);
    assertThat(works(client)).isTrue();
    serverFiles.trust(authority, next);
    for (TestAuthority.Holder files : List.of(clientFiles, serverFiles)) {
      files.change(
          TestAuthority.trusting(
              next.issue(files.tls().role(), TlsMode.REQUIRED), authority, next));
      assertThat(works(client)).isTrue();
    }
    serverFiles.trust(next);
    clientFiles.trust(next);

    await("the old authority's end", () -> !works(leftBehind));
    assertThat(works(client)).isTrue();
  }
}
