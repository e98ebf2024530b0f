package io.kurve.mds.volume;

import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.util.Set;

/**
 * Tells whether the operator may still have to save the claim of a new volume or snapshot.
 * Kubernetes binds a claim a moment after the MDS has created its volume, so only the second round
 * after a change counts.
 */
public final class ClaimRounds {
  /** How long a new leader expects the operator that has saved claims with an earlier leader. */
  private static final Duration MAX_FIRST_WAIT = Duration.ofSeconds(45);

  private final LeaderContext context;
  private final long startNanos;
  private final Set<Class<?>> claimable;
  private long revisionAtLastRound;
  private long coveredRevision;

  /**
   * @param claimable the types of the records that can have a claim or a VolumeSnapshot
   */
  public ClaimRounds(LeaderContext context, Set<Class<?>> claimable) {
    this.context = context;
    this.startNanos = context.loop().nanoTime();
    this.claimable = claimable;
  }

  void roundEnded() {
    coveredRevision = revisionAtLastRound;
    revisionAtLastRound = context.image().revision();
  }

  /** False without an operator. */
  public boolean areBehind() {
    return revisionAtLastRound == 0
        ? context.loop().nanoTime() - startNanos < MAX_FIRST_WAIT.toNanos()
            && context.table(ClaimTable.class).claimCount() > 0
        : context.image().lastChange(claimable::contains) > coveredRevision;
  }
}
