package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;

/**
 * The deadline of a Job that searches a bucket (ADR 226). A search that hangs, as on a dead share,
 * must end so that the next one can start. A slow one must finish, so its progress moves the
 * deadline.
 */
final class SearchDeadline {
  private static final Duration MAX_STALL = Duration.ofMinutes(15);

  /** The annotation with the report that has last moved the deadline. */
  private static final String PROGRESS = "kurve.io/search-progress";

  private SearchDeadline() {}

  static void set(ObjectNode job) {
    set(job, MAX_STALL);
  }

  private static void set(ObjectNode job, Duration afterStart) {
    job.withObject("/spec").put("activeDeadlineSeconds", afterStart.toSeconds());
  }

  /**
   * @param progress what the running Job has last reported
   */
  static void extend(OperatorContext context, Job job, String progress) {
    if (progress.equals(job.getMetadata().getAnnotations().get(PROGRESS))) {
      return;
    }
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch.withObject("/metadata/annotations").put(PROGRESS, progress);
    Duration age = Duration.between(Jobs.created(job), context.clock().instant());
    // This clock may be behind the API server's.
    set(patch, age.isNegative() ? MAX_STALL : MAX_STALL.plus(age));
    context.client().resource(job).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }
}
