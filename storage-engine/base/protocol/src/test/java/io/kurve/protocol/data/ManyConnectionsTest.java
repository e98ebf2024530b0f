package io.kurve.protocol.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.frame.EventLoops;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TestAuthority;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The listeners that every node connects to, with the TLS connections of a large cluster. */
@Tag("long")
final class ManyConnectionsTest {
  private static final long MIB = 1 << 20;
  private static final Duration TIME = Duration.ofMinutes(2);

  /** Below the number of unfinished handshakes that a data server keeps. */
  private static final int CONNECTING_AT_ONCE = 64;

  /** No slow machine reaches these time limits, and the pings keep idle connections open. */
  private static final DataClientConfig PATIENT =
      new DataClientConfig(1, 16, TIME, TIME, TIME, Duration.ofSeconds(20));

  @TempDir Path folder = Path.of("/");
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final EventLoops loops = EventLoops.start("nodes", 1);
  private final WireMetrics metrics = new WireMetrics(new CollectorRegistry());
  private TestAuthority authority;
  private Identity node;

  /** A client with one connection. The call fails unless the server gives the right answer. */
  private interface Client {
    CompletionStage<?> call();
  }

  @BeforeEach
  void issueCertificate() throws IOException {
    authority = new TestAuthority(DataPlane.CLUSTER, folder);
    node =
        Identity.of(
            DataPlane.CLUSTER,
            authority.holder(CertificateRole.NODE, TlsMode.REQUIRED).alone(),
            Role.CLIENT);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable closeable : open) {
      closeable.close();
    }
    loops.close();
  }

  /** Each of 200 nodes opens up to eight connections, and each Raft peer two. */
  @Test
  void aChunkserverServes4000Connections() throws IOException {
    serve(MeasuredServer.Kind.CHUNKSERVER, 4_000, this::reader);
  }

  /** Each node opens two connections. */
  @Test
  void aMetaserverServes2000Connections() throws IOException {
    serve(MeasuredServer.Kind.METASERVER, 2_000, this::mount);
  }

  /** Each of 1,000 chunkservers opens one connection, and each node a few. */
  @Test
  void anMdsServes2000Connections() throws IOException {
    serve(MeasuredServer.Kind.MDS, 2_000, this::volumeHost);
  }

  @SuppressWarnings("SystemOut") // figures for the manual
  private void serve(MeasuredServer.Kind kind, int count, Function<HostAndPort, Client> connect)
      throws IOException {
    MeasuredServer server =
        opened(new MeasuredServer(kind, authority.holder(kind.role, TlsMode.REQUIRED).folder()));
    List<Client> clients =
        Stream.generate(() -> connect.apply(server.address())).limit(count).toList();
    MeasuredServer.Usage before = server.usage();

    clients.stream()
        .gather(Gatherers.windowFixed(CONNECTING_AT_ONCE))
        .forEach(ManyConnectionsTest::callAtOnce);
    callAtOnce(clients);

    MeasuredServer.Usage after = server.usage();
    long heap = after.heapBytes() - before.heapBytes();
    System.out.printf(
        "%s: %d connections take %d MiB of heap; the resident size rose from %d to %d MiB%n",
        kind, count, heap / MIB, before.residentBytes() / MIB, after.residentBytes() / MIB);
    assertThat(after.descriptors()).isGreaterThan(count);
    assertThat(heap).isLessThanOrEqualTo(64 * MIB);
  }

  private static void callAtOnce(List<Client> clients) {
    List<CompletableFuture<?>> calls =
        clients.stream()
            .<CompletableFuture<?>>map(client -> client.call().toCompletableFuture())
            .toList();
    calls.forEach(CompletableFuture::join);
  }

  private Client reader(HostAndPort server) {
    DataClient client = dataClient();
    DataRequest read = DataPlane.request(DataPlane.STORE, 1, new DataRequest.Read(0, 4096), TIME);
    return () -> {
      CompletableFuture<DataReply> answer = new CompletableFuture<>();
      client.send(server, read, reply -> answer.complete(reply.kept()));
      return answer.thenAccept(reply -> assertThat(reply).isInstanceOf(DataReply.Data.class));
    };
  }

  private Client mount(HostAndPort server) {
    DataClient client = dataClient();
    return () ->
        client
            .call(server, DataPlane.bytes(100, 1), TIME)
            .thenAccept(reply -> assertThat(reply).isEqualTo(DataPlane.bytes(100, 1)));
  }

  private Client volumeHost(HostAndPort server) {
    MdsClientConfig patient = new MdsClientConfig(TIME, TIME, TIME, TIME, TIME, "start the MDS");
    MdsClient client = opened(new MdsClient(List.of(server), node, patient));
    List<AttachmentId> attachments = List.of(new AttachmentId(1));
    return () ->
        client
            .metadata()
            .renew("host", attachments)
            .thenAccept(reply -> assertThat(reply).isEqualTo(attachments));
  }

  private DataClient dataClient() {
    return opened(new DataClient(PATIENT, node, metrics, new StoreGenerations(), loops));
  }

  private <T extends AutoCloseable> T opened(T closeable) {
    open.push(closeable);
    return closeable;
  }
}
