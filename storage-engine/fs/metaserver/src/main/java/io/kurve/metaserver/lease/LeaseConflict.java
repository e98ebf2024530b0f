package io.kurve.metaserver.lease;

import io.kurve.metaserver.records.VisibleChanges;
import java.util.List;

/** Discards a transaction that must wait for leases. It is an outcome, so it has no stack trace. */
public final class LeaseConflict extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * @param ownTerm learns of the change from the reply, and needs no notice
   * @param inherited the sessions that may hold leases of an earlier metaserver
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
