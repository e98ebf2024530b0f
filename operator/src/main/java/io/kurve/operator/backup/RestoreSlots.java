package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Limits the Jobs of restores, so that no namespace can occupy them all (rule S10). The Jobs that
 * update a standby have slots of their own, or copies that take hours would hold them up. A batch
 * takes one of those slots.
 *
 * @param running the target namespace of each Job that has not ended
 */
record RestoreSlots(List<String> running) {
  private static final int MAX_JOBS = 4;
  private static final int MAX_JOBS_PER_NAMESPACE = MAX_JOBS - 1;
  private static final int MAX_UPDATES = 6;
  private static final String UPDATE = "kurve.io/standby-update";

  static RestoreSlots read(OperatorContext context) {
    return of(RestoreTarget.jobs(context));
  }

  private static RestoreSlots of(List<Job> jobs) {
    return new RestoreSlots(
        unfinished(jobs)
            .filter(job -> !isUpdate(job))
            .map(job -> RestoreTarget.of(job).namespace())
            .toList());
  }

  static ObjectNode markUpdate(ObjectNode job) {
    job.withObject("/metadata/labels").put(UPDATE, "true");
    return job;
  }

  /** The Jobs in the slots of the updates, also those that have ended. */
  static List<Job> updates(OperatorContext context) {
    return Pages.all(
        context.client().resources(Job.class).inNamespace(context.namespace()).withLabel(UPDATE));
  }

  /**
   * Empty if another Job may start for the namespace. The Jobs that the pass has listed are enough
   * to wait, and only a start needs a new list.
   */
  static Optional<String> obstacle(
      OperatorContext context, ClusterAccess cluster, String namespace) {
    return of(RestoreTarget.listedJobs(cluster))
        .obstacle(namespace)
        .or(() -> read(context).obstacle(namespace));
  }

  /** Empty if another update of a single claim may start. */
  static Optional<String> updateObstacle(OperatorContext context, ClusterAccess cluster) {
    List<Job> listed =
        cluster.owned().all(Job.class).stream().filter(RestoreSlots::isUpdate).toList();
    return updateObstacle(listed, false).or(() -> updateObstacle(updates(context), false));
  }

  /** Empty if another batch may start. */
  static Optional<String> batchObstacle(OperatorContext context) {
    return updateObstacle(updates(context), true);
  }

  /** Single claims leave one slot, or a few large updates would hold up all small ones. */
  static Optional<String> updateObstacle(List<Job> updates, boolean forBatch) {
    // A Job whose pod is on a dead node never ends, and its claims need the slot.
    List<Job> running =
        unfinished(updates)
            .filter(job -> !Jobs.isSuspended(job) && Jobs.stoppingSince(job).isEmpty())
            .toList();
    long single = running.stream().filter(job -> !BatchJob.isBatch(job)).count();
    return running.size() >= MAX_UPDATES || (!forBatch && single >= MAX_UPDATES - 1)
        ? Optional.of("waiting for another update of a standby to end")
        : Optional.empty();
  }

  private static Stream<Job> unfinished(List<Job> jobs) {
    return jobs.stream().filter(job -> !Jobs.hasEnded(job));
  }

  private static boolean isUpdate(Job job) {
    return !Owned.label(job, UPDATE).isEmpty();
  }

  int usedBy(String namespace) {
    return Collections.frequency(running, namespace);
  }

  /** Empty if another Job may start for the namespace. */
  Optional<String> obstacle(String namespace) {
    if (usedBy(namespace) >= MAX_JOBS_PER_NAMESPACE) {
      return Optional.of(
          "waiting for one of %d other restores into namespace %s to end"
              .formatted(MAX_JOBS_PER_NAMESPACE, namespace));
    }
    return running.size() >= MAX_JOBS
        ? Optional.of("waiting for one of " + MAX_JOBS + " other restores to end")
        : Optional.empty();
  }
}
