package io.kurve.operator.disk;

import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether a node may get its first disk. An autoscaled node looks like a replacement, so
 * the nodes are counted.
 */
record StorageNodes(DiskSurvey survey) {
  /** After this time, the MDS wants to rebuild an unresponsive disk elsewhere. */
  private static final Duration GRACE = Duration.ofMinutes(10);

  /** The cause and the remedy; empty if the node's empty disks may be formatted. */
  Optional<String> objectionTo(String node) {
    Reconciliation reconciliation = survey.reconciliation();
    Set<String> storing =
        survey.sightings().objects().stream()
            .filter(disk ->
                !DiskSites.isOnClaim(disk)
                    && DiskOwnership.ownClaim(reconciliation, disk)
                        .filter(claim -> counts(disk, claim))
                        .isPresent())
            .map(disk -> disk.getSpec().node())
            .collect(Collectors.toSet());
    if (storing.contains(node)) {
      return Optional.empty();
    }
    int limit = Objects.requireNonNullElse(reconciliation.spec().chunkservers().maxNodes(), 0);
    if (limit > 0 && storing.size() >= limit) {
      return Optional.of(
          "chunkservers.maxNodes is %d, so the disk is used only if a storage node leaves — to use the disk now, raise the limit"
              .formatted(limit));
    }
    return Optional.ofNullable(survey.nodes().get(node))
        .flatMap(reconciliation::unwantedSpotLabel)
        .map(label ->
            "the disk is on a spot node — to store data there anyway, add the label %s to chunkservers.nodeSelector"
                .formatted(label));
  }

  /** A disk that is down counts for as long as a further node could not take over its replicas. */
  private boolean counts(KurveDisk disk, KurveDisk.Claim claim) {
    Reconciliation reconciliation = survey.reconciliation();
    Condition ready = disk.getStatus().conditions().getFirst();
    boolean longDown =
        !ready.holds()
            && Instant.parse(ready.lastTransitionTime())
                .plus(GRACE)
                .isBefore(reconciliation.context().clock().instant())
            && reconciliation
                .spec()
                .poolNamed(claim.poolName())
                .filter(pool -> pool.replicas() > 2)
                .isPresent();
    return survey
        .registration(claim::covers)
        .filter(info -> info.draining() || (longDown && info.state() == DiskState.OFFLINE))
        .isEmpty();
  }
}
