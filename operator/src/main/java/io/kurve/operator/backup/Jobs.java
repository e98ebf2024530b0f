package io.kurve.operator.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobCondition;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.metadata.BatchTask;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.kubernetes.PodLogs;
import io.kurve.operator.kubernetes.Pods;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads how far Jobs are, and how they have ended. */
final class Jobs {
  private static final Logger LOG = LoggerFactory.getLogger(Jobs.class);
  private static final int EXIT_BY_SIGNAL = 129;
  private static final int PROGRESS_LINES = 5;
  private static final int MAX_OUTPUT_LINES = 1000;
  private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(30);

  /** As every release prints it. Tenants see the figures, and nothing else of the log. */
  private static final Pattern PROGRESS =
      Pattern.compile(
          "(?m)^(verifying )?.*: ([\\d.]+ \\w+ of [\\d.]+ \\w+ \\(\\d+ %\\)|\\d+ backups read)$");

  /** A later image may add keys to a task's line. */
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  private final KubernetesClient client;
  private final PodLogs logs;

  Jobs(KubernetesClient client, PodLogs logs) {
    this.client = client;
    this.logs = logs;
  }

  static boolean hasSucceeded(Job job) {
    return condition(job, "Complete").isPresent();
  }

  static boolean hasEnded(Job job) {
    return hasSucceeded(job) || condition(job, "Failed").isPresent();
  }

  /** When Kubernetes began to end the pods of a Job that has failed or is suspended. */
  static Optional<Instant> stoppingSince(Job job) {
    return condition(job, "FailureTarget")
        .or(() -> condition(job, "Suspended"))
        .map(JobCondition::getLastTransitionTime)
        .map(Instant::parse);
  }

  static boolean isSuspended(Job job) {
    return Boolean.TRUE.equals(job.getSpec().getSuspend());
  }

  private static Optional<JobCondition> condition(Job job, String type) {
    return job.getStatus().getConditions().stream()
        .filter(one -> one.getType().equals(type) && one.getStatus().equals("True"))
        .findFirst();
  }

  /** The last line of the newest command that failed, or else what Kubernetes says. */
  String failure(Job job) {
    return ends(job)
        .filter(end -> end.getExitCode() != 0)
        .findFirst()
        .map(this::finalLine)
        .or(() -> condition(job, "Failed").map(JobCondition::getMessage))
        .orElse("Job " + Owned.name(job) + " has failed");
  }

  /** No status shows a failure that a retry has overcome, and the pod's log goes with the Job. */
  void logRetry(Job job) {
    if (hasSucceeded(job) && Objects.requireNonNullElse(job.getStatus().getFailed(), 0) > 0) {
      LOG.info("Job {} has succeeded after a failed attempt: {}", Owned.name(job), failure(job));
    }
  }

  private String finalLine(ContainerStateTerminated end) {
    String line =
        Objects.requireNonNullElse(end.getMessage(), "")
            .strip()
            .lines()
            .reduce("", (_, last) -> last);
    Optional<String> ofTask = results(line).findFirst().map(BatchTask.Result::error);
    if (ofTask.isPresent()) {
      return ofTask.get();
    }
    if (line.startsWith("{\"error\"") && line.endsWith("}")) {
      JsonNode error =
          client.getKubernetesSerialization().unmarshal(line, JsonNode.class).path("error");
      return error.path("text").asText() + " — " + error.path("cure").asText();
    }
    return line.startsWith("kurve: ")
        ? line.substring("kurve: ".length())
        : "the command ended with status %d (%s) %s"
            .formatted(end.getExitCode(), end.getReason(), line)
            .strip();
  }

  /** How often a command has failed for another reason than a signal or an outage. */
  long refusals(Job job) {
    return ends(job)
        .mapToInt(ContainerStateTerminated::getExitCode)
        .filter(code -> code != 0 && code != ExitCode.UNAVAILABLE.number() && code < EXIT_BY_SIGNAL)
        .count();
  }

  /**
   * What a Job of queries has printed.
   *
   * @param first empty if the Job has only one query
   */
  record Result(Optional<String> first, String last) {}

  /** Empty if the pod that has succeeded is gone. */
  Optional<Result> result(Job job) {
    return pods(job).stream()
        .flatMap(pod ->
            printed(pod.getStatus().getContainerStatuses())
                .map(last ->
                    new Result(
                        printed(
                            pod.getStatus().getInitContainerStatuses().stream()
                                .filter(container -> container.getName().equals(JobManifests.FIRST))
                                .toList()),
                        last))
                .stream())
        .findFirst();
  }

  /** The log of the pod that has succeeded, for output beyond 4 KiB. It may be cut off or empty. */
  String output(Job job) {
    return pods(job).stream()
        .filter(pod -> "Succeeded".equals(pod.getStatus().getPhase()))
        .findFirst()
        .map(pod -> logs.tail(pod, "kurve", MAX_OUTPUT_LINES))
        .orElse("");
  }

  /** The lines that a batch's pod has printed so far. Empty also if the log cannot be read. */
  List<BatchTask.Result> loggedResults(Job job) {
    return pods(job).stream()
        .filter(pod -> !"Pending".equals(pod.getStatus().getPhase()))
        .flatMap(pod -> results(logs.tail(pod, "kurve", MAX_OUTPUT_LINES)))
        .toList();
  }

  /** The line of a Job's only task, from each pod that has printed it. */
  private Stream<BatchTask.Result> results(Job job) {
    return ends(job).flatMap(end -> Stream.ofNullable(end.getMessage())).flatMap(Jobs::results);
  }

  private static Stream<BatchTask.Result> results(String output) {
    return output
        .lines()
        .filter(line -> line.startsWith(BatchTask.RESULT_PREFIX))
        .flatMap(line -> {
          try {
            return Stream.of(JSON.readValue(line, BatchTask.Result.class));
          } catch (JsonProcessingException cutOff) {
            LOG.debug("a task's line is incomplete, and does not count", cutOff);
            return Stream.empty();
          }
        });
  }

  /** Whether a repeated Job has ended, and its next run is due. */
  static boolean isSpent(Job job, Instant now) {
    return hasEnded(job) && !created(job).plus(REPEAT_INTERVAL).isAfter(now);
  }

  /** Whether a Job failed so long ago that a user has had time to read its error. */
  static boolean hasShownFailure(Job job, Instant now) {
    Instant failed =
        condition(job, "Failed")
            .map(JobCondition::getLastTransitionTime)
            .map(Instant::parse)
            .orElse(created(job));
    return !failed.plus(REPEAT_INTERVAL).isAfter(now);
  }

  private static Optional<String> printed(List<ContainerStatus> containers) {
    return containers.stream()
        .flatMap(Jobs::ends)
        .filter(end -> end.getExitCode() == 0)
        .findFirst()
        .map(ContainerStateTerminated::getMessage);
  }

  static boolean hasCheck(Job job) {
    return job.getMetadata().getAnnotations().containsKey(JobManifests.HAS_CHECK)
        || job.getSpec().getTemplate().getSpec().getInitContainers().stream()
            .anyMatch(container -> container.getName().equals(JobManifests.CHECK));
  }

  /** Whether any pod of a sequence or a task has completed the first command. */
  boolean hasReachedCheck(Job job) {
    return successes(job, JobManifests.FIRST).findAny().isPresent()
        || results(job).anyMatch(line -> line.succeeded() >= 1);
  }

  /**
   * The warnings of the Job's first command, from all pods, because a retry may not repeat them.
   */
  List<String> warnings(Job job) {
    return Stream.concat(
            successes(job, JobManifests.FIRST)
                .flatMap(end -> Stream.ofNullable(end.getMessage()))
                .flatMap(String::lines),
            results(job).flatMap(line -> line.warnings().stream()))
        .distinct()
        .toList();
  }

  private Stream<ContainerStateTerminated> successes(Job job, String initContainer) {
    return pods(job).stream()
        .flatMap(pod -> pod.getStatus().getInitContainerStatuses().stream())
        .filter(container -> container.getName().equals(initContainer))
        .flatMap(Jobs::ends)
        .filter(end -> end.getExitCode() == 0);
  }

  /** Whether any pod of a sequence or a task has completed all other commands. */
  boolean hasReachedLastCommand(Job job) {
    return successes(job, hasCheck(job) ? JobManifests.CHECK : JobManifests.FIRST)
            .findAny()
            .isPresent()
        || results(job).anyMatch(line -> line.succeeded() >= (hasCheck(job) ? 2 : 1));
  }

  /** What the running command has last reported, such as "1 GiB of 4 GiB (25 %)". */
  Optional<String> progress(Job job) {
    return pods(job).stream()
        .limit(1)
        .flatMap(pod ->
            containers(pod)
                .filter(container -> container.getState().getRunning() != null)
                .flatMap(container -> progress(pod, container.getName()).stream()))
        .findFirst();
  }

  private Optional<String> progress(Pod pod, String container) {
    return PROGRESS
        .matcher(logs.tail(pod, container, PROGRESS_LINES))
        .results()
        .map(found -> found.group(2) + (found.group(1) == null ? "" : " verified"))
        .reduce((_, last) -> last);
  }

  /** Why the Job's pod has not started, if that is so. */
  Optional<String> delay(Job job) {
    return pods(job).stream()
        .filter(pod -> "Pending".equals(pod.getStatus().getPhase()))
        .findFirst()
        .map(Pods::trouble);
  }

  /** Returns whether none of the Job's commands runs any more. */
  boolean stop(Job job) {
    if (!hasEnded(job) && !isSuspended(job)) {
      client
          .resource(job)
          .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"suspend\":true}}");
    }
    return pods(job).stream()
        .allMatch(pod -> List.of("Succeeded", "Failed").contains(pod.getStatus().getPhase()));
  }

  private Stream<ContainerStateTerminated> ends(Job job) {
    return pods(job).stream().flatMap(Jobs::containers).flatMap(Jobs::ends);
  }

  /** Without sidecars, whose logs and exit codes say nothing about a command. */
  private static Stream<ContainerStatus> containers(Pod pod) {
    List<String> sidecars = Pods.sidecars(pod);
    return Stream.concat(
            pod.getStatus().getInitContainerStatuses().stream(),
            pod.getStatus().getContainerStatuses().stream())
        .filter(container -> !sidecars.contains(container.getName()));
  }

  private static Stream<ContainerStateTerminated> ends(ContainerStatus container) {
    return Stream.ofNullable(container.getState().getTerminated());
  }

  /** Newest first. */
  private List<Pod> pods(Job job) {
    return Pages.stream(
            client
                .pods()
                .inNamespace(job.getMetadata().getNamespace())
                .withLabels(job.getSpec().getSelector().getMatchLabels()))
        .sorted(Comparator.comparing(Jobs::created).reversed())
        .toList();
  }

  /** When a Job has succeeded. */
  static Instant completed(Job job) {
    return Instant.parse(job.getStatus().getCompletionTime());
  }

  static Instant created(HasMetadata object) {
    return Instant.parse(object.getMetadata().getCreationTimestamp());
  }
}
