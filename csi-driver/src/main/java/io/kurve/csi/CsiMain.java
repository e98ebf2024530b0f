package io.kurve.csi;

import io.kurve.core.CommandLine;
import io.kurve.core.Release;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.csi.call.ClusterFolder;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.IdentityService;
import io.kurve.csi.call.SocketServer;
import io.kurve.csi.controller.ControllerService;
import io.kurve.csi.node.KubeletRegistration;
import io.kurve.csi.node.NodeService;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.hotspot.StandardExports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve csi}: the wiring of a controller, or of a node's plug-in. */
public final class CsiMain {

  private static final Logger LOG = LoggerFactory.getLogger(CsiMain.class);

  private static final String HELP =
      """
      Usage: kurve csi --socket FILE --clusters DIR --volumes-per-node N --metrics HOST:PORT
               [--node NAME --registration FILE --state-dir DIR]

      The CSI driver csi.kurve.io: its controller, or with --node a node's plug-in.

        --socket FILE          where it serves; of a plug-in the path that the kubelet sees
        --clusters DIR         a file for each cluster, as the operator keeps them in a Secret
        --volumes-per-node N   that may be published to one node
        --metrics HOST:PORT    /metrics, /healthz and /readyz
        --node NAME            the node's name
        --registration FILE    its socket in the kubelet's folder of plug-ins
        --state-dir DIR        of the node: its notes, and the volume hosts' sockets
      """;

  private static final Set<String> OPTIONS =
      Set.of(
          "--socket",
          "--clusters",
          "--volumes-per-node",
          "--metrics",
          "--node",
          "--registration",
          "--state-dir");

  private static final int REPAIR_TRIES = 120;
  private static final Duration REPAIR_PAUSE = Duration.ofSeconds(5);

  private static final Duration SWEEP_PAUSE = Duration.ofMinutes(1);

  private CsiMain() {}

  /** Serves until the process is ended. */
  public static void run(List<String> arguments) throws IOException, InterruptedException {
    if (arguments.contains("--help")) {
      System.out.print(HELP);
      return;
    }
    CommandLine line = new CommandLine("csi", OPTIONS, arguments);
    Path socket = line.required("--socket", Path::of);
    Path contacts = line.required("--clusters", Path::of);
    int volumesPerNode = line.required("--volumes-per-node", Integer::parseInt);
    HostAndPort metrics = line.required("--metrics", HostAndPort::parse);
    IdentityService identity = new IdentityService();
    Optional<String> node = line.optional("--node", name -> name);
    if (node.isEmpty()) {
      SocketServer.start(
          socket,
          identity,
          new ControllerService(new ClusterFolder(contacts, contacts), volumesPerNode));
      observe(metrics, List.of(socket), Optional::empty);
    } else {
      Path state = line.required("--state-dir", Path::of);
      Path introduction = line.required("--registration", Path::of);
      NodeService service =
          new NodeService(
              node.get(),
              volumesPerNode,
              new ClusterFolder(contacts, state),
              state.resolve("staged"));
      Runtime.getRuntime().addShutdownHook(new Thread(service::finish, "finish"));
      KubeletRegistration registration = new KubeletRegistration(socket);
      SocketServer.start(socket, identity, service);
      SocketServer.start(introduction, registration);
      observe(metrics, List.of(socket, introduction), registration::notRegistered);
      repair(service);
      while (true) {
        Thread.sleep(SWEEP_PAUSE);
        service.sweep();
      }
    }
    new CountDownLatch(1).await();
  }

  /** Nobody reaches a process whose socket was removed: it is to be started anew. */
  private static void observe(
      HostAndPort address, List<Path> sockets, Supplier<Optional<String>> notReady) {
    CollectorRegistry registry = new CollectorRegistry();
    new StandardExports().register(registry);
    var _ =
        ObservabilityServer.start(
            address,
            registry,
            new ObservabilityServer.Probes(
                () ->
                    sockets.stream()
                        .filter(Files::notExists)
                        .findFirst()
                        .map(gone -> gone + " is gone"),
                notReady));
    LOG.info("{} {} is listening on {}", Driver.NAME, Release.VERSION, sockets.getFirst());
  }

  private static void repair(NodeService service) throws IOException, InterruptedException {
    for (int i = 0; i < REPAIR_TRIES; i++) {
      if (service.repair()) {
        return;
      }
      Thread.sleep(REPAIR_PAUSE.plusMillis(ThreadLocalRandom.current().nextInt(1000)));
    }
    LOG.warn(
        "some volumes could not be checked at startup; their leftovers stay until they are staged or unstaged");
  }
}
