package io.kurve.dist.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.cli.KurveCli;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.stream.Stream;

/** {@code kurve dashboard} on a free port, in a thread of this process. */
final class RunningDashboard implements AutoCloseable {
  final URI url;

  private final Thread thread;

  RunningDashboard(Path clusterFile, String... options) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String[] words =
        Stream.concat(
                Stream.of(
                    "dashboard", "--cluster", clusterFile.toString(), "--port", "0", "-o", "json"),
                Stream.of(options))
            .toArray(String[]::new);
    thread =
        Thread.startVirtualThread(
            () -> KurveCli.run(new PrintStream(out, true, UTF_8), System.err, words));
    Deadline.await("the dashboard prints its address", () -> out.toString(UTF_8).endsWith("\n"));
    assertThat(out.toString(UTF_8)).startsWith("{\"url\"");
    url = URI.create(new ObjectMapper().readTree(out.toString(UTF_8)).get("url").asText());
  }

  /** Sends the request line and the headers as they are, and returns the whole response. */
  String exchange(String... lines) throws IOException {
    try (Socket socket = new Socket(url.getHost(), url.getPort())) {
      socket.setSoTimeout((int) Deadline.HANG.toMillis());
      String request = String.join("\r\n", lines) + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @Override
  public void close() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }
}
