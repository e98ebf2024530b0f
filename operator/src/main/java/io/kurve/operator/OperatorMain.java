package io.kurve.operator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.operator.api.Mesh;
import io.kurve.operator.backup.Restores;
import io.kurve.operator.backup.Schedules;
import io.kurve.operator.backup.SyncWarnings;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.engine.RemoteEngines;
import io.kurve.operator.failover.Failover;
import io.kurve.operator.failover.KubeletLeases;
import io.kurve.operator.failover.Repeater;
import io.kurve.operator.kubernetes.KubeletLogs;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.operator.kubernetes.StorageProfiles;
import io.kurve.operator.kubernetes.VolumeSnapshots;
import io.kurve.operator.metrics.ClaimAnnouncements;
import io.kurve.operator.metrics.OperatorMetrics;
import io.kurve.operator.preflight.PreflightEndpoint;
import io.kurve.operator.preflight.ProbePods;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.SurveyTimer;
import io.kurve.operator.volume.Mirrors;
import io.kurve.operator.volume.UserVolumes;
import io.kurve.operator.volume.VolumeCache;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.hotspot.StandardExports;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve operator}: the wiring. */
public final class OperatorMain {

  private static final Option<String> NAMESPACE =
      Option.text("--namespace", "NAME", "the namespace of the operator and of all clusters' pods")
          .required();
  private static final Option<String> IMAGE =
      Option.text("--image", "IMAGE", "the container image for clusters that do not name one")
          .required();
  private static final Option<String> PULL_SECRETS =
      Option.text(
              "--image-pull-secrets", "NAME,...", "the image pull Secrets of all clusters' pods")
          .notBlank();
  private static final Option<Mesh> MESH =
      Option.of(
          "--mesh",
          "MODE",
          "the operator's service mesh, which clusters must match: Sidecar or Ambient",
          OperatorMain::parseMesh);

  /** A kubelet refreshes a mounted Secret within 90 s by default. */
  private static final Option<Integer> KUBELET_DELAY =
      Option.number(
              "--kubelet-delay",
              10,
              3600,
              "the seconds that each step of a TLS change leaves the kubelets to refresh Secrets")
          .withDefault("120");

  private static final Option<HostAndPort> METRICS = Option.metrics();

  private static final Syntax SYNTAX =
      new Syntax(
          "operator",
          """
          Reconciles Kurve's resources in the Kubernetes cluster that it runs in.
          If several operators run, they elect a leader.
          """,
          List.of(NAMESPACE, IMAGE, PULL_SECRETS, MESH, KUBELET_DELAY, METRICS));

  private static final Logger LOG = LoggerFactory.getLogger(OperatorMain.class);

  private static final String LEASE = "kurve-operator";
  private static final int PASSES_AT_ONCE = 4;
  private static final Duration FAILOVER_PAUSE = Duration.ofSeconds(2);
  private static final Duration BACKUP_PAUSE = Duration.ofSeconds(5);
  private static final Duration MIRRORS_PAUSE = Duration.ofSeconds(10);

  private static final Duration INVENTORY_PAUSE = Duration.ofSeconds(30);
  private static final Duration SNAPSHOT_SIZES_PAUSE = Duration.ofMinutes(5);
  private static final Duration PROBES_PAUSE = Duration.ofMinutes(5);

  private OperatorMain() {}

  private static Mesh parseMesh(String text) {
    return Stream.of(Mesh.values())
        .filter(mesh -> mesh.name().equals(text))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("neither Sidecar nor Ambient"));
  }

  /** The SDK lets a former leader run on, and two leaders must not act at once (ADR 204). */
  private static void exitAsFormerLeader() {
    LOG.error("the operator has lost the Lease {}, and exits to restart as a standby", LEASE);
    System.exit(1);
  }

  /** Serves until the process is ended, which it does itself when it loses the lead. */
  public static void run(List<String> arguments) throws IOException, InterruptedException {
    if (SYNTAX.printHelpIfRequested(arguments)) {
      return;
    }
    CommandLine line = SYNTAX.parse(arguments);
    String namespace = line.get(NAMESPACE);
    String image = line.get(IMAGE);
    HostAndPort metrics = line.get(METRICS);
    KubernetesClient client = new KubernetesClientBuilder().build();
    List<String> pullSecrets =
        line.find(PULL_SECRETS).map(names -> List.of(names.split(","))).orElse(List.of());
    ProbePods probes = new ProbePods(client, namespace, image, pullSecrets);
    PreflightEndpoint.start(probes);
    OperatorContext context =
        new OperatorContext(
            client,
            namespace,
            image,
            pullSecrets,
            line.find(MESH),
            Duration.ofSeconds(line.get(KUBELET_DELAY)),
            new RemoteEngines(),
            InstantSource.system(),
            new Statuses(client, InstantSource.system()));
    Clusters clusters = new Clusters(context);
    Mirrors mirrors = new Mirrors(context, clusters::open);
    // A standby observes too, so that it can act as soon as it leads.
    KubeletLeases leases = new KubeletLeases(client, () -> Duration.ofNanos(System.nanoTime()));
    Repeater.start("observing kubelet leases", FAILOVER_PAUSE, leases::observe);
    Failover failover = new Failover(client, InstantSource.system(), leases, clusters::connect);
    OperatorMetrics figures = new OperatorMetrics(InstantSource.system());
    SurveyTimer inventories = new SurveyTimer(Duration.ZERO);
    LeaderCallbacks leadership =
        new LeaderCallbacks(
            () -> {
              Repeater.start("failover", FAILOVER_PAUSE, failover::reconcile);
              VolumeCache volumes = new VolumeCache(client);
              Repeater.start(
                  "mirrors", MIRRORS_PAUSE, () -> volumes.objects().ifPresent(mirrors::reconcile));
              Repeater.start(
                  "removing preflight pods",
                  PROBES_PAUSE,
                  () -> probes.removeAbandoned(Instant.now()));
              // Not informers, which would keep the operator from starting without the definitions.
              Repeater.start(
                  "schedules",
                  BACKUP_PAUSE,
                  new Schedules(context, clusters, new KubeletLogs(client))::reconcile);
              Repeater.start(
                  "restores",
                  BACKUP_PAUSE,
                  new Restores(context, clusters, new KubeletLogs(client))::reconcile);
              Repeater.start(
                  "correcting snapshot sizes",
                  SNAPSHOT_SIZES_PAUSE,
                  new VolumeSnapshots(client)::correctRestoreSizes);
              Repeater.start(
                  "storage profiles", INVENTORY_PAUSE, new StorageProfiles(client)::reconcile);
              Repeater.start(
                  "sync warnings", INVENTORY_PAUSE, new SyncWarnings(context, clusters)::reconcile);
              Repeater.start(
                  "inventory",
                  INVENTORY_PAUSE,
                  () ->
                      ClaimAnnouncements.send(
                          figures.update(last -> last.refreshed(context, clusters, inventories)),
                          clusters));
            },
            OperatorMain::exitAsFormerLeader,
            _ -> {});
    Operator operator =
        new Operator(settings ->
            settings
                .withKubernetesClient(client)
                .withConcurrentReconciliationThreads(PASSES_AT_ONCE)
                .withLeaderElectionConfiguration(
                    LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration(LEASE)
                        .withLeaseNamespace(namespace)
                        // A standby leads by the time that a dead node reaches its timeout.
                        .withLeaseDuration(Duration.ofSeconds(20))
                        .withRenewDeadline(Duration.ofSeconds(15))
                        .withLeaderCallbacks(leadership)
                        .build()));
    operator.register(new ClusterReconciler(clusters, namespace));
    operator.register(new VolumeReconciler(new UserVolumes(context, clusters::open, mirrors)));
    operator.start();
    CollectorRegistry registry = new CollectorRegistry();
    new StandardExports().register(registry);
    registry.register(figures);
    var _ =
        ObservabilityServer.start(
            metrics,
            registry,
            new ObservabilityServer.Probes(
                Optional::empty,
                () ->
                    operator.getRuntimeInfo().allEventSourcesAreHealthy()
                        ? Optional.empty()
                        : Optional.of(
                            "the operator can't watch "
                                + operator.getRuntimeInfo().unhealthyEventSources().keySet())));
    new CountDownLatch(1).await();
  }
}
