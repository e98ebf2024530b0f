package io.kurve.fsclient.session;

import io.kurve.fsprotocol.v1.Attributes;
import java.util.Optional;

/**
 * Whether the pages that the kernel has cached of one file are valid. Guarded by the ledger.
 *
 * <p>The host must not tell the kernel to drop pages (F11). The kernel drops them at an open, and
 * when it sees another size or mtime. A writer can restore both, so the reads that follow another
 * mount's change are shown a false mtime (ADR 127).
 */
public final class KernelPages {
  /** More than one, since the kernel silently ignores a reply that another has overtaken. */
  private static final int FALSE_REPLIES = 32;

  private long invalidations;
  private long invalidationsAtOpen;
  private int falseRepliesLeft;

  public final ShownMtime mtime = new ShownMtime();

  public void invalidate() {
    invalidations++;
    falseRepliesLeft = FALSE_REPLIES;
    mtime.release();
  }

  boolean areValid() {
    return invalidationsAtOpen == invalidations;
  }

  /** For an open: returns whether the pages are still valid. If not, the kernel drops them. */
  boolean revalidate() {
    boolean valid = areValid();
    invalidationsAtOpen = invalidations;
    falseRepliesLeft = 0;
    return valid;
  }

  public boolean mayBeStale() {
    return falseRepliesLeft > 0;
  }

  /** Each invalidation has its own false time, so pages that were read since are kept. */
  public Optional<Attributes> attributesForRead(Attributes file) {
    if (!mayBeStale()) {
      return Optional.empty();
    }
    falseRepliesLeft--;
    Attributes.Builder altered = file.toBuilder();
    altered
        .getMtimeBuilder()
        .setNanos((int) ((file.getMtime().getNanos() + invalidations) % 1_000_000_000));
    return Optional.of(altered.build());
  }
}
