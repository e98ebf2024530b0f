package io.kurve.fsclient.session;

import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.PendingFile;
import java.util.zip.CRC32C;

/**
 * A slice on its way from {@code write} to its commit. Guarded by the ledger.
 *
 * <pre>
 * OPEN ──► SEALED ──► UPLOADING ──► SETTLED
 * </pre>
 */
public final class PendingSlice {
  public enum Stage {
    OPEN,
    SEALED,
    UPLOADING,
    SETTLED
  }

  /** How the slice's bytes reach the file system. Only a decided slice joins a batch. */
  public enum Delivery {
    UNDECIDED,
    INLINE,
    STORED
  }

  public final LoggedSlice logged;
  public final PendingFile content;
  public final long begunNanos;

  /** The running checksum of the last part. Only the file's writer uses it. */
  public final CRC32C checksum;

  public Stage stage = Stage.OPEN;

  public Delivery delivery = Delivery.UNDECIDED;

  /** The slice is committed, and the file has got the slice's times. */
  public volatile boolean timesApplied;

  /** A writer is appending. If the slice is sealed meanwhile, its upload waits for the writer. */
  public boolean appending;

  public boolean synced;

  /** What the cache's limit counts for the slice. Encryption adds to each write. */
  public long storedBytes;

  /** The slice ends in what may be the start of a split append, so sealing waits for the rest. */
  public boolean awaitsRest;

  private boolean sealDeferred;

  public PendingSlice(LoggedSlice logged, PendingFile content, CRC32C checksum, long begunNanos) {
    this.logged = logged;
    this.content = content;
    this.checksum = checksum;
    this.begunNanos = begunNanos;
  }

  public void stopAwaitingRest() {
    awaitsRest = false;
    if (sealDeferred) {
      seal();
    }
  }

  public void seal() {
    if (awaitsRest) {
      sealDeferred = true;
    } else if (stage == Stage.OPEN) {
      stage = Stage.SEALED;
    }
  }

  public boolean isSettled() {
    return stage == Stage.SETTLED;
  }
}
