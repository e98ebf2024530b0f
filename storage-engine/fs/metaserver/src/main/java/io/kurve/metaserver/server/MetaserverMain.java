package io.kurve.metaserver.server;

import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.EventLoop;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.fsprotocol.net.MetaserverEndpoint;
import io.kurve.metaserver.lease.LeaseTerms;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.recovery.ClusterPointMaker;
import io.kurve.metaserver.tree.StoreMemory;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.data.DataServer;
import io.kurve.protocol.data.DataServerConfig;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.CredentialFiles;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.observability.ObservabilityServer;
import io.kurve.protocol.observability.TlsMetrics;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve metaserver}. */
public final class MetaserverMain {
  private static final Logger LOG = LoggerFactory.getLogger(MetaserverMain.class);
  private static final int EXIT_FAULT = 70;

  private static final Option<List<HostAndPort>> MDS = Option.mds();
  private static final Option<ClusterId> CLUSTER_ID = Option.clusterId();
  private static final Option<String> BIND =
      Option.text("--bind", "HOST", "the address that it listens on; volume hosts connect to it")
          .notBlank()
          .required();
  private static final Option<Integer> PORT =
      Option.port("--port", "the port for volume hosts").required();
  private static final Option<Integer> METRICS_PORT =
      Option.port("--metrics-port", "the port of /metrics, /healthz and /readyz").required();
  private static final Option<String> HOST =
      Option.text(
              "--host",
              "NAME",
              "the --host of this machine's chunkservers, whose disks it then reads from")
          .notBlank();
  private static final Option<String> PUBLISHED_ONLY =
      Option.flag(
          "--published-only",
          "let node certificates use only the file systems that Kubernetes has published");
  private static final Option<Path> READY_FILE =
      Option.path("--ready-file", "FILE", "receives the address once the metaserver listens");

  private static final Option<Integer> RECOVERY_POINTS =
      Option.number(
              "--recovery-points",
              0,
              1000,
              "how many hourly recovery points each file system in S3 keeps; with 0, points are made and deleted only on request")
          .withDefault("24");
  private static final Option<Path> RECOVERY_POINT_KEY_FILE =
      Option.path(
          "--recovery-point-key-file",
          "FILE",
          "the key that encrypts recovery points: a file with at least 16 random bytes");

  private static final Syntax SYNTAX =
      new Syntax(
          "metaserver",
          """
          Serves the shared file systems that the MDS assigns to it. Needs no disk.
          Takes the keys for S3 from the AWS_* variables.
          """,
          List.of(
              MDS,
              CLUSTER_ID,
              CredentialFiles.KEY_FILE,
              CredentialFiles.TLS_DIR,
              BIND,
              PORT,
              METRICS_PORT,
              HOST,
              PUBLISHED_ONLY,
              READY_FILE,
              RECOVERY_POINTS,
              RECOVERY_POINT_KEY_FILE));

  private MetaserverMain() {}

  /** Serves until the process is ended. SIGTERM hands the file systems over. */
  public static void run(List<String> arguments, Tracer tracer)
      throws IOException, InterruptedException {
    if (SYNTAX.printHelpIfRequested(arguments)) {
      return;
    }
    CommandLine line = SYNTAX.parse(arguments);
    ClusterId cluster = line.get(CLUSTER_ID);
    Identity identity =
        Identity.of(
            cluster,
            CredentialFiles.of(line).loadForServer(cluster, CertificateRole.METASERVER),
            Role.CLIENT);
    FaultHandler faults = MetaserverMain::halt;
    CollectorRegistry registry = new CollectorRegistry();
    registry.register(new TlsMetrics(identity::tlsState));
    String name = "metaserver-" + UUID.randomUUID();
    MdsClient mds = new MdsClient(line.get(MDS), identity, MdsClientConfig.defaults());
    Loops loops =
        Loops.start(
            Runtime.getRuntime().availableProcessors(),
            thread -> new ThreadEventLoop(thread, faults).start());
    EventLoop loop = loops.all().getFirst();
    KurveClient volumes =
        new KurveClient(identity, name, mds.metadata(), registry, faults, 1, tracer);
    Resources resources =
        new Resources(
            cluster,
            mds.metaservers(),
            volume -> volumes.open(volume, AccessMode.EXCLUSIVE),
            loop,
            StoreMemory.forHeap(loop, Runtime.getRuntime().maxMemory()),
            LeaseTerms.budgetForHeap(Runtime.getRuntime().maxMemory()),
            TreeStore.Tuning.DEFAULT,
            new TaskLimit(loop),
            new TaskLimit(loop),
            new ClusterPointMaker(
                new ClientAccess(cluster, mds, volumes),
                mds.fileSystems(),
                mds.provisioning(),
                line.get(RECOVERY_POINTS),
                line.find(RECOVERY_POINT_KEY_FILE)),
            new SystemPorts(faults));
    Assignments assignments = new Assignments(resources, loops, registry);
    DataServer server =
        DataServer.forCalls(
            DataServerConfig.on(new HostAndPort(line.get(BIND), line.get(PORT))),
            identity,
            line.has(PUBLISHED_ONLY)
                ? MetaserverEndpoint.publishedOnly(assignments, System::nanoTime)
                : new MetaserverEndpoint(assignments),
            // The client of the volumes has registered the same names.
            new WireMetrics(new CollectorRegistry()));
    Heartbeats heartbeats =
        new Heartbeats(
            new SharedFileSystem.Metaserver(name, server.address()),
            line.find(HOST),
            mds.metaservers(),
            assignments,
            resources.ports());
    var _ =
        ObservabilityServer.start(
            new HostAndPort(line.get(BIND), line.get(METRICS_PORT)),
            registry,
            new ObservabilityServer.Probes(
                Optional::empty, Optional::empty, heartbeats::unregistered));
    Runtime.getRuntime().addShutdownHook(new Thread(heartbeats::stop, "shut-down"));
    Optional<Path> ready = line.find(READY_FILE);
    if (ready.isPresent()) {
      Files.writeString(ready.get(), server.address() + "\n");
    }
    LOG.info("{} listens on {}", name, server.address());
    try {
      heartbeats.run();
    } catch (RuntimeException e) {
      throw faults.halt("the heartbeat has failed", e);
    }
  }

  private static Error halt(String what, Throwable cause) {
    LOG.error("halting, because continuing could lose data: {}", what, cause);
    Runtime.getRuntime().halt(EXIT_FAULT);
    throw new AssertionError("halted", cause);
  }
}
