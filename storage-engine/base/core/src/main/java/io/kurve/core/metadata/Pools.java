package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Manages a cluster's pools. Every call may be repeated. Stages end exceptionally with a {@link
 * io.kurve.core.failure.KurveException}. In a cluster of format 1, every change is UNSUPPORTED.
 */
public interface Pools {
  int MOST_POOLS = 32;

  /** By name, including {@link Pool#DEFAULT}. */
  CompletionStage<List<Pool>> listPools();

  /**
   * The pool gets its copysets once it has disks in as many failure domains as it has replicas.
   * ALREADY_EXISTS if a pool of this name has other settings.
   */
  CompletionStage<Pool> createPool(String name, int replicas, FailureDomain failureDomain);

  /**
   * Replicas then move in the background. NO_SPACE if the pool's volumes would no longer fit. With
   * too few zones the call succeeds, and the cluster's status reports them.
   */
  CompletionStage<Pool> setFailureDomain(String pool, FailureDomain failureDomain);

  /**
   * Sets how much of a volume's mapped size the pool keeps free for writes after the volume's
   * snapshots. A reserve that does not fit is accepted, and the cluster's status reports it.
   * UNSUPPORTED before format 3.
   */
  default CompletionStage<Pool> setSnapshotReserve(String pool, int percent) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service has no snapshot reserves", "upgrade it"));
  }

  /**
   * Removes a pool and its copysets. IN_USE while the pool has a volume in any state, or a disk
   * that is neither drained nor removed. NOT_FOUND once it is gone. {@link Pool#DEFAULT} stays.
   */
  CompletionStage<Void> removePool(String name);

  /**
   * The new replicas are then built in the background. INVALID_ARGUMENT for a lower number, REFUSED
   * if too few failure domains have a working disk, and NO_SPACE if the pool's volumes would no
   * longer fit.
   */
  default CompletionStage<Pool> raiseReplicas(String pool, int replicas) {
    return CompletableFuture.failedStage(
        new KurveException(ErrorCode.UNSUPPORTED, "this service can't add replicas", "upgrade it"));
  }
}
