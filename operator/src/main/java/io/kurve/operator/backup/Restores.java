package io.kurve.operator.backup;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.OptionalKinds;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodLogs;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over all KurveRestores. They have no finalizer, so that none holds up its namespace: the
 * Jobs record what must be removed when a restore has ended or is deleted.
 */
public final class Restores {
  private static final Logger LOG = LoggerFactory.getLogger(Restores.class);

  private final OperatorContext context;
  private final KubernetesClient client;
  private final Clusters clusters;
  private final Jobs jobStates;

  public Restores(OperatorContext context, Clusters clusters, PodLogs logs) {
    this.jobStates = new Jobs(context.client(), logs);
    this.context = context;
    this.client = context.client();
    this.clusters = clusters;
  }

  /** Does nothing while the definition is missing. */
  public void reconcile() {
    OptionalKinds.list(client.resources(KurveRestore.class).inAnyNamespace())
        .ifPresent(this::reconcile);
  }

  private void reconcile(List<KurveRestore> restores) {
    RestoreSlots slots = RestoreSlots.read(context);
    restores.stream()
        .filter(Restores::isActive)
        // A free slot goes to the namespace with the fewest Jobs, however long another's backlog
        // is.
        .sorted(
            Comparator.comparingInt(
                    (KurveRestore restore) -> slots.usedBy(RestoreTarget.of(restore).namespace()))
                .thenComparing(Jobs::created))
        .forEach(restore -> attempt(RestoreTarget.of(restore), () -> advance(restore)));
    List<RestoreTarget> active =
        restores.stream().filter(Restores::isActive).map(RestoreTarget::of).toList();
    RestoreTarget.jobs(context).stream()
        .collect(Collectors.groupingBy(RestoreTarget::of))
        .forEach((target, jobs) -> {
          if (!active.contains(target)) {
            attempt(target, () -> cleanUp(target, jobs));
          }
        });
  }

  private static boolean isActive(KurveRestore restore) {
    KurveRestore.Status status = restore.getStatus();
    return !restore.isMarkedForDeletion()
        && (status == null
            || (status.phase() != Phase.Completed && status.phase() != Phase.Failed));
  }

  /** One tenant's restore must not hold up the others. */
  private static void attempt(RestoreTarget target, Runnable work) {
    try {
      work.run();
    } catch (KubernetesClientException | KurveException e) {
      LOG.warn("the pass over the restore of {} failed and will be retried", target.title(), e);
    }
  }

  private void advance(KurveRestore restore) {
    String own = restore.getMetadata().getNamespace();
    if (!own.equals(context.namespace())
        && !(own.equals(BackupSearch.sourceNamespace(restore))
            && own.equals(RestoreTarget.of(restore).namespace()))) {
      String message =
          "a restore in namespace %s can't name another namespace — ask an administrator to create it in %s"
              .formatted(own, context.namespace());
      show(restore, RestoreStep.Outcome.failed(message), Optional.empty());
      return;
    }
    String name = restore.getSpec().cluster();
    try (ClusterAccess cluster = clusters.access(name).orElse(null)) {
      if (cluster == null || cluster.isBeingDeleted()) {
        String message =
            "KurveCluster " + name + " does not exist or is being deleted — check spec.cluster";
        show(restore, RestoreStep.Outcome.waiting(message), Optional.empty());
      } else {
        RestoreStep step = new RestoreStep(context, restore, cluster, jobStates);
        RestoreStep.Outcome outcome = step.take();
        show(restore, outcome, step.chosen());
      }
    }
  }

  private void show(
      KurveRestore restore, RestoreStep.Outcome outcome, Optional<FoundBackup> backup) {
    Optional<KurveRestore.Status> before = Optional.ofNullable(restore.getStatus());
    try {
      context
          .statuses()
          .write(
              restore,
              KurveRestore.Status::conditions,
              Map.of(Condition.READY, outcome.finding()),
              conditions ->
                  new KurveRestore.Status(
                      outcome.phase(),
                      backup
                          .map(FoundBackup::name)
                          .or(() -> before.map(KurveRestore.Status::backup))
                          .orElse(null),
                      backup
                          .map(FoundBackup::taken)
                          .or(() -> before.map(KurveRestore.Status::taken))
                          .orElse(null),
                      outcome.progress().orElse(null),
                      conditions));
    } catch (KubernetesClientException e) {
      // The Jobs must stay until the status that ends the restore is stored.
      restore.setStatus(before.orElse(null));
      throw e;
    }
  }

  /** Once the PersistentVolume exists, the data is the user's, and only the Jobs go. */
  private void cleanUp(RestoreTarget target, List<Job> jobs) {
    if (!target.hasPersistentVolume(client)) {
      if (jobs.stream().map(jobStates::stop).toList().contains(false)) {
        return;
      }
      try (ClusterAccess cluster =
          clusters.access(Owned.label(jobs.getFirst(), Owned.CLUSTER)).orElse(null)) {
        if (cluster != null) {
          deleteFileSystem(target, cluster.engine().fileSystems());
          deleteVolumes(target, cluster.engine().volumes());
        }
      }
      target
          .findClaim(client)
          .filter(target::owns)
          .ifPresent(claim -> client.resource(claim).delete());
    }
    jobs.forEach(job -> client.resource(job).delete());
  }

  private static void deleteFileSystem(RestoreTarget target, FileSystems mds) {
    Answer<List<SharedFileSystem>> all = Answer.of(mds.listFileSystems());
    Answer.orNoneIfUnsupported(all).orElseThrow(() -> all.failure().orElseThrow()).stream()
        .filter(target::owns)
        .forEach(found -> Stages.await(mds.deleteFileSystem(found.id(), Optional.empty(), false)));
  }

  /** A complete volume goes to the recycle bin, as every volume does. */
  private static void deleteVolumes(RestoreTarget target, VolumeAdmin volumes) {
    for (VolumeUse use : Stages.await(volumes.list())) {
      if (target.isPartial(use.volume())) {
        use.attachments().forEach(attachment -> Stages.await(volumes.fence(attachment.id())));
        Stages.await(volumes.delete(use.volume().id(), Optional.of(Duration.ZERO)));
      } else if (target.isComplete(use.volume())) {
        Stages.await(volumes.delete(use.volume().id(), Optional.empty()));
      }
    }
  }
}
