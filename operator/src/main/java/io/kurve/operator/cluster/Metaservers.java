package io.kurve.operator.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.unit.Count;
import io.kurve.operator.api.FileSystemsSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.kubernetes.Pods;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.rollout.Verdicts;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A cluster's metaservers. They start with the first file system, and then stay. They get an image
 * only after every running MDS has it and has answered a call about file systems: that shows that
 * the image works and has a metaserver (ADR 093). Kubernetes replaces them, one at a time.
 */
public final class Metaservers {

  private final Reconciliation reconciliation;
  private final Owned owned;
  private final boolean mdsSupports;
  private final boolean mdsRefuses;
  private final boolean hasNoFileSystem;
  private final boolean hasOnlyNewFileSystems;

  /**
   * @param fileSystems what the MDS has answered in this pass; empty if it was not asked
   */
  Metaservers(Reconciliation reconciliation, Optional<Answer<List<SharedFileSystem>>> fileSystems) {
    this.reconciliation = reconciliation;
    this.owned = reconciliation.owned();
    this.mdsSupports = fileSystems.flatMap(Answer::value).isPresent();
    this.mdsRefuses = fileSystems.filter(Answer::isUnsupported).isPresent();
    // The list includes file systems that are being created, deleted or purged.
    this.hasNoFileSystem = fileSystems.flatMap(Answer::value).filter(List::isEmpty).isPresent();
    this.hasOnlyNewFileSystems =
        fileSystems
            .flatMap(Answer::value)
            .filter(all ->
                !all.isEmpty()
                    && all.stream().allMatch(one -> one.state() == SharedFileSystem.State.CREATING))
            .isPresent();
  }

  /**
   * Holds when a metaserver can serve file systems, or none is needed yet. Empty if only the MDS,
   * which has not answered, could tell.
   */
  Optional<Finding> apply() {
    if (deployment().isEmpty() && !FileSystemsSpec.hasMetaserverCount(reconciliation.spec())) {
      if (hasNoFileSystem) {
        // Left by a user who has deleted the idle Deployment.
        owned.of(PodDisruptionBudget.class, PodRole.METASERVER).forEach(owned::delete);
        return Optional.of(Finding.good("the metaservers start with the first shared file system"));
      }
      if (!mdsSupports && !mdsRefuses) {
        return Optional.empty();
      }
    }
    Manifests manifests = reconciliation.manifests();
    ObjectNode wanted = manifests.metaservers();
    boolean keepsImage =
        deployment()
            .map(there -> Pods.image(there.getSpec().getTemplate().getSpec()))
            .equals(Optional.of(reconciliation.image(wanted)));
    if (mdsRefuses && mdsIsUpToDate()) {
      deployment().ifPresent(owned::delete);
      owned.of(PodDisruptionBudget.class, PodRole.METASERVER).forEach(owned::delete);
    } else if (keepsImage || (mdsSupports && mdsIsUpToDate())) {
      reconciliation.applyBudget(PodRole.METASERVER, count(), 1, true);
      if (!waitForMds(reconciliation)) {
        owned.apply(Deployment.class, wanted);
      }
    } else if (deployment().isPresent()) {
      // The upgrade may be waiting for the very drain that this budget holds.
      reconciliation.applyBudget(PodRole.METASERVER, count(), 1, true);
    }
    return Optional.of(state());
  }

  /** Whether no metaserver has served yet, so that a missing metaserver is no fault. */
  boolean areFirst() {
    return hasOnlyNewFileSystems;
  }

  private boolean mdsIsUpToDate() {
    String image = reconciliation.image(reconciliation.manifests().mds());
    return owned.of(Pod.class, PodRole.MDS).stream()
        .filter(Pods::isRunning)
        .allMatch(pod -> Pods.image(pod.getSpec()).equals(image));
  }

  private Finding state() {
    if (deployment().isEmpty()) {
      return mdsRefuses
          ? Finding.not(
              Reason.ImageTooOld,
              "the MDS runs a release without shared file systems — upgrade the cluster's image to use them")
          : Finding.not(
              Reason.MetaserversStarting,
              "the metaservers start when the MDS answers and runs the cluster's image");
    }
    List<Pod> pods = owned.of(Pod.class, PodRole.METASERVER);
    long ready = pods.stream().filter(Pods::isReady).count();
    if (ready >= count()) {
      return Finding.good("shared file systems can be created and used");
    }
    String why =
        "%s ready%s"
            .formatted(
                Count.outOf(ready, count(), "metaserver", "is", "are"),
                Verdicts.notReady(pods).map(text -> "; " + text).orElse(""));
    return new Finding(ready > 0, Reason.MetaserversStarting, why);
  }

  /**
   * @param servers the state of the other servers' roll
   * @return that, or else the state of the metaservers' roll
   */
  static Finding follow(Reconciliation reconciliation, Finding servers) {
    Owned owned = reconciliation.owned();
    if (servers.holds() && waitForMds(reconciliation)) {
      return MdsPause.delays("the metaservers");
    }
    if (!servers.holds()
        || owned.of(Deployment.class, PodRole.METASERVER).stream()
            .noneMatch(Metaservers::isRolling)) {
      return servers;
    }
    return Finding.not(
        Reason.Rolling,
        "the metaservers are being replaced"
            + Verdicts.notReady(owned.of(Pod.class, PodRole.METASERVER))
                .map(why -> "; " + why)
                .orElse(""));
  }

  /** A change that may repair broken metaservers does not wait. */
  private static boolean waitForMds(Reconciliation reconciliation) {
    Owned owned = reconciliation.owned();
    return owned.of(Pod.class, PodRole.METASERVER).stream().anyMatch(Pods::isReady)
        && owned.of(Deployment.class, PodRole.METASERVER).stream().noneMatch(Metaservers::isRolling)
        && owned.isOutdated(Deployment.class, reconciliation.manifests().metaservers())
        && MdsPause.isDue(reconciliation);
  }

  private static boolean isRolling(Deployment deployment) {
    long generation = deployment.getMetadata().getGeneration();
    DeploymentStatus status = deployment.getStatus();
    return generation > 1
        && (!Objects.equals(generation, status.getObservedGeneration())
            || !Objects.equals(status.getUpdatedReplicas(), status.getReplicas()));
  }

  private int count() {
    return FileSystemsSpec.metaserversOf(reconciliation.spec());
  }

  private Optional<Deployment> deployment() {
    return owned.of(Deployment.class, PodRole.METASERVER).stream().findFirst();
  }
}
