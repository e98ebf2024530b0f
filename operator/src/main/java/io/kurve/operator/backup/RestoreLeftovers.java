package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.cluster.Clusters;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Removes what an ended or deleted restore has left, and passes its Pending claim on. */
record RestoreLeftovers(OperatorContext context, Clusters clusters, Jobs jobStates) {
  /** Long enough for someone to read the log of a failed cleanup. */
  private static final Duration CLEANUP_JOB_LIFE = Duration.ofHours(1);

  /** Once the PersistentVolume exists, the data is the user's, and only the Jobs go. */
  void remove(RestoreTarget target, List<Job> jobs, StandbyBatches batches) {
    KubernetesClient client = context.client();
    if (!target.hasPersistentVolume(client)) {
      // A command that still ran would create the volume again.
      boolean haveBatchesStopped = batches.stop(target.volume());
      if (jobs.stream().map(jobStates::stop).toList().contains(false) || !haveBatchesStopped) {
        return;
      }
      try (ClusterAccess cluster =
          clusters.access(Owned.label(jobs.getFirst(), Owned.CLUSTER)).orElse(null)) {
        if (cluster != null) {
          deleteFileSystem(target, cluster.engine().fileSystems());
          deleteVolumes(target, cluster.engine());
          jobs.forEach(job -> cleanBucket(job, cluster));
        }
      }
      target
          .findClaim(client)
          .filter(claim -> target.owns(claim) && !target.keepsClaim())
          .ifPresent(claim -> client.resource(claim).delete());
    }
    jobs.forEach(job -> client.resource(job).delete());
  }

  /**
   * The command gets a name that no restore has, because a later one may take the volume's name
   * over.
   */
  private static void cleanBucket(Job copy, ClusterAccess cluster) {
    String url = copy.getMetadata().getAnnotations().get(RestoreStep.DATA_URL);
    String name = "abandon-" + Owned.digest(copy.getMetadata().getUid());
    if (url != null && cluster.owned().named(Job.class, name).isEmpty()) {
      ObjectNode job = cluster.jobs().resumable(Commands.abandon(name, url));
      job.withObject("/metadata").put("name", name);
      job.withObject("/spec").put("ttlSecondsAfterFinished", CLEANUP_JOB_LIFE.toSeconds());
      cluster.owned().apply(Job.class, job);
    }
  }

  /**
   * Gives a restore in the operator's namespace the volume name of the Pending claim that an
   * earlier restore has left (rule R4). A tenant can write any name into a claim, so the name must
   * be unused.
   *
   * @param isActive whether another restore still works on a volume of this name
   */
  void takeOverClaim(KurveRestore restore, ClusterAccess cluster, Predicate<String> isActive) {
    KubernetesClient client = context.client();
    RestoreTarget own = RestoreTarget.of(restore, context.namespace());
    own.findClaim(client)
        .filter(RestoreTarget::awaitsRestore)
        .map(claim -> claim.getSpec().getVolumeName())
        .filter(name -> !isActive.test(name))
        .map(name -> new RestoreTarget(name, own.namespace(), own.claim(), true))
        .filter(left ->
            left.jobsIn(cluster).isEmpty() && !hasData(left, cluster) && !hasData(own, cluster))
        .ifPresent(left -> {
          ObjectNode patch = JsonNodeFactory.instance.objectNode();
          patch.withObject("/metadata/annotations").put(RestoreTarget.VOLUME, left.volume());
          restore.setMetadata(
              client
                  .resource(restore)
                  .patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString())
                  .getMetadata());
        });
  }

  private boolean hasData(RestoreTarget target, ClusterAccess cluster) {
    return target.hasPersistentVolume(context.client())
        || fileSystemsOf(target, cluster.engine().fileSystems()).findAny().isPresent()
        || Stages.await(cluster.engine().volumes().list()).stream()
            .map(VolumeUse::volume)
            .anyMatch(volume ->
                target.isComplete(volume)
                    || (target.isStandby(volume) && volume.state() == Volume.State.ACTIVE));
  }

  private static Stream<SharedFileSystem> fileSystemsOf(RestoreTarget target, FileSystems mds) {
    Answer<List<SharedFileSystem>> all = Answer.of(mds.listFileSystems());
    return Answer.orNoneIfUnsupported(all).orElseThrow(() -> all.failure().orElseThrow()).stream()
        .filter(target::owns);
  }

  private static void deleteFileSystem(RestoreTarget target, FileSystems mds) {
    fileSystemsOf(target, mds)
        .forEach(found -> Stages.await(mds.deleteFileSystem(found.id(), Optional.empty(), false)));
  }

  /** A complete volume or a standby goes to the recycle bin, as every volume does. */
  private static void deleteVolumes(RestoreTarget target, Engine engine) {
    VolumeAdmin volumes = engine.volumes();
    for (VolumeUse use : Stages.await(volumes.list())) {
      if (target.isPartial(use.volume())) {
        use.attachments().forEach(attachment -> Stages.await(volumes.fence(attachment.id())));
        Stages.await(volumes.delete(use.volume().id(), Optional.of(Duration.ZERO)));
      } else if (target.isStandby(use.volume())) {
        StandbyPoint.deleteStandbys(volumes, engine.snapshots(), use.volume().name()::equals);
      } else if (target.isComplete(use.volume())) {
        Stages.await(volumes.delete(use.volume().id(), Optional.empty()));
      }
    }
  }
}
