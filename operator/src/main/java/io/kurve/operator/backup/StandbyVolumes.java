package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The block volumes of a standby's claims, as one pass finds them. */
final class StandbyVolumes {
  private final ClusterAccess cluster;
  private final ChildRestores children;
  private final Map<PlannedClaim, List<StandbyPoint>> points = new HashMap<>();

  StandbyVolumes(ClusterAccess cluster, ChildRestores children) {
    this.cluster = cluster;
    this.children = children;
  }

  void readPoints(Collection<PlannedClaim> claims) {
    List<Volume> active =
        Stages.await(cluster.engine().volumes().list()).stream()
            .map(VolumeAdmin.VolumeUse::volume)
            .filter(volume -> volume.state() == Volume.State.ACTIVE)
            .toList();
    for (PlannedClaim claim : claims) {
      children
          .targetOf(claim)
          .flatMap(target -> active.stream().filter(target::isStandby).findFirst())
          .ifPresent(volume ->
              points.put(claim, StandbyPoint.list(cluster.engine().snapshots(), volume.id())));
    }
  }

  /** The Job must have succeeded too, because a fenced run deletes its point again. */
  boolean hasPoint(PlannedClaim claim, Instant taken) {
    return children
            .of(claim)
            .map(KurveRestore::getStatus)
            .filter(status -> status.phase() == KurveRestore.Phase.Standby)
            .map(KurveRestore.Status::taken)
            .map(Instant::parse)
            .equals(Optional.of(taken))
        && points.getOrDefault(claim, List.of()).stream()
            .anyMatch(point -> point.taken().equals(taken));
  }

  /** Only after the status has stored which group is applied. */
  void deleteOldPoints() {
    points.forEach((claim, own) ->
        own.stream()
            .filter(point -> !claim.needsPoint(point.taken(), own.getLast().taken()))
            .forEach(point ->
                Stages.await(cluster.engine().snapshots().deleteSnapshot(point.snapshot().id()))));
  }

  /**
   * Takes the promotion of one group a step further, and returns its problem. The Job needs no
   * slot.
   */
  Optional<String> promote(KurveRestore restore, List<PlannedClaim> group, Jobs jobs, Instant now) {
    List<PlannedClaim> waiting = group.stream().filter(claim -> !claim.bindable).toList();
    if (group.stream().anyMatch(PlannedClaim::isBehind)) {
      return Optional.empty();
    }
    // Otherwise a pod could start on this group's data and another claim's together (rule R9).
    if (!waiting.stream().allMatch(children::hasCreated)) {
      return children.foreignClaim(waiting);
    }
    waiting.forEach(claim -> claim.bindable = claim.wanted.orElseThrow().kind().isShared());
    List<PlannedClaim> blocks = waiting.stream().filter(claim -> !claim.bindable).toList();
    if (blocks.isEmpty()) {
      return Optional.empty();
    }
    FoundBackup first = blocks.getFirst().wanted.orElseThrow();
    String name = "promote-" + Owned.digest(restore.getMetadata().getUid() + first.group());
    Optional<Job> job = cluster.owned().named(Job.class, name);
    if (job.isEmpty()) {
      List<RestoreTarget> targets =
          blocks.stream().map(claim -> children.targetOf(claim).orElseThrow()).toList();
      // The promotion fences these Jobs, so it need not wait for a pod on a dead node.
      targets.forEach(target -> target.jobsIn(cluster).forEach(jobs::stop));
      ObjectNode manifest =
          cluster
              .jobs()
              .job(
                  Commands.promote(
                      targets.stream().map(RestoreTarget::volume).toList(), first.taken()));
      manifest.withObject("/metadata").put("name", name);
      cluster.owned().apply(Job.class, Ownership.setOwner(manifest, restore));
    } else if (Jobs.hasSucceeded(job.get())) {
      blocks.forEach(claim -> claim.bindable = true);
    } else if (Jobs.hasEnded(job.get())) {
      String failure = jobs.failure(job.get());
      job.filter(failed -> Jobs.isSpent(failed, now)).ifPresent(cluster.owned()::delete);
      return Optional.of(failure);
    }
    return Optional.empty();
  }
}
