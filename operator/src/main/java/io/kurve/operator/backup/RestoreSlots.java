package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Limits the Jobs of restores, so that no namespace can occupy them all (rule S10). The Jobs that
 * update a standby have slots of their own, or copies that take hours would hold them up.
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

  /** Empty if another Job may start for the namespace. */
  static Optional<String> obstacle(
      OperatorContext context, ClusterAccess cluster, String namespace) {
    return check(context, cluster, jobs -> of(jobs).obstacle(namespace));
  }

  /** Empty if another update of a standby may start. */
  static Optional<String> updateObstacle(OperatorContext context, ClusterAccess cluster) {
    return check(context, cluster, RestoreSlots::updateObstacle);
  }

  /** The Jobs that the pass has listed are enough to wait. Only a start needs a new list. */
  private static Optional<String> check(
      OperatorContext context, ClusterAccess cluster, Function<List<Job>, Optional<String>> test) {
    return test.apply(RestoreTarget.listedJobs(cluster))
        .or(() -> test.apply(RestoreTarget.jobs(context)));
  }

  private static Optional<String> updateObstacle(List<Job> jobs) {
    return unfinished(jobs).filter(RestoreSlots::isUpdate).count() >= MAX_UPDATES
        ? Optional.of("waiting for one of " + MAX_UPDATES + " other updates of a standby to end")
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
