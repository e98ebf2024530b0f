package io.kurve.csi;

import io.kurve.core.Release;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.telemetry.Tracer;
import io.kurve.csi.call.ClusterFolder;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.IdentityService;
import io.kurve.csi.call.SocketServer;
import io.kurve.csi.controller.ControllerDispatch;
import io.kurve.csi.controller.GroupController;
import io.kurve.csi.node.KubeletRegistration;
import io.kurve.csi.node.NodeDispatch;
import io.kurve.csi.node.NodeService;
import io.kurve.csi.node.SharedNode;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.hotspot.StandardExports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve csi}: the wiring of a controller, or of a node's plug-in. */
public final class CsiMain {

  private static final Logger LOG = LoggerFactory.getLogger(CsiMain.class);

  private static final Option<Path> SOCKET =
      Option.path(
              "--socket",
              "FILE",
              "the CSI socket; for a node plug-in, the path as the kubelet sees it")
          .required();
  private static final Option<Path> CLUSTERS =
      Option.path(
              "--clusters",
              "DIR",
              "has one file for each cluster, from the Secret that the operator maintains")
          .required();
  private static final Option<Integer> VOLUMES_PER_NODE =
      Option.number("--volumes-per-node", "how many volumes may be published to one node")
          .required();
  private static final Option<HostAndPort> METRICS = Option.metrics();
  private static final Option<String> NODE =
      Option.text("--node", "NAME", "run as the plug-in of this node");
  private static final Option<Path> REGISTRATION =
      Option.path(
              "--registration",
              "FILE",
              "the socket in the kubelet's plug-in registry, ROOT/plugins_registry; volumes are mounted only below ROOT")
          .required()
          .onlyWith(NODE);
  private static final Option<Path> STATE_DIR =
      Option.path(
              "--state-dir",
              "DIR",
              "holds the node's staging records and the volume hosts' sockets")
          .required()
          .onlyWith(NODE);

  private static final Syntax SYNTAX =
      new Syntax(
          "csi",
          "Runs the CSI driver csi.kurve.io: the controller, or with --node a node plug-in.\n",
          List.of(SOCKET, CLUSTERS, VOLUMES_PER_NODE, METRICS, NODE, REGISTRATION, STATE_DIR));

  private static final int REPAIR_TRIES = 120;
  private static final Duration REPAIR_PAUSE = Duration.ofSeconds(5);

  private static final Duration SWEEP_PAUSE = Duration.ofMinutes(1);

  private static final Duration REPORT_PAUSE = Duration.ofSeconds(5);
  private static final Duration CLUSTERS_PAUSE = Duration.ofSeconds(2);

  private CsiMain() {}

  /** Serves until the process is ended. */
  public static void run(List<String> arguments, Tracer tracer)
      throws IOException, InterruptedException {
    if (SYNTAX.printHelpIfRequested(arguments)) {
      return;
    }
    CommandLine line = SYNTAX.parse(arguments);
    Path socket = line.get(SOCKET);
    Path contacts = line.get(CLUSTERS);
    int volumesPerNode = line.get(VOLUMES_PER_NODE);
    HostAndPort metrics = line.get(METRICS);
    IdentityService identity = new IdentityService();
    Optional<String> node = line.find(NODE);
    if (node.isEmpty()) {
      ClusterFolder clusters = new ClusterFolder(contacts, contacts);
      SocketServer.start(
          socket,
          tracer,
          identity,
          new ControllerDispatch(clusters, volumesPerNode),
          new GroupController(clusters));
      observe(metrics, List.of(socket), Optional::empty);
    } else {
      Path state = line.get(STATE_DIR);
      Path introduction = line.get(REGISTRATION);
      Path kubelet = introduction.toAbsolutePath().resolve("../..").normalize();
      ClusterFolder clusters = new ClusterFolder(contacts, state);
      NodeService service =
          new NodeService(node.get(), volumesPerNode, clusters, state.resolve("staged"), kubelet);
      SharedNode shared = new SharedNode(node.get(), clusters, state, kubelet);
      Runtime.getRuntime().addShutdownHook(new Thread(service::finish, "finish"));
      KubeletRegistration registration = new KubeletRegistration(socket);
      SocketServer.start(socket, tracer, identity, new NodeDispatch(service, shared));
      SocketServer.start(introduction, tracer, registration);
      observe(metrics, List.of(socket, introduction), registration::notRegistered);
      // In a thread of its own: a repair may wait for minutes.
      Thread.ofPlatform().daemon().name("report").start(() -> report(service));
      Thread.ofPlatform()
          .daemon()
          .name("clusters")
          .start(() -> watchClusters(clusters, node.get()));
      repair(service);
      while (true) {
        Thread.sleep(SWEEP_PAUSE);
        service.sweep();
        shared.sweep();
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

  private static void watchClusters(ClusterFolder clusters, String node) {
    while (!Thread.currentThread().isInterrupted()) {
      try {
        Thread.sleep(CLUSTERS_PAUSE);
        clusters.startSyncWorkers(node);
      } catch (IOException | RuntimeException e) {
        LOG.warn("the list of clusters can't be read: {}", e.toString());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void report(NodeService service) {
    while (!Thread.currentThread().isInterrupted()) {
      try {
        Thread.sleep(REPORT_PAUSE);
        service.reportFailures();
      } catch (IOException e) {
        LOG.warn("the file systems can't be looked at: {}", e.toString());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void repair(NodeService service) throws IOException, InterruptedException {
    for (int i = 0; i < REPAIR_TRIES; i++) {
      if (service.repair()) {
        return;
      }
      Thread.sleep(REPAIR_PAUSE.plusMillis(ThreadLocalRandom.current().nextInt(1000)));
    }
    LOG.warn(
        "some volumes could not be checked at startup; their leftovers stay until they are staged"
            + " or unstaged");
  }
}
