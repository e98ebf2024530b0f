package io.kurve.mds.repair;

/** How far a replica's move has come. Every step is idempotent. */
public enum MoveStep {
  /** The new replica is to be made, empty. */
  CREATE,
  /** It is to be a learner, and to catch up. */
  LEARN,
  /** It is to take the old one's place by a joint change: that may have happened already. */
  SWAP,
  /** Its disk is dead: it is to be no member, if it does not vote already. */
  BACK
}
