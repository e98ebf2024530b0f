package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.ByteSize;

/**
 * The limits of a transfer that shares its process with others (ADR 225). A transfer that exceeds
 * them ends like an interrupted one, so a repetition without the limits continues it.
 */
public final class SmallTransfer {
  /** How many small transfers may run in one process. */
  public static final int MAX_AT_ONCE = 4;

  static final long MAX_BYTES = 256L << 20;

  private SmallTransfer() {}

  /** The buffers are divided and not pooled, because a stalled transfer would take them all. */
  public static Repository limit(Repository repository) {
    return repository.withMaxPacks(Workers.MAX_PACKS / MAX_AT_ONCE);
  }

  /** Ends the transfer with REFUSED as soon as its total is known to be too large. */
  public static Progress limit(Progress progress) {
    return new Progress() {
      @Override
      public void started(long doneBytes, long totalBytes) {
        requireSmall(totalBytes);
        progress.started(doneBytes, totalBytes);
      }

      @Override
      public void advanced(long doneBytes, long totalBytes) {
        requireSmall(totalBytes);
        progress.advanced(doneBytes, totalBytes);
      }

      @Override
      public void warn(String warning) {
        progress.warn(warning);
      }
    };
  }

  private static void requireSmall(long totalBytes) {
    if (totalBytes > MAX_BYTES) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the transfer has more than " + new ByteSize(MAX_BYTES).toHuman(),
          "repeat the command without --small");
    }
  }
}
