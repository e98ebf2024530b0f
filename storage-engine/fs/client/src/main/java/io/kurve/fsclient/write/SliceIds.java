package io.kurve.fsclient.write;

import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.v1.Named;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** Gives sealed slices their ids, from ranges that the metaserver allocates. */
public final class SliceIds {
  private final Session session;
  private final Ledger ledger;
  private final ReentrantLock naming = new ReentrantLock();
  // Written under both locks. A successor begins a new range, so no id is given twice (F8).
  private SliceIdRange range = SliceIdRange.getDefaultInstance();
  private long next;

  public SliceIds(Session session, Ledger ledger) {
    this.session = session;
    this.ledger = ledger;
  }

  /** Logs a new id for the slice. */
  SliceId name(long slice) {
    return take(id ->
        ledger.record(
            LogEntry.newBuilder().setNamed(Named.newBuilder().setSlice(slice).setId(id))));
  }

  /** Needs no log entry: the original's lower id holds {@link #settledBelow} back. */
  SliceId nameCopy() {
    return take(_ -> {});
  }

  private SliceId take(Consumer<SliceId> underLedger) {
    naming.lock();
    try {
      if (next == range.getFirst() + range.getCount()) {
        FileRequest.Builder allocate =
            FileRequest.newBuilder().setAllocateSliceIds(Empty.getDefaultInstance());
        SliceIdRange allocated =
            ErrnoException.check(session.changeRepeatably(allocate)).getSliceIds();
        synchronized (ledger) {
          range = allocated;
          next = allocated.getFirst();
        }
      }
      synchronized (ledger) {
        SliceId id = SliceId.newBuilder().setId(next++).setToken(range.getToken()).build();
        underLedger.accept(id);
        return id;
      }
    } finally {
      naming.unlock();
    }
  }

  /** The session will commit no slice with a lower id. */
  public long settledBelow() {
    synchronized (ledger) {
      return ledger.state().slices().stream()
          .flatMap(slice -> slice.id().stream())
          .mapToLong(SliceId::getId)
          .reduce(next, Math::min);
    }
  }
}
