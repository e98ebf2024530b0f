package io.kurve.fsclient.session;

import io.kurve.fsprotocol.v1.Time;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The kernel drops all pages of a file whenever it sees another mtime. So while a mount both writes
 * a file and reads it through those pages, its own writes move the shown mtime at first, and then
 * every 5 s (ADR 174). Guarded by the ledger.
 */
public final class ShownMtime {
  private static final Duration HOLD = Duration.ofSeconds(5);

  private @Nullable Time shown;
  private boolean held;
  private long movedNanos;

  /** The true time is shown next: the file is closed, or something else has changed it. */
  public void release() {
    shown = null;
    held = false;
  }

  Time show(Time actual, long nowNanos) {
    if (shown == null) {
      shown = actual;
    } else if (!shown.equals(actual) && (!held || nowNanos - movedNanos >= HOLD.toNanos())) {
      shown = actual;
      held = true;
      movedNanos = nowNanos;
    }
    return shown;
  }
}
