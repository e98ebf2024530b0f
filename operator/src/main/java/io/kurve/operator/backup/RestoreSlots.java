package io.kurve.operator.backup;

import io.kurve.operator.reconcile.OperatorContext;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Limits the Jobs of restores, so that no namespace can occupy them all (rule S10).
 *
 * @param running the target namespace of each Job that has not ended
 */
record RestoreSlots(List<String> running) {
  private static final int MAX_JOBS = 4;
  private static final int MAX_JOBS_PER_NAMESPACE = MAX_JOBS - 1;

  static RestoreSlots read(OperatorContext context) {
    return new RestoreSlots(
        RestoreTarget.jobs(context).stream()
            .filter(job -> !Jobs.hasEnded(job))
            .map(job -> RestoreTarget.of(job).namespace())
            .toList());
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
