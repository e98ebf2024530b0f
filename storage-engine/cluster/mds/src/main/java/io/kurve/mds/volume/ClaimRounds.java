package io.kurve.mds.volume;

import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Tells whether the operator may still have to save the claim of a new volume or snapshot.
 * Kubernetes binds a claim a moment after the MDS has created its volume, so only the second round
 * after a change counts.
 */
public final class ClaimRounds {
  /** How long a new leader expects the operator that has saved claims with an earlier leader. */
  private static final Duration MAX_FIRST_WAIT = Duration.ofSeconds(45);

  /** Begins the ids of the CSI driver's requests. */
  private static final String CSI_REQUEST = "csi/";

  private final LeaderContext context;
  private final long startNanos;
  private final Set<Class<?>> claimable;
  private final Supplier<Stream<String>> requestIds;
  private long revisionAtLastRound;
  private long coveredRevision;

  /**
   * @param claimable the types of the records that can have a claim or a VolumeSnapshot
   * @param requestIds of the requests that have created the volumes and file systems
   */
  public ClaimRounds(
      LeaderContext context, Set<Class<?>> claimable, Supplier<Stream<String>> requestIds) {
    this.requestIds = requestIds;
    this.context = context;
    this.startNanos = context.loop().nanoTime();
    this.claimable = claimable;
  }

  void roundEnded() {
    coveredRevision = revisionAtLastRound;
    revisionAtLastRound = context.image().revision();
  }

  /** False in a cluster that Kubernetes has never used. */
  public boolean areBehind() {
    long lastChange = context.image().lastChange(claimable::contains);
    if (revisionAtLastRound != 0) {
      return lastChange > coveredRevision;
    }
    boolean expectsOperator =
        context.loop().nanoTime() - startNanos < MAX_FIRST_WAIT.toNanos()
            && context.table(ClaimTable.class).claimCount() > 0;
    // The operator may be down, so only the records tell whether it has work left.
    return expectsOperator
        || (lastChange > context.image().lastChange(ClaimRecord.class::equals)
            && requestIds.get().anyMatch(id -> id.startsWith(CSI_REQUEST)));
  }
}
