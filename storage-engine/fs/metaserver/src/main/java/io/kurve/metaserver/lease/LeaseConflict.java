package io.kurve.metaserver.lease;

import io.kurve.metaserver.records.VisibleChanges;
import java.util.List;

/**
 * Thrown to discard a transaction that changes what another mount may still use under a lease.
 * {@link LeaseTerms#recall} then recalls those leases, and runs the request again. A conflict is an
 * ordinary outcome, so it has no stack trace.
 */
public final class LeaseConflict extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * What the discarded transaction would have changed, and who must be waited for.
   *
   * @param ownTerm the caller's term, or 0. That term learns of the change from the reply, and
   *     needs no notice.
   * @param inherited the sessions that may still hold leases from an earlier metaserver
   */
  record Change(VisibleChanges changes, long ownTerm, List<Long> inherited) {}

  final transient Change change;

  /** Inodes that will probably change next, and are recalled in the same round trip. */
  final transient List<Long> likelyNext;

  LeaseConflict(Change change, List<Long> likelyNext) {
    super(null, null, false, false);
    this.change = change;
    this.likelyNext = likelyNext;
  }
}
