package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.backup.RestoreStep.Outcome;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.JobManifests.Task;
import io.kurve.operator.reconcile.OperatorContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;

/** Collects the updates of standbys that one pass finds due, and starts them in batches. */
final class SmallUpdates {
  /**
   * @param started the child's status once the batch exists
   */
  record Update(KurveRestore child, Task task, Outcome started) {}

  private final OperatorContext context;
  private final Map<Optional<String>, List<Update>> byParent = new LinkedHashMap<>();

  SmallUpdates(OperatorContext context) {
    this.context = context;
  }

  void add(Update update) {
    byParent
        .computeIfAbsent(
            RestoreTarget.parentOf(update.child(), context.namespace()), _ -> new ArrayList<>())
        .add(update);
  }

  /** The members of a batch have one parent, and so one cluster, object store and key. */
  List<List<Update>> batches() {
    return byParent.values().stream()
        .flatMap(updates -> updates.stream().gather(Gatherers.windowFixed(Batch.MAX_TASKS)))
        .toList();
  }

  /** Returns what holds the batch up. */
  Optional<Outcome> start(List<Update> batch, ClusterAccess cluster) {
    return Outcome.attempt(
        () -> {
          Optional<String> wait = RestoreSlots.batchObstacle(context);
          if (wait.isEmpty()) {
            // Without an owner, so that the operator can stop the batch before it deletes volumes.
            ObjectNode job =
                BatchJob.manifest(cluster, "updates-", batch.stream().map(Update::task).toList());
            cluster.owned().apply(Job.class, RestoreSlots.markUpdate(job));
          }
          return wait.map(Outcome::restoring);
        },
        Optional::of);
  }
}
