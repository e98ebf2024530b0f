package io.kurve.fsclient.session;

import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Posix;
import io.kurve.fsclient.v1.Handle;
import io.kurve.fsprotocol.v1.Attributes;
import java.time.Duration;
import java.time.Instant;

/**
 * Decides which handles of one file bypass the kernel's pages (ADR 128). A direct append extends
 * the file without filling its cached last page, whose padding a reader would then get. So a direct
 * appender and a cached reader are never open together. Guarded by the ledger.
 */
final class PageCacheUse {
  /** A file that was once written by appending, such as a download, should be cached again. */
  private static final Duration ACTIVE_LOG = Duration.ofHours(1);

  private int directAppenders;
  private int cachedReaders;
  private int writers;

  boolean hasWriters() {
    return writers > 0;
  }

  boolean isWrittenAndCached() {
    return writers > 0 && cachedReaders > 0;
  }

  boolean opensDirect(int flags, Attributes file, Instant now) {
    if ((flags & FileOperations.NEEDS_PAGES) != 0) {
      return false;
    }
    if (directAppenders > 0) {
      return true;
    }
    return Posix.appends(flags) ? cachedReaders == 0 : !Posix.writes(flags) && mayBeLog(file, now);
  }

  private static boolean mayBeLog(Attributes file, Instant now) {
    return file.getSize() == 0
        || (file.getAppendersList().contains(file.getLastWriter())
            && file.getMtime().getSeconds() > now.minus(ACTIVE_LOG).getEpochSecond());
  }

  /**
   * @param change 1 for an open, and -1 for a release
   */
  void count(Handle handle, int change) {
    writers += handle.getWritable() ? change : 0;
    if (handle.getDirect() && handle.getAppends()) {
      directAppenders += change;
    } else if (!handle.getDirect() && !handle.getWriteOnly()) {
      cachedReaders += change;
    }
  }
}
