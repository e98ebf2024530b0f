package io.kurve.protocol.control;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Servers and clients of one cluster on loopback, closed after each test. */
abstract class ControlFixture {
  static final HostAndPort ANY_PORT = new HostAndPort("127.0.0.1", 0);

  @TempDir Path folder = Path.of("/");
  private final List<AutoCloseable> open = new ArrayList<>();
  final FakeControl fake = new FakeControl();
  ClusterKey key;

  @BeforeEach
  void makeKey() {
    key = ClusterKey.create(folder.resolve("cluster.key"));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable closeable : open.reversed()) {
      closeable.close();
    }
  }

  <T extends AutoCloseable> T opened(T closeable) {
    open.add(closeable);
    return closeable;
  }

  Identity identity(Role role) {
    return Identity.of(Samples.CLUSTER, key, role);
  }

  HostAndPort mds() {
    return opened(ControlServer.start(ANY_PORT, identity(Role.MDS), fake.mds())).address();
  }

  MdsClient client(Identity self, HostAndPort... addresses) {
    MdsClientConfig config =
        new MdsClientConfig(
            Duration.ofSeconds(20),
            Duration.ofSeconds(20),
            Duration.ofSeconds(20),
            Duration.ofMillis(10),
            Duration.ofMillis(50),
            "start it");
    return opened(new MdsClient(List.of(addresses), self, config));
  }

  static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
  }

  static KurveException failure(CompletionStage<?> stage) throws Exception {
    try {
      Object value = get(stage);
      throw new AssertionError("ended well: " + value);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof KurveException known) {
        return known;
      }
      throw failed;
    }
  }

  /** The MDS's client of a chunkserver that records its calls. */
  ChunkserverCommands commandsTo(RecordedCalls server) {
    Identity store = Identity.ofStore(Samples.CLUSTER, key, Samples.STORE, new StoreGeneration(1));
    ControlServer chunkserver =
        opened(
            ControlServer.start(
                ANY_PORT,
                store,
                new ChunkserverServices(server.service(ChunkserverCommands.class))));
    return opened(
        new ChunkserverCommandsClient(
            _ -> Optional.of(chunkserver.address()), identity(Role.MDS), Duration.ofSeconds(20)));
  }
}
