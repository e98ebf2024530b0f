package io.kurve.operator.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.operator.cluster.TestApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks of a node that has no kubelet, so that no pod starts. */
class ProbePodsApiTest {
  private final String name = "p" + UUID.randomUUID().toString().substring(0, 8);
  private final KubernetesClient client = TestApiServer.client().build();
  private final ProbePods probes = new ProbePods(client, name, "kurve:1", List.of());

  @BeforeEach
  void install() {
    create("{apiVersion: v1, kind: Namespace, metadata: {name: NAME}}");
    create(
        "{apiVersion: v1, kind: ServiceAccount, metadata: {name: kurve-devices, namespace: NAME}}");
    create(
        "{apiVersion: v1, kind: Node, metadata: {name: NAME}, status: {conditions: [{type: Ready, status: 'True'}]}}");
    create(
        """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: kurve-csi-node, namespace: NAME}
        spec:
          selector: {matchLabels: {app: plugin}}
          template:
            metadata: {labels: {app: plugin}}
            spec:
              containers: [{name: kurve, image: kurve}]
              volumes: [{name: kubelet, hostPath: {path: /var/lib/kubelet}}]
        """);
  }

  @AfterEach
  void close() {
    client.nodes().withName(name).delete();
    client.close();
  }

  @Test
  void aPodThatNeverStartsTimesOutAndIsRemoved() throws InterruptedException {
    Problem problem = problem(probes.survey(Duration.ofMillis(1)));

    assertThat(problem.code()).isEqualTo(Problem.Code.PROBE_FAILED);
    assertThat(problem.text()).startsWith("timed out");
    assertThat(podNames()).isEmpty();
  }

  @Test
  void aMissingImageIsReportedBeforeTheTimeout() throws Exception {
    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<Survey> survey = executor.submit(() -> probes.survey(Duration.ofMinutes(1)));
      Pod pod =
          client
              .pods()
              .inNamespace(name)
              .informOnCondition(pods -> !pods.isEmpty())
              .get(30, TimeUnit.SECONDS)
              .getFirst();
      pod.setStatus(
          client
              .getKubernetesSerialization()
              .unmarshal(
                  "---\n{phase: Pending, containerStatuses: [{name: kurve, state: {waiting: {reason: ErrImagePull}}}]}",
                  PodStatus.class));
      client.resource(pod).updateStatus();

      Problem problem = problem(survey.get(30, TimeUnit.SECONDS));
      assertThat(problem.code()).isEqualTo(Problem.Code.IMAGE_UNAVAILABLE);
      assertThat(problem.text()).contains("kurve:1");
    }
    assertThat(podNames()).isEmpty();
  }

  @Test
  void theSweepRemovesOnlyProbesThatOutliveTheLongestCheck() {
    createPod("probe", "kurve.io/preflight");
    createPod("other", "app");

    probes.removeAbandoned(Instant.now().plusSeconds(ProbePods.MAX_TIMEOUT_SECONDS));
    assertThat(podNames()).containsExactly("other", "probe");

    probes.removeAbandoned(Instant.now().plus(Duration.ofMinutes(16)));
    assertThat(podNames()).containsExactly("other");
  }

  private void create(String yaml) {
    client.resource("---\n" + yaml.replace("NAME", name)).create();
  }

  private void createPod(String pod, String label) {
    create(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: %s, namespace: NAME, labels: {%s: one}}
        spec: {nodeName: NAME, serviceAccountName: kurve-devices, containers: [{name: kurve, image: kurve}]}
        """
            .formatted(pod, label));
  }

  private List<String> podNames() {
    return client.pods().inNamespace(name).list().getItems().stream()
        .map(pod -> pod.getMetadata().getName())
        .toList();
  }

  private static Problem problem(Survey survey) {
    assertThat(survey.nodes()).hasSize(1);
    return ((NodeResult.Unchecked) survey.nodes().getFirst()).why();
  }
}
