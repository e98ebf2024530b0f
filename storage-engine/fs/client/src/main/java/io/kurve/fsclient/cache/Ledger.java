package io.kurve.fsclient.cache;

import io.kurve.core.failure.Errno;
import io.kurve.core.security.DataKey;
import io.kurve.core.time.SystemRandom;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.v1.LogEntry;
import java.io.IOException;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A mount's state together with its write log. <b>Its monitor is the mount's one lock</b>: it
 * guards this state and what the other classes keep in memory, and is never held across a remote
 * call.
 */
public final class Ledger {
  private final MountFolder folder;
  private final Lifetime lifetime;
  private final MountState state;
  private final WriteLog log;

  public Ledger(
      MountFolder folder, WriteLog.Content content, Optional<DataKey> key, Lifetime lifetime)
      throws IOException {
    this.folder = folder;
    this.lifetime = lifetime;
    this.state = new MountState(content.entries());
    this.log =
        new WriteLog(
            folder.path(), content.generation(), state.snapshot(), key, new SystemRandom());
    lifetime.whenEnded(this::close);
  }

  /** The caller holds the monitor while it uses the state. */
  public MountState state() {
    return state;
  }

  public synchronized void record(LogEntry.Builder builder) {
    lifetime.check();
    LogEntry entry = builder.build();
    state.apply(entry);
    if (!log.append(entry)) {
      try {
        log.roll(state.snapshot());
      } catch (IOException e) {
        lifetime.fail(Folders.failure(folder.path(), e).oneLine());
        lifetime.check();
      }
    }
  }

  public void sync() throws IOException {
    log.sync();
  }

  /** The condition is evaluated under the monitor, after each {@link #wake}. */
  public synchronized void await(BooleanSupplier condition) {
    lifetime.check();
    while (!condition.getAsBoolean()) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ErrnoException(Errno.EINTR);
      }
      lifetime.check();
    }
  }

  public synchronized void wake() {
    notifyAll();
  }

  public synchronized void close() {
    log.close();
    notifyAll();
  }
}
