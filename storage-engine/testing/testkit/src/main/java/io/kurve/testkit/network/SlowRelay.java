package io.kurve.testkit.network;

import io.kurve.core.metadata.HostAndPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Relays to a port on loopback, and delays the start of each connection, as a TLS handshake does on
 * a busy machine. A failure closes the connection, and so reaches the client under test.
 */
public final class SlowRelay implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ServerSocket listener = new ServerSocket(0, 50, LOOPBACK);

  public SlowRelay(int serverPort, Duration delay) throws IOException {
    var _ =
        threads.submit(() -> {
          while (true) {
            Socket client = listener.accept();
            var _ = threads.submit(() -> relay(client, serverPort, delay));
          }
        });
  }

  public HostAndPort address() {
    return new HostAndPort(LOOPBACK.getHostAddress(), listener.getLocalPort());
  }

  private long relay(Socket client, int serverPort, Duration delay)
      throws IOException, InterruptedException {
    try (client) {
      Thread.sleep(delay);
      try (Socket server = new Socket(LOOPBACK, serverPort)) {
        var _ = threads.submit(() -> copy(server, client));
        return copy(client, server);
      }
    }
  }

  private static long copy(Socket from, Socket to) throws IOException {
    try (to) {
      return from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    // Interrupting a virtual thread closes the socket on which it waits.
    threads.shutdownNow();
    threads.close();
  }
}
