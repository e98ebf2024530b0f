package io.kurve.core.log;

import io.kurve.core.id.ReplicaId;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * What a replica knows of its group.
 *
 * @param followers on the leader: how each other member stands, learners too; else empty
 */
public record ReplicaStatus(
    Role role,
    long term,
    Optional<ReplicaId> leader,
    Membership membership,
    Indexes indexes,
    Map<ReplicaId, Follower> followers) {

  public enum Role {
    LEADER,
    FOLLOWER,
    CANDIDATE,
    /** Takes a snapshot in; serves nobody. */
    INSTALLING,
    /** Stopped by an error; the log says which. */
    FAILED
  }

  /**
   * @param next the index that it lacks
   * @param answers whether it has accepted a message of this leader's lately
   * @param needsInstall whether the log cannot bring it up to date, however few entries it lacks
   */
  public record Follower(long next, boolean answers, boolean needsInstall) {
    /** The greatest is the one to hand the lead to. */
    public static final Comparator<Follower> FITNESS =
        Comparator.comparing(Follower::answers).thenComparingLong(Follower::next);

    /** Whether it could make up a majority as soon as it has a few more entries. */
    public boolean isWithin(long entries, long ofIndex) {
      return answers && !needsInstall && ofIndex - next < entries;
    }
  }

  /**
   * @param durable the last entry that is, committed or not
   * @param committed the last committed entry that this replica has
   * @param committedInGroup the last entry known to be committed, even if this replica lacks it
   */
  public record Indexes(
      long first, LogPosition durable, long committed, long committedInGroup, long applied) {}
}
