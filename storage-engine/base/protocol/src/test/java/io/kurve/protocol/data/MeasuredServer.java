package io.kurve.protocol.data;

import io.kurve.core.id.StoreGeneration;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.FakeControl;
import io.kurve.protocol.handshake.Credentials;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TlsCredentials;
import io.kurve.testkit.ChildJvm;
import io.kurve.testkit.LiveHeap;
import io.prometheus.client.CollectorRegistry;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A server's listener in a process of its own, so that its memory and descriptors can be measured.
 * The process prints its port, then its usage for each line of input, and exits at the input's end.
 */
final class MeasuredServer implements AutoCloseable {
  private final Process process;
  private final HostAndPort address;

  /** The flags are the memory limits that the image gives each server. */
  enum Kind {
    CHUNKSERVER(CertificateRole.CHUNKSERVER, "-Xmx640m -XX:MaxDirectMemorySize=256m -XX:+UseG1GC"),
    METASERVER(CertificateRole.METASERVER, "-Xmx1g -XX:MaxDirectMemorySize=512m -XX:+UseSerialGC"),
    MDS(CertificateRole.MDS, "-Xmx1g -XX:+UseSerialGC");

    final CertificateRole role;
    private final String flags;

    Kind(CertificateRole role, String flags) {
      this.role = role;
      this.flags = flags;
    }
  }

  record Usage(long heapBytes, long residentBytes, long descriptors) {}

  MeasuredServer(Kind kind, Path tlsFolder) throws IOException {
    // Containers of containerd 2 start with this soft limit, which the JVM must raise.
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", "ulimit -Sn 1024 && exec \"$@\"", "sh"));
    command.addAll(
        ChildJvm.command(
            List.of((kind.flags + " -Xms64m").split(" ")),
            MeasuredServer.class,
            kind.name(),
            tlsFolder.toString()));
    process =
        new ProcessBuilder(command).redirectError(tlsFolder.resolveSibling("log").toFile()).start();
    address = new HostAndPort(DataPlane.ANY_PORT.host(), (int) readNumber());
  }

  HostAndPort address() {
    return address;
  }

  Usage usage() throws IOException {
    process.outputWriter().newLine();
    process.outputWriter().flush();
    return new Usage(readNumber(), readNumber(), readNumber());
  }

  private long readNumber() throws IOException {
    return Long.parseLong(
        Objects.requireNonNull(process.inputReader().readLine(), "the server has exited"));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  @SuppressWarnings("SystemOut") // the answers to the test
  public static void main(String[] arguments) throws IOException {
    Credentials credentials =
        Credentials.of(TlsCredentials.watch(DataPlane.CLUSTER, Path.of(arguments[1])));
    System.out.println(listen(Kind.valueOf(arguments[0]), credentials).port());
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    while (input.readLine() != null) {
      System.out.printf("%d%n%d%n%d%n", LiveHeap.bytes(), residentBytes(), descriptors());
    }
    System.exit(0);
  }

  private static HostAndPort listen(Kind kind, Credentials credentials) {
    DataServerConfig config = DataServerConfig.on(DataPlane.ANY_PORT);
    WireMetrics metrics = new WireMetrics(new CollectorRegistry());
    return switch (kind) {
      case CHUNKSERVER ->
          DataServer.start(
                  config,
                  Identity.ofStore(
                      DataPlane.CLUSTER, credentials, DataPlane.STORE, new StoreGeneration(1)),
                  (request, responder) -> responder.reply(DataPlane.echo(request)),
                  Optional.empty(),
                  metrics)
              .address();
      case METASERVER ->
          DataServer.forCalls(
                  config,
                  Identity.of(DataPlane.CLUSTER, credentials, Role.CLIENT),
                  (_, request) -> CompletableFuture.completedStage(List.of(request)),
                  metrics)
              .address();
      case MDS ->
          ControlServer.start(
                  DataPlane.ANY_PORT,
                  Identity.of(DataPlane.CLUSTER, credentials, Role.MDS),
                  new FakeControl().mds())
              .address();
    };
  }

  private static long residentBytes() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
        .sum();
  }

  private static long descriptors() throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.count();
    }
  }
}
