package io.kurve.operator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.kurve.core.CommandLine;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.cluster.EtcdCertificate;
import io.kurve.operator.cluster.OperatorContext;
import io.kurve.operator.cluster.RemoteEngine;
import io.kurve.operator.cluster.UserVolumes;
import io.kurve.operator.kubernetes.Statuses;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.hotspot.StandardExports;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/** {@code kurve operator}: the wiring. */
public final class OperatorMain {

  private static final String HELP =
      """
      Usage: kurve operator --namespace NAME --image IMAGE --metrics HOST:PORT

      Keeps the KurveClusters of the Kubernetes cluster that it runs in. Of several one leads.

        --namespace NAME      where it runs, and the pods of all clusters
        --image IMAGE         for clusters that name none
        --metrics HOST:PORT   /metrics, /healthz and /readyz
      """;

  private static final int PASSES_AT_ONCE = 4;

  private OperatorMain() {}

  /** Serves until the process is ended, which it does itself when it loses the lead. */
  public static void run(List<String> arguments) throws InterruptedException {
    if (arguments.contains("--help")) {
      System.out.print(HELP);
      return;
    }
    CommandLine line =
        new CommandLine("operator", Set.of("--namespace", "--image", "--metrics"), arguments);
    String namespace = line.required("--namespace", text -> text);
    String image = line.required("--image", text -> text);
    HostAndPort metrics = line.required("--metrics", HostAndPort::parse);
    KubernetesClient client = new KubernetesClientBuilder().build();
    OperatorContext context =
        new OperatorContext(
            client,
            namespace,
            image,
            RemoteEngine::new,
            EtcdCertificate::make,
            new Statuses(client, InstantSource.system()));
    Operator operator =
        new Operator(settings ->
            settings
                .withKubernetesClient(client)
                .withConcurrentReconciliationThreads(PASSES_AT_ONCE)
                .withLeaderElectionConfiguration(
                    LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration(
                            "kurve-operator")
                        .withLeaseNamespace(namespace)
                        .withLeaseDuration(Duration.ofSeconds(30))
                        .withRenewDeadline(Duration.ofSeconds(20))
                        .build()));
    Clusters clusters = new Clusters(context);
    operator.register(new ClusterReconciler(clusters, namespace));
    operator.register(new VolumeReconciler(new UserVolumes(context, clusters)));
    operator.start();
    CollectorRegistry registry = new CollectorRegistry();
    new StandardExports().register(registry);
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
