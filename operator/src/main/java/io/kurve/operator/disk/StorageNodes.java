package io.kurve.operator.disk;

import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.reconcile.DiskOwnership;
import io.kurve.operator.reconcile.DiskSites;
import io.kurve.operator.reconcile.Reconciliation;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node may get its first disk. An autoscaled node looks like a replacement, so
 * the nodes are counted.
 */
final class StorageNodes {
  /** After this time, the MDS wants to rebuild an unresponsive disk elsewhere. */
  private static final Duration GRACE = Duration.ofMinutes(10);

  private final DiskSurvey survey;

  /** Counted once in a pass, and only if an empty disk is selected. */
  private @Nullable Set<String> storing;

  StorageNodes(DiskSurvey survey) {
    this.survey = survey;
  }

  /** Call this for each disk that the pass claims. */
  void countClaimed(KurveDisk disk) {
    if (storing != null && stores(disk)) {
      storing.add(disk.getSpec().node());
    }
  }

  /** The cause and the remedy; empty if the node's empty disks may be formatted. */
  Optional<String> objectionTo(String node) {
    Reconciliation reconciliation = survey.reconciliation();
    if (storing == null) {
      storing =
          survey.inventory().objects().stream()
              .filter(this::stores)
              .map(disk -> disk.getSpec().node())
              .collect(Collectors.toCollection(HashSet::new));
    }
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

  private boolean stores(KurveDisk disk) {
    return !DiskSites.isOnClaim(disk)
        && DiskOwnership.ownClaim(survey.reconciliation(), disk)
            .filter(claim -> counts(disk, claim))
            .isPresent();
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
