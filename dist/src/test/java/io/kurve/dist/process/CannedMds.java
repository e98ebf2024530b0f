package io.kurve.dist.process;

import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.MdsMethods;
import io.kurve.protocol.control.MdsServices;
import io.kurve.protocol.control.Precondition;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** The MDS's endpoint on loopback, with prepared answers. Other calls are UNSUPPORTED. */
final class CannedMds implements MdsMethods.Guard, AutoCloseable {
  static final ClusterId CLUSTER = ClusterId.parse("8d5b0c1e-52a7-4c36-9b0e-6f1d2a7c4e90");

  /** By the name of the method. */
  final Map<String, Supplier<Object>> answers = new ConcurrentHashMap<>();

  final Set<String> called = ConcurrentHashMap.newKeySet();
  final Path clusterFile;

  /** Takes calls and answers none, like a paused process. */
  volatile boolean hung;

  private final ControlServer server;

  CannedMds(Path folder) throws IOException {
    Path key = folder.resolve("cluster.key");
    server =
        ControlServer.start(
            new HostAndPort("127.0.0.1", 0),
            Identity.of(CLUSTER, ClusterKey.create(key), Role.MDS),
            MdsMethods.guard(this));
    clusterFile = folder.resolve(ClusterFile.NAME);
    new ClusterFile(List.of(server.address()), CLUSTER, key).write(clusterFile);
  }

  void answer(String method, Object value) {
    answers.put(method, () -> value);
  }

  @Override
  @SuppressWarnings("unchecked") // An answer of the wrong type fails when it is encoded.
  public <T> CompletionStage<T> serve(
      String method, Precondition precondition, Function<MdsServices, CompletionStage<T>> call) {
    called.add(method);
    Supplier<Object> answer = answers.get(method);
    if (answer == null) {
      return CompletableFuture.failedStage(
          new KurveException(ErrorCode.UNSUPPORTED, "this MDS has no " + method, "upgrade it"));
    }
    return hung ? new CompletableFuture<>() : CompletableFuture.completedStage((T) answer.get());
  }

  @Override
  public void close() {
    server.close();
  }
}
