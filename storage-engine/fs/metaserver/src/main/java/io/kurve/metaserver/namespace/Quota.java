package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Usage;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.v1.SessionRecord;

/** Keeps the used bytes and the sessions' credit within the quota (F20). */
record Quota(Records records, long limitBytes) {
  /**
   * One grant takes at most this fraction of the free bytes, divided by the number of other
   * sessions that may write. Unused credit must not crowd out their writes.
   */
  private static final int GRANT_DIVISOR = 4;

  Usage usage() {
    return Usage.newBuilder()
        .setQuotaBytes(limitBytes)
        .setUsedBytes(records.header().getUsedBytes())
        .setInodes(records.header().getInodes())
        .build();
  }

  void require(long bytes) {
    require(bytes, 0);
  }

  /** The same for a caller whose credit may pay for the bytes. */
  void require(long bytes, long credit) {
    // Neither waiting nor fencing could help.
    Refusals.when(Errno.ENOSPC, bytes > limitBytes);
    if (bytes - credit > free()) {
      throw new Interruption(new Interruption.OverQuota());
    }
  }

  FileReply.Builder reserve(SessionRecord session, long bytes) {
    long writers = records.sessions().stream().filter(one -> !one.getReadOnly()).count();
    long share = free() / GRANT_DIVISOR / Math.max(1, writers - 1);
    long grantable = share / FileLimits.PAGE_BYTES * FileLimits.PAGE_BYTES;
    long change = Math.clamp(bytes, -session.getCreditBytes(), grantable);
    if (bytes < 0) {
      records.transaction().useReserve();
    }
    changeCredit(session, change);
    return FileReply.newBuilder().setCredit(session.getCreditBytes() + change);
  }

  void changeCredit(SessionRecord session, long bytes) {
    if (bytes != 0) {
      records.save(session.toBuilder().setCreditBytes(session.getCreditBytes() + bytes).build());
      records.header().setCreditBytes(records.header().getCreditBytes() + bytes);
    }
  }

  private long free() {
    return Math.max(
        0, limitBytes - records.header().getUsedBytes() - records.header().getCreditBytes());
  }
}
