package io.kurve.protocol.data;

import static io.kurve.protocol.tls.TestAuthority.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TestAuthority;
import io.kurve.protocol.tls.TlsMaterial;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsFramesTest {
  private static final Duration TIME = Duration.ofSeconds(30);

  @TempDir Path folder = Path.of("/");
  private DataPlane plane;
  private TestAuthority authority;
  private final AtomicInteger served = new AtomicInteger();
  private final BlockingQueue<PeerHandler.PeerResponder> held = new LinkedBlockingQueue<>();
  private final List<Integer> logMessages = Collections.synchronizedList(new ArrayList<>());

  @BeforeEach
  void start() {
    plane = new DataPlane(folder);
    authority = new TestAuthority(DataPlane.CLUSTER, folder);
  }

  @AfterEach
  void stop() throws Exception {
    plane.close();
  }

  /** Holds back the reply to a log message of kind 0. */
  private HostAndPort server(Credentials credentials) {
    PeerHandler log =
        (sender, copyset, kind, request, remaining, responder) -> {
          logMessages.add(kind);
          if (kind == 0) {
            held.add(responder);
          } else {
            responder.reply(ByteBuffer.allocate(1));
          }
        };
    return plane
        .server(
            DataServerConfig.on(DataPlane.ANY_PORT),
            Identity.ofStore(
                DataPlane.CLUSTER, credentials, DataPlane.STORE, new StoreGeneration(4)),
            (request, responder) -> {
              served.incrementAndGet();
              responder.reply(DataPlane.echo(request));
            },
            Optional.of(new PeerServices(log, new ReplicaSamples())))
        .address();
  }

  private Credentials required(CertificateRole role) throws IOException {
    return authority.holder(role, TlsMode.REQUIRED).alone();
  }

  /** With time limits that no slow machine reaches. */
  private DataClient client(Identity identity) {
    return plane.client(
        identity,
        new DataClientConfig(1, 1024, TIME, Duration.ofMillis(20), Duration.ofMillis(200), TIME));
  }

  private DataClient client(Credentials credentials) {
    return client(Identity.of(DataPlane.CLUSTER, credentials, Role.CLIENT));
  }

  private DataClient chunkserver(Credentials credentials) {
    return client(
        Identity.ofStore(
                DataPlane.CLUSTER, credentials, new StoreId(new UUID(1, 2)), new StoreGeneration(9))
            .registeredAs(new ChunkserverId(5)));
  }

  private static DataReply read(DataClient client, HostAndPort server) throws Exception {
    return DataPlane.call(client, server, DataPlane.request(new DataRequest.Read(0, 4096)));
  }

  private static boolean works(DataClient client, HostAndPort server) throws Exception {
    return read(client, server) instanceof DataReply.Data;
  }

  private static void assertFails(
      DataClient client, HostAndPort server, ErrorCode code, String reason) throws Exception {
    assertThat(read(client, server))
        .isInstanceOfSatisfying(
            DataReply.Failed.class,
            failed -> {
              assertThat(failed.toString()).contains(reason);
              assertThat(failed.code()).isEqualTo(code);
            });
  }

  @ParameterizedTest
  @CsvSource({"false,false", "true,true", "false,true", "true,false"})
  void longAndShortPayloadsPassWithEitherProvider(boolean jdkServer, boolean jdkClient)
      throws Exception {
    HostAndPort server = server(authority.provided(CertificateRole.CHUNKSERVER, jdkServer));
    DataClient client = client(authority.provided(CertificateRole.NODE, jdkClient));

    for (int blocks : List.of(1, 256, 17, 256, 4)) {
      int bytes = DataPlane.blocks(blocks);
      assertThat(DataPlane.call(client, server, DataPlane.request(DataPlane.write(0, bytes))))
          .isEqualTo(new DataReply.Done());
      DataReply reply =
          DataPlane.call(client, server, DataPlane.request(new DataRequest.Read(0, bytes)));
      assertThat(((DataReply.Data) reply).data()).isEqualTo(DataPlane.bytes(bytes, 0));
    }
  }

  @Test
  void ruleS1AServerRefusesForeignExpiredAndMisusedCertificates() throws Exception {
    HostAndPort server = server(required(CertificateRole.CHUNKSERVER));
    TestAuthority foreign = new TestAuthority(DataPlane.CLUSTER, folder);
    TlsMaterial untrusted =
        TestAuthority.trusting(
            foreign.issue(CertificateRole.NODE, TlsMode.REQUIRED), foreign, authority);

    assertFails(
        client(foreign.holder(untrusted).alone()),
        server,
        ErrorCode.UNAVAILABLE,
        "does not accept this process's certificate");
    assertFails(
        client(authority.holder(authority.expired(CertificateRole.NODE)).alone()),
        server,
        ErrorCode.UNAVAILABLE,
        "this process's certificate expired at");
    assertFails(
        chunkserver(required(CertificateRole.NODE)),
        server,
        ErrorCode.REFUSED,
        "has a certificate with the role node");
    assertThat(served).hasValue(0);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void ruleS1AServerAnswersNoCallerWithoutACertificate(boolean jdk) throws Exception {
    HostAndPort server = server(authority.provided(CertificateRole.CHUNKSERVER, jdk));
    SSLContext anonymous = authority.withoutCertificate();

    try (Socket socket = anonymous.getSocketFactory().createSocket(server.host(), server.port())) {
      socket.setSoTimeout((int) TIME.toMillis());
      // A server that had accepted the caller would end the idle connection without an alert.
      assertThatThrownBy(() -> socket.getInputStream().read())
          .isInstanceOfAny(SSLException.class, SocketException.class);
    }
  }

  @Test
  void ruleS1ADiallerRefusesForeignExpiredAndWrongRoleServers() throws Exception {
    Credentials node = required(CertificateRole.NODE);
    TestAuthority foreign = new TestAuthority(DataPlane.CLUSTER, folder);
    Map<String, Credentials> servers =
        Map.of(
            "is not signed by a CA",
            foreign.holder(CertificateRole.CHUNKSERVER, TlsMode.REQUIRED).alone(),
            "belongs to cluster",
            authority.ofAnotherCluster(CertificateRole.CHUNKSERVER),
            "expired at",
            authority.holder(authority.expired(CertificateRole.CHUNKSERVER)).alone(),
            "has the role node, not chunkserver",
            node);

    for (Map.Entry<String, Credentials> server : servers.entrySet()) {
      assertFails(
          client(node),
          server(server.getValue()),
          ErrorCode.UNAVAILABLE,
          "the server's certificate " + server.getKey());
    }
    assertThat(served).hasValue(0);
  }

  @Test
  void ruleS1ADiallerWithTheKeyNeverFallsBack() throws Exception {
    HostAndPort plain = server(Credentials.of(plane.key));
    DataClient client =
        client(authority.holder(CertificateRole.NODE, TlsMode.DIAL).with(plane.key));

    assertFails(client, plain, ErrorCode.UNAVAILABLE, "does not speak TLS");
    double attempts = refusedDials();
    await("two more attempts", () -> works(client, plain) || refusedDials() >= attempts + 2);

    assertThat(served).hasValue(0);
  }

  private double refusedDials() {
    return metric("kurve_wire_refused_connections_total", "client");
  }

  private double metric(String name, String side) {
    return Objects.requireNonNull(
        plane.registry.getSampleValue(name, new String[] {"side"}, new String[] {side}));
  }

  @Test
  void ruleS1CallsReachOnlyAMetaserver() throws Exception {
    for (CertificateRole role : List.of(CertificateRole.METASERVER, CertificateRole.NODE)) {
      try (DataServer server =
          DataServer.forCalls(
              DataServerConfig.on(DataPlane.ANY_PORT),
              Identity.of(DataPlane.CLUSTER, required(role), Role.CLIENT),
              (_, request) -> CompletableFuture.completedFuture(List.of(request)),
              plane.metrics)) {
        CompletableFuture<ByteBuffer> reply =
            client(required(CertificateRole.NODE))
                .call(server.address(), DataPlane.bytes(100_000, 1), TIME)
                .toCompletableFuture();
        if (role == CertificateRole.METASERVER) {
          assertThat(reply.get()).isEqualTo(DataPlane.bytes(100_000, 1));
        } else {
          assertThatThrownBy(reply::get).hasMessageContaining("has the role node, not metaserver");
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"ACCEPT,true,true", "DIAL,true,true", "OPTIONAL,true,false", "REQUIRED,false,false"})
  void ruleS3PlainCallersWorkUntilTheModeRefusesThem(TlsMode mode, boolean clients, boolean servers)
      throws Exception {
    HostAndPort server =
        server(authority.holder(CertificateRole.CHUNKSERVER, mode).with(plane.key));
    Credentials key = Credentials.of(plane.key);

    assertThat(works(client(key), server)).isEqualTo(clients);
    assertThat(works(client(required(CertificateRole.NODE)), server)).isTrue();
    if (servers) {
      assertThat(send(chunkserver(key).peers(_ -> Optional.of(server)), 1).get()).isTrue();
    } else {
      assertFails(chunkserver(key), server, ErrorCode.REFUSED, "does not use TLS");
    }
  }

  @Test
  void ruleS3AStricterModeClosesThePlainConnectionsThatItRefuses() throws Exception {
    TestAuthority.Holder files = authority.holder(CertificateRole.CHUNKSERVER, TlsMode.DIAL);
    HostAndPort server = server(files.with(plane.key));
    DataClient client = client(Credentials.of(plane.key));
    PeerChannel peers = chunkserver(Credentials.of(plane.key)).peers(_ -> Optional.of(server));
    assertThat(works(client, server)).isTrue();
    assertThat(send(peers, 1).get()).isTrue();

    files.change(TlsMode.OPTIONAL);
    await(
        "the plain chunkserver's end",
        () -> {
          assertThat(works(client, server)).isTrue();
          return !send(peers, 1).get();
        });

    files.change(TlsMode.REQUIRED);
    await("the refusal", () -> read(client, server).toString().contains("does not use TLS"));
  }

  /** Completes with whether the message was answered. */
  private static CompletableFuture<Boolean> send(PeerChannel peers, int kind) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    peers.send(
        DataPlane.REPLICA,
        DataPlane.COPYSET,
        kind,
        List.of(DataPlane.bytes(20_000, kind)),
        TIME,
        new PeerChannel.PeerAnswer() {
          @Override
          public void reply(ByteBuffer reply) {
            answered.complete(true);
          }

          @Override
          public void failed(String why) {
            answered.complete(false);
          }
        });
    return answered;
  }

  @ParameterizedTest
  @CsvSource({
    "NODE, 1000000001, false",
    "NODE, 1000000002, true",
    "NODE, 999999999, true",
    "CLIENT, 1000000001, true",
    "METASERVER, 1000000001, true"
  })
  void ruleS8ANodeReachesNoBlockThroughARestrictedAttachment(
      CertificateRole role, long attachment, boolean allowed) throws Exception {
    HostAndPort server = server(required(CertificateRole.CHUNKSERVER));
    DataClient client = client(required(role));
    List<DataRequest.Operation> operations =
        List.of(
            new DataRequest.Read(0, 4096),
            DataPlane.write(0, 4096),
            new DataRequest.WriteZeroes(0, 4096),
            new DataRequest.Discard(0, 4096));

    for (DataRequest.Operation operation : operations) {
      DataReply reply =
          DataPlane.call(
              client, server, DataPlane.request(new AttachmentId(attachment), operation));
      assertThat(reply instanceof DataReply.Failed failed && failed.code() == ErrorCode.REFUSED)
          .isEqualTo(!allowed);
    }
    assertThat(served).hasValue(allowed ? operations.size() : 0);
  }

  @Test
  void ruleS5AReplacedConnectionLosesAndReordersNoMessage() throws Exception {
    HostAndPort server =
        server(authority.holder(CertificateRole.CHUNKSERVER, TlsMode.ACCEPT).with(plane.key));
    TestAuthority.Holder files = authority.holder(CertificateRole.CHUNKSERVER, TlsMode.DIAL);
    PeerChannel peers = chunkserver(files.with(plane.key)).peers(_ -> Optional.of(server));
    CompletableFuture<Boolean> slow = send(peers, 0);
    PeerHandler.PeerResponder responder = held.take();

    files.change(authority.issue(CertificateRole.CHUNKSERVER, TlsMode.DIAL));
    AtomicInteger next = new AtomicInteger(1);
    ArrayDeque<CompletableFuture<Boolean>> window = new ArrayDeque<>();
    Runnable step =
        () -> {
          window.add(send(peers, next.getAndIncrement()));
          if (window.size() > 32) {
            assertThat(window.remove().join()).isTrue();
          }
        };
    while (connections() < 2) {
      assertThat(slow).isNotDone();
      step.run();
    }
    IntStream.range(0, 200).forEach(_ -> step.run());
    responder.reply(ByteBuffer.allocate(1));

    assertThat(slow.get()).isTrue();
    assertThat(window).allMatch(CompletableFuture::join);
    assertThat(logMessages).isEqualTo(IntStream.range(0, next.get()).boxed().toList());
    await("the old connection's end", () -> connections() == 1);
  }

  private double connections() {
    return metric("kurve_wire_connections", "client");
  }

  @Test
  void ruleS5ANewAuthorityTakesOverAndTheOldOneIsShutOut() throws Exception {
    TestAuthority next = new TestAuthority(DataPlane.CLUSTER, folder);
    TestAuthority.Holder serverFiles =
        authority.holder(CertificateRole.CHUNKSERVER, TlsMode.REQUIRED);
    TestAuthority.Holder clientFiles = authority.holder(CertificateRole.NODE, TlsMode.REQUIRED);
    HostAndPort server = server(serverFiles.alone());
    DataClient client = client(clientFiles.alone());
    DataClient leftBehind = client(required(CertificateRole.NODE));
    assertThat(works(client, server) && works(leftBehind, server)).isTrue();

    serverFiles.trust(authority, next);
    clientFiles.trust(authority, next);
    for (TestAuthority.Holder files : List.of(clientFiles, serverFiles)) {
      files.change(
          TestAuthority.trusting(
              next.issue(files.tls().role(), TlsMode.REQUIRED), authority, next));
      assertThat(works(client, server) && works(leftBehind, server)).isTrue();
    }
    serverFiles.trust(next);
    clientFiles.trust(next);

    await("the old authority's end", () -> !works(leftBehind, server));
    await("the new authority's connection", () -> works(client, server));
    assertThat(works(leftBehind, server)).isFalse();
  }

  @Test
  void ruleS5ExpiredProcessesRecoverOnceTheirFilesAreRenewed() throws Exception {
    TestAuthority.Holder serverFiles =
        authority.holder(authority.expired(CertificateRole.CHUNKSERVER));
    TestAuthority.Holder clientFiles = authority.holder(authority.expired(CertificateRole.NODE));
    HostAndPort server = server(serverFiles.alone());
    DataClient client = client(clientFiles.alone());
    assertFails(client, server, ErrorCode.UNAVAILABLE, "expired at");

    serverFiles.change(authority.issue(CertificateRole.CHUNKSERVER, TlsMode.REQUIRED));
    clientFiles.change(authority.issue(CertificateRole.NODE, TlsMode.REQUIRED));

    await("the recovery", () -> works(client, server));
  }
}
