package io.kurve.mds.volume;

import io.kurve.mds.state.Image;
import java.util.Set;

/**
 * Tells whether the operator may still have to save the claim of a new volume or snapshot.
 * Kubernetes binds a claim a moment after the MDS has created its volume, so only the second round
 * after a change counts.
 */
public final class ClaimRounds {
  private final Image image;
  private final Set<Class<?>> claimable;
  private long revisionAtLastRound;
  private long coveredRevision;

  /**
   * @param claimable the types of the records that can have a claim or a VolumeSnapshot
   */
  public ClaimRounds(Image image, Set<Class<?>> claimable) {
    this.image = image;
    this.claimable = claimable;
  }

  void roundEnded() {
    coveredRevision = revisionAtLastRound;
    revisionAtLastRound = image.revision();
  }

  /** False without an operator. */
  public boolean areBehind() {
    return revisionAtLastRound != 0 && image.lastChange(claimable::contains) > coveredRevision;
  }
}
