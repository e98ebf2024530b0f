package io.kurve.operator.backup;

import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.kubernetes.Finding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Everything that {@link NamespaceRestore} reads or changes. Claims have the names that they had in
 * the backups.
 */
final class RestorePorts {
  private RestorePorts() {}

  /**
   * The KurveRestore of one claim.
   *
   * @param volume the name of the volume that the child fills
   * @param taken the time of the backup that the child has last reported
   */
  record Child(String name, String volume, Phase phase, Optional<Instant> taken, String message) {}

  /**
   * A PersistentVolumeClaim, whoever has created it.
   *
   * @param volume empty if the claim names no volume, or is being deleted
   * @param request the requested size
   */
  record Claim(String volume, boolean isBound, String request) {}

  /** The objects in Kubernetes. */
  interface Resources {
    Optional<Child> child(ClaimName claim);

    /**
     * @param volume the volume of an earlier child, which the new child continues with
     */
    void createChild(ClaimName claim, Optional<String> volume);

    Optional<Claim> claim(ClaimName claim);

    default Phase phaseOf(ClaimName claim) {
      return child(claim).map(Child::phase).orElse(Phase.Restoring);
    }

    /** Whether the claim exists, and names the volume of its child. */
    default boolean hasCreated(ClaimName name) {
      return child(name)
          .flatMap(child -> claim(name).filter(claim -> claim.volume().equals(child.volume())))
          .isPresent();
    }

    /** Whether the claim is Pending for the volume of any restore. */
    default boolean isReserved(ClaimName name) {
      return claim(name)
          .filter(claim -> !claim.isBound() && RestoreTarget.isVolumeName(claim.volume()))
          .isPresent();
    }

    /** Afterwards the restore has the new status. A failure leaves the old status. */
    void store(
        Map<String, Finding> findings, Function<List<Condition>, KurveRestore.Status> status);
  }

  /** The Job that promotes the block volumes of one group. */
  sealed interface Promotion {
    record NotStarted() implements Promotion {}

    record Running() implements Promotion {}

    record Succeeded() implements Promotion {}

    /** The Job is {@link NotStarted} again after a pause. */
    record Failed(String cause) implements Promotion {}
  }

  /** The block volumes of a standby. */
  interface Volumes {
    /** The times of the backups that the claim's volume has a snapshot of, oldest first. */
    List<Instant> points(ClaimName claim);

    /**
     * Whether no promotion can give the claim the data of that time. The answer is reliable only
     * while no promotion runs.
     */
    boolean hasLost(ClaimName claim, Instant point);

    void deletePoint(ClaimName claim, Instant point);

    Promotion promotion(String group);

    void startPromotion(String group, String taken, List<ClaimName> claims);
  }

  /** The searches in the object store. */
  interface Searches {
    /**
     * Starts a search if one is due, and returns the state of the current one. A promotion gets
     * only searches that began after its request, and then after its start.
     *
     * @param plan a new search leases its needed backups, besides those that it chooses
     */
    ClaimSearch.Result poll(RestoreMode mode, RestorePlan plan);
  }
}
