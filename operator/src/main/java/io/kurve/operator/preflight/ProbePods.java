package io.kurve.operator.preflight;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.storage.CSIDriver;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.kubernetes.Templates;
import io.kurve.protocol.convert.NodeFactsMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one short-lived pod on each node, and reads the result from the pod's log. */
public final class ProbePods implements Surveyor {
  static final int MAX_TIMEOUT_SECONDS = 600;

  private static final Logger LOG = LoggerFactory.getLogger(ProbePods.class);
  private static final String RUN_LABEL = "kurve.io/preflight";
  private static final int MAX_PODS_AT_ONCE = 50;
  private static final int MAX_LOG_BYTES = 1 << 20;
  private static final long NODES_PER_PAGE = 50;
  private static final Duration POLL_PAUSE = Duration.ofSeconds(1);
  private static final Duration MAX_POD_AGE =
      Duration.ofSeconds(MAX_TIMEOUT_SECONDS).plusMinutes(5);
  private static final Set<String> IMAGE_FAILURES =
      Set.of("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName");

  /**
   * Pod Security and quotas answer with 403, webhooks with 400, and admission policies with 422.
   */
  private static final Set<Integer> REFUSALS = Set.of(400, 403, 422);

  private final KubernetesClient client;
  private final String namespace;
  private final String image;
  private final Templates templates;

  private record Started(NodeSummary node, long atNanos) {}

  public ProbePods(
      KubernetesClient client, String namespace, String image, List<String> pullSecrets) {
    this.client = client;
    this.namespace = namespace;
    this.image = image;
    this.templates = new Templates(client.getKubernetesSerialization(), pullSecrets);
  }

  /** Removes the pods of an operator that died during a check. */
  public void removeAbandoned(Instant now) {
    Instant limit = now.minus(MAX_POD_AGE);
    Pages.stream(client.pods().inNamespace(namespace).withLabel(RUN_LABEL))
        .filter(pod -> Instant.parse(pod.getMetadata().getCreationTimestamp()).isBefore(limit))
        .forEach(pod -> remove(Owned.name(pod)));
  }

  @Override
  public Survey survey(Duration timeout) throws InterruptedException {
    try {
      DaemonSet plugin = nodePlugin();
      List<StorageClass> classes = Pages.all(client.resources(StorageClass.class));
      Set<String> drivers =
          Pages.stream(client.resources(CSIDriver.class))
              .map(Owned::name)
              .collect(Collectors.toSet());
      return new Survey(
          plugin.getSpec().getTemplate().getSpec().getVolumes().stream()
              .filter(volume -> volume.getName().equals("kubelet"))
              .map(volume -> volume.getHostPath().getPath())
              .findFirst()
              .orElseThrow(),
          Pages.stream(client.resources(KurveCluster.class))
              .map(cluster -> Owned.name(cluster))
              .toList(),
          probe(
              Pages.stream(client.nodes(), NODES_PER_PAGE)
                  .map(node -> NodeSummary.of(node, classes, drivers))
                  .toList(),
              plugin,
              timeout));
    } catch (KubernetesClientException e) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "a request of the operator to Kubernetes failed: " + reason(e),
          "check the API server, and try again",
          e);
    }
  }

  private DaemonSet nodePlugin() {
    return Pages.stream(client.apps().daemonSets().inNamespace(namespace))
        .filter(set -> Owned.name(set).equals("kurve-csi-node"))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "namespace " + namespace + " has no DaemonSet kurve-csi-node",
                "restore it with `helm upgrade`"));
  }

  private List<NodeResult> probe(List<NodeSummary> nodes, DaemonSet owner, Duration timeout)
      throws InterruptedException {
    String run = UUID.randomUUID().toString();
    List<NodeResult> results = new ArrayList<>();
    Deque<NodeSummary> waiting = new ArrayDeque<>();
    for (NodeSummary node : nodes) {
      NodeChecks.reasonToSkip(node)
          .ifPresentOrElse(
              why -> results.add(new NodeResult.Unchecked(node, why)), () -> waiting.add(node));
    }
    Map<String, Started> running = new TreeMap<>();
    try {
      while (!waiting.isEmpty() || !running.isEmpty()) {
        while (!waiting.isEmpty() && running.size() < MAX_PODS_AT_ONCE) {
          NodeSummary node = waiting.remove();
          String name = "kurve-preflight-" + run + "-" + waiting.size();
          try {
            client
                .pods()
                .inNamespace(namespace)
                .resource(manifest(name, run, node, owner))
                .create();
            running.put(name, new Started(node, System.nanoTime()));
          } catch (KubernetesClientException e) {
            if (!REFUSALS.contains(e.getCode())) {
              // The pod may exist although the answer was lost.
              remove(name);
              throw e;
            }
            results.add(new NodeResult.Unchecked(node, refusal(name, e)));
          }
        }
        Thread.sleep(POLL_PAUSE);
        results.addAll(takeFinished(run, running, timeout));
      }
    } finally {
      running.keySet().forEach(this::remove);
    }
    results.sort(Comparator.comparing(result -> result.node().name()));
    return results;
  }

  private Pod manifest(String name, String run, NodeSummary node, DaemonSet owner) {
    Map<String, String> values =
        Map.of(
            "name",
            name,
            "run",
            run,
            "node",
            node.name(),
            "image",
            image,
            "owner",
            Owned.name(owner),
            "ownerUid",
            owner.getMetadata().getUid());
    Pod pod =
        client
            .getKubernetesSerialization()
            .convertValue(templates.fill("preflight", values), Pod.class);
    // A ResourceQuota may ask every container for limits.
    Optional.ofNullable(
            owner.getSpec().getTemplate().getSpec().getContainers().getFirst().getResources())
        .filter(resources -> !resources.getLimits().isEmpty())
        .ifPresent(pod.getSpec().getContainers().getFirst()::setResources);
    return pod;
  }

  /** Without the pod's own name, so that the report lists one refusal for all nodes. */
  private Problem refusal(String name, KubernetesClientException refused) {
    return Problem.Code.POD_REFUSED.problem(
        "Kubernetes refuses the privileged pod: "
            + reason(refused).replace(name, "kurve-preflight"),
        Pods.remedyForRefusal(namespace));
  }

  private List<NodeResult> takeFinished(
      String run, Map<String, Started> running, Duration timeout) {
    long now = System.nanoTime();
    Map<String, Pod> pods = new TreeMap<>();
    Pages.stream(client.pods().inNamespace(namespace).withLabel(RUN_LABEL, run))
        .forEach(pod -> pods.put(Owned.name(pod), pod));
    List<NodeResult> finished = new ArrayList<>();
    Map.copyOf(running)
        .forEach((name, started) -> {
          Pod pod = pods.get(name);
          Optional<NodeResult> result =
              pod == null
                  ? Optional.of(
                      failed(started.node(), "the pod was deleted", "run the check again"))
                  : outcome(started.node(), pod, now - started.atNanos() > timeout.toNanos());
          if (result.isPresent()) {
            finished.add(result.get());
            remove(name);
            running.remove(name);
          }
        });
    return finished;
  }

  private Optional<NodeResult> outcome(NodeSummary node, Pod pod, boolean late) {
    if (pod.getStatus().getContainerStatuses().stream()
        .map(status -> status.getState().getWaiting())
        .anyMatch(waiting ->
            waiting != null && IMAGE_FAILURES.contains(String.valueOf(waiting.getReason())))) {
      return Optional.of(
          new NodeResult.Unchecked(
              node,
              Problem.Code.IMAGE_UNAVAILABLE.problem(
                  "the node can't pull the image " + image,
                  "load the image on the node, or correct the chart values image and imagePullSecrets")));
    }
    String phase = pod.getStatus().getPhase();
    // A disk that hangs keeps the process from ending, even after it has printed its result.
    if ("Succeeded".equals(phase) || (late && Pods.isRunning(pod))) {
      return Optional.of(read(node, pod));
    }
    String events = "see `kubectl get events --namespace " + namespace + "`";
    if ("Failed".equals(phase)) {
      return Optional.of(
          failed(
              node,
              Objects.requireNonNullElse(pod.getStatus().getMessage(), Pods.trouble(pod)),
              events));
    }
    return late
        ? Optional.of(
            failed(node, "timed out: " + Pods.trouble(pod), "raise --timeout, or " + events))
        : Optional.empty();
  }

  private NodeResult read(NodeSummary node, Pod pod) {
    try {
      String log =
          client
              .pods()
              .inNamespace(namespace)
              .withName(Owned.name(pod))
              .inContainer("kurve")
              .limitBytes(MAX_LOG_BYTES)
              .withReadyWaitTimeout(0)
              .getLog();
      return new NodeResult.Checked(node, NodeFactsMessages.fromLog(log == null ? "" : log));
    } catch (KubernetesClientException e) {
      return failed(
          node,
          "the pod's log can't be read: " + reason(e),
          "check that `kubectl logs` works for pods on the node");
    } catch (IllegalArgumentException e) {
      return failed(
          node,
          "the pod gave no answer: " + e.getMessage(),
          "raise --timeout, and check that the node has the same image as the operator");
    }
  }

  private static NodeResult failed(NodeSummary node, String text, String remedy) {
    return new NodeResult.Unchecked(node, Problem.Code.PROBE_FAILED.problem(text, remedy));
  }

  /** Without a grace period, so that the pod also goes if its node has died. */
  private void remove(String name) {
    try {
      client.pods().inNamespace(namespace).withName(name).withGracePeriod(0).delete();
    } catch (KubernetesClientException e) {
      LOG.warn("preflight pod {} can't be removed now, and will be later: {}", name, reason(e));
    }
  }

  private static String reason(KubernetesClientException failure) {
    return String.valueOf(
        failure.getStatus() == null ? failure.getMessage() : failure.getStatus().getMessage());
  }
}
