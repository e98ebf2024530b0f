package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.backup.RestorePorts.Promotion;
import io.kurve.operator.cluster.ClusterAccess;
import io.kurve.operator.kubernetes.Owned;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The block volumes of a standby's claims, as one pass finds them. */
final class StandbyVolumes implements RestorePorts.Volumes {
  private final KurveRestore restore;
  private final ClusterAccess cluster;
  private final ChildRestores children;
  private final Jobs jobs;
  private final StandbyBatches batches;
  private final Instant now;
  private final Map<ClaimName, List<StandbyPoint>> points = new HashMap<>();
  private @Nullable List<Volume> all;

  StandbyVolumes(
      KurveRestore restore,
      ClusterAccess cluster,
      ChildRestores children,
      Jobs jobs,
      StandbyBatches batches,
      Instant now) {
    this.restore = restore;
    this.cluster = cluster;
    this.children = children;
    this.jobs = jobs;
    this.batches = batches;
    this.now = now;
  }

  @Override
  public List<Instant> points(ClaimName claim) {
    return pointsOf(claim).stream().map(StandbyPoint::taken).toList();
  }

  private List<StandbyPoint> pointsOf(ClaimName claim) {
    return points.computeIfAbsent(
        claim,
        _ ->
            children
                .targetOf(claim)
                .flatMap(target ->
                    allVolumes().stream()
                        .filter(volume -> volume.state() == Volume.State.ACTIVE)
                        .filter(target::isStandby)
                        .findFirst())
                .map(volume -> StandbyPoint.list(cluster.engine().snapshots(), volume.id()))
                .orElse(List.of()));
  }

  private List<Volume> allVolumes() {
    if (all == null) {
      all =
          Stages.await(cluster.engine().volumes().list()).stream()
              .map(VolumeAdmin.VolumeUse::volume)
              .toList();
    }
    return all;
  }

  /** An interrupted promotion may have renamed the volume, or have left it in the recycle bin. */
  @Override
  public boolean hasLost(ClaimName claim, Instant point) {
    RestoreTarget target = children.targetOf(claim).orElseThrow();
    return !points(claim).contains(point)
        && allVolumes().stream()
            .noneMatch(volume ->
                target.isComplete(volume)
                    || (target.isStandby(volume) && volume.state() != Volume.State.ACTIVE));
  }

  @Override
  public void deletePoint(ClaimName claim, Instant point) {
    pointsOf(claim).stream()
        .filter(one -> one.taken().equals(point))
        .forEach(
            one -> Stages.await(cluster.engine().snapshots().deleteSnapshot(one.snapshot().id())));
  }

  @Override
  public Promotion promotion(String group) {
    Job job = cluster.owned().named(Job.class, jobName(group)).orElse(null);
    if (job == null) {
      return new Promotion.NotStarted();
    }
    if (!Jobs.hasEnded(job)) {
      return new Promotion.Running();
    }
    if (Jobs.hasSucceeded(job)) {
      return new Promotion.Succeeded();
    }
    Promotion failed = new Promotion.Failed(jobs.failure(job));
    if (Jobs.hasShownFailure(job, now)) {
      cluster.owned().delete(job);
    }
    return failed;
  }

  /** The Job needs no slot. */
  @Override
  public void startPromotion(String group, String taken, List<ClaimName> claims) {
    List<RestoreTarget> targets =
        claims.stream().map(claim -> children.targetOf(claim).orElseThrow()).toList();
    // The promotion fences these Jobs, so it need not wait for a pod on a dead node.
    targets.forEach(target -> target.jobsIn(cluster).forEach(jobs::stop));
    targets.forEach(target -> batches.stop(target.volume()));
    ObjectNode manifest =
        cluster
            .jobs()
            .job(Commands.promote(targets.stream().map(RestoreTarget::volume).toList(), taken));
    manifest.withObject("/metadata").put("name", jobName(group));
    cluster.owned().apply(Job.class, Ownership.setOwner(manifest, restore));
  }

  private String jobName(String group) {
    return "promote-" + Owned.digest(restore.getMetadata().getUid() + group);
  }
}
