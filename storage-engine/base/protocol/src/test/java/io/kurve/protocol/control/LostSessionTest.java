package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A server may send its connections away at any time (HTTP/2's GOAWAY); gRPC then makes the calls
 * that it did not take on another one, and says nothing of it.
 */
class LostSessionTest {
  private static final int PREFACE_BYTES = 24;
  private static final int HEAD_BYTES = 9;
  private static final int HEADERS = 1;
  private static final int GO_AWAY = 7;

  @TempDir Path folder = Path.of("/");

  @Test
  void aHandshakeWhoseConnectionGoesAwayBetweenItsCallsBeginsAnew() throws Exception {
    ClusterKey key = ClusterKey.create(folder.resolve("cluster.key"));
    try (ControlServer server =
            ControlServer.start(
                new HostAndPort("127.0.0.1", 0),
                Identity.of(Samples.CLUSTER, key, Role.MDS),
                new FakeControl().mds());
        Relay relay = new Relay(server.address());
        MdsClient client =
            new MdsClient(
                List.of(relay.address()),
                Identity.of(Samples.CLUSTER, key, Role.CLI),
                MdsClientConfig.defaults())) {
      assertThat(client.inspection().status().toCompletableFuture().get(10, TimeUnit.SECONDS))
          .isEqualTo(Samples.STATUS);
      assertThat(relay.connections).hasValue(2);
    }
  }

  /** Sends its first connection away when the second call comes on it. */
  private static final class Relay implements AutoCloseable {
    final AtomicInteger connections = new AtomicInteger();
    private final ServerSocket endpoint = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    private final HostAndPort server;

    Relay(HostAndPort server) throws IOException {
      this.server = server;
      var _ = Thread.ofVirtual().start(this::serve);
    }

    HostAndPort address() {
      return new HostAndPort("127.0.0.1", endpoint.getLocalPort());
    }

    private void serve() {
      try {
        while (true) {
          Socket client = endpoint.accept();
          Socket there = new Socket(server.host(), server.port());
          boolean first = connections.incrementAndGet() == 1;
          var _ = Thread.ofVirtual().start(() -> relay(there, client, false));
          var _ = Thread.ofVirtual().start(() -> relay(client, there, first));
        }
      } catch (IOException closed) {
        // the test is over
      }
    }

    private static void relay(Socket from, Socket to, boolean goesAway) {
      try (from;
          to) {
        DataInputStream in = new DataInputStream(from.getInputStream());
        if (!goesAway) {
          in.transferTo(to.getOutputStream());
          return;
        }
        to.getOutputStream().write(in.readNBytes(PREFACE_BYTES));
        int hello = 0;
        while (true) {
          ByteBuffer head = ByteBuffer.wrap(in.readNBytes(HEAD_BYTES));
          byte[] body = in.readNBytes(head.getInt(0) >>> 8);
          int stream = head.getInt(5);
          if (head.get(3) == HEADERS && hello != 0) {
            sendAway(from.getOutputStream(), hello);
            in.transferTo(OutputStream.nullOutputStream());
            return;
          }
          hello = Math.max(hello, head.get(3) == HEADERS ? stream : 0);
          to.getOutputStream().write(head.array());
          to.getOutputStream().write(body);
        }
      } catch (IOException closed) {
        // one of them has hung up
      }
    }

    private static void sendAway(OutputStream client, int lastTaken) throws IOException {
      client.write(
          ByteBuffer.allocate(HEAD_BYTES + 8)
              .putInt(8 << 8 | GO_AWAY)
              .put((byte) 0)
              .putInt(0)
              .putInt(lastTaken)
              .putInt(0)
              .array());
    }

    @Override
    public void close() throws IOException {
      endpoint.close();
    }
  }
}
