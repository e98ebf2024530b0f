package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.BatchTask;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.JobManifests.Task;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Job of a {@link Batch}. A pass makes each request once, however many claims ask. */
final class BatchJob implements Batch {
  private static final String TASKS = "kurve.io/batch-tasks";

  /** A busy kubelet misses single requests, and giving up on the log costs a Job for each claim. */
  private static final Duration MAX_WAIT_FOR_LOG = Duration.ofSeconds(30);

  /** Twice a pod's grace period. A Job whose pod is on a dead node never ends by itself. */
  private static final Duration MAX_WAIT_FOR_POD = Duration.ofMinutes(1);

  private final Job job;
  private final Jobs jobs;
  private final Instant now;
  private final Consumer<Job> deletion;
  private @Nullable List<BatchTask.Result> results;
  private @Nullable Boolean isOver;
  private @Nullable Boolean hasStopped;
  private @Nullable String delay;

  private BatchJob(Job job, Jobs jobs, Instant now, Consumer<Job> deletion) {
    this.job = job;
    this.jobs = jobs;
    this.now = now;
    this.deletion = deletion;
  }

  static List<BatchJob> among(Stream<Job> all, Jobs jobs, Instant now, Consumer<Job> deletion) {
    return all.filter(BatchJob::isBatch)
        .map(job -> new BatchJob(job, jobs, now, deletion))
        .toList();
  }

  static boolean isBatch(Job job) {
    return job.getMetadata().getAnnotations().containsKey(TASKS);
  }

  static ObjectNode manifest(ClusterAccess cluster, String namePrefix, List<Task> tasks) {
    String ids = tasks.stream().map(Task::id).collect(Collectors.joining(","));
    ObjectNode job = cluster.jobs().smallTasks(tasks);
    job.withObject("/metadata").put("name", namePrefix + Owned.digest(ids));
    job.withObject("/metadata/annotations").put(TASKS, ids);
    return job;
  }

  @Override
  public List<String> tasks() {
    return List.of(job.getMetadata().getAnnotations().getOrDefault(TASKS, "").split(",", -1));
  }

  /** The arguments of the task's commands. */
  List<List<String>> commandsOf(String task) {
    return JobManifests.commandsOf(job, task);
  }

  @Override
  public boolean isOver() {
    if (isOver == null) {
      isOver =
          Jobs.hasEnded(job) ? !awaitsLog() : hasLostPod() || (Jobs.isSuspended(job) && stop());
    }
    return isOver;
  }

  private boolean hasLostPod() {
    return Jobs.stoppingSince(job)
        .filter(since -> now.isAfter(since.plus(MAX_WAIT_FOR_POD)))
        .isPresent();
  }

  private boolean awaitsLog() {
    return Jobs.hasSucceeded(job)
        && now.isBefore(Instant.parse(job.getStatus().getCompletionTime()).plus(MAX_WAIT_FOR_LOG))
        && results().isEmpty();
  }

  @Override
  public Optional<BatchTask.Result> result(String task) {
    return results().stream().filter(line -> line.task().equals(task)).findFirst();
  }

  private List<BatchTask.Result> results() {
    if (results == null) {
      results = jobs.loggedResults(job);
    }
    return results;
  }

  @Override
  public Optional<String> delay() {
    if (delay == null) {
      delay = jobs.delay(job).orElse("");
    }
    return Optional.of(delay).filter(cause -> !cause.isEmpty());
  }

  @Override
  public boolean stop() {
    if (hasStopped == null) {
      hasStopped = jobs.stop(job);
    }
    return hasStopped;
  }

  @Override
  public void delete() {
    deletion.accept(job);
  }
}
