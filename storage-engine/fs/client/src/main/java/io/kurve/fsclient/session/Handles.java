package io.kurve.fsclient.session;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Posix;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.v1.Handle;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.InodeRef;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.Renew;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A mount's open files. A handle is the number of the request that opened it. */
public final class Handles {
  private final Session session;
  private final Ledger ledger;
  private final Inodes inodes;
  private final InstantSource clock;
  // Guarded by the ledger. For each running change of names, the position that was seen before it.
  private final List<Long> heldPositions = new ArrayList<>();
  private final AtomicInteger count = new AtomicInteger();

  public Handles(Session session, Ledger ledger, Inodes inodes, InstantSource clock) {
    this.clock = clock;
    this.session = session;
    this.ledger = ledger;
    this.inodes = inodes;
    ledger.state().handles().forEach(this::hold);
  }

  public int count() {
    return count.get();
  }

  /** What the session keeps alive (F18). */
  public Renew.Builder renewal() {
    synchronized (ledger) {
      long seen = heldPositions.stream().reduce(session.seenPosition(), Math::min);
      return Renew.newBuilder().setSeenPosition(seen).addAllOpenInodes(inodes.pinned());
    }
  }

  /** Needs a lease (F12). The caller has pinned the file, so a later removal spares it (F18). */
  public Optional<FileOperations.Opened> openAtOnce(long request, FileState file, int flags) {
    return inodes.leased(file.inode).map(current -> add(request, current, flags));
  }

  public FileOperations.Opened open(long request, FileState file, int flags) {
    return openAtOnce(request, file, flags).orElseGet(() -> openByCall(request, file, flags));
  }

  private FileOperations.Opened openByCall(long request, FileState file, int flags) {
    InodeRef.Builder inode = InodeRef.newBuilder().setInode(file.inode);
    FileRequest.Builder open = FileRequest.newBuilder();
    synchronized (ledger) {
      if (file.handles > 0) {
        open.setGetAttributes(inode);
      } else {
        open.setOpen(inode);
      }
    }
    return add(request, inodes.ask(open).getAttributes(), flags);
  }

  public FileOperations.Opened create(
      long request, Make make, int flags, Supplier<FileReply> change) {
    return holdingPosition(() -> {
      FileReply reply = change.get();
      if (reply.getErrno() != Errno.EEXIST.number() || Posix.isExclusive(flags)) {
        return add(request, ErrnoException.check(reply).getAttributes(), flags);
      }
      Attributes existing = reply.getAttributes();
      if (!Posix.mayOpen(existing, make, flags)) {
        throw new ErrnoException(Errno.ESTALE);
      }
      // The kernel may have pages of this file. Only a pinned file compares their version.
      return inodes.with(existing.getInode(), _ -> add(request, existing, flags));
    });
  }

  /**
   * Runs a change during which a file can be opened that no renewal has listed: a created file, or
   * a removed file whose lease ends only with the reply.
   */
  public <T> T holdingPosition(Supplier<T> change) {
    Long seen;
    synchronized (ledger) {
      seen = session.seenPosition();
      heldPositions.add(seen);
    }
    try {
      return change.get();
    } finally {
      synchronized (ledger) {
        heldPositions.remove(seen);
      }
    }
  }

  public Optional<Handle> find(long handle) {
    synchronized (ledger) {
      return ledger.state().handle(handle);
    }
  }

  public void release(long handle, FileState file) {
    synchronized (ledger) {
      Optional<Handle> open = find(handle);
      if (open.isPresent()) {
        ledger.record(LogEntry.newBuilder().setReleased(handle));
        file.handles--;
        file.cacheUse.count(open.get(), -1);
        file.readers -= open.get().getUpdatesAccessTime() ? 1 : 0;
        count.decrementAndGet();
        inodes.unpin(file);
      }
    }
  }

  private FileOperations.Opened add(long request, Attributes reply, int flags) {
    synchronized (ledger) {
      Attributes attributes = inodes.complete(reply);
      if (find(request).isEmpty()) {
        boolean direct =
            inodes.with(
                reply.getInode(),
                file -> file.cacheUse.opensDirect(flags, attributes, clock.instant()));
        Handle.Builder handle =
            Handle.newBuilder()
                .setHandle(request)
                .setInode(reply.getInode())
                .setWritable(Posix.writes(flags))
                .setAppends(Posix.appends(flags))
                .setDirect(direct)
                .setWriteOnly(!Posix.reads(flags))
                .setUpdatesAccessTime(Posix.updatesAccessTime(flags));
        ledger.record(LogEntry.newBuilder().setOpened(handle));
        hold(handle.build());
      }

      boolean keepPages = inodes.with(reply.getInode(), file -> file.pages.revalidate());
      return new FileOperations.Opened(
          request, attributes, keepPages, find(request).orElseThrow().getDirect());
    }
  }

  private void hold(Handle handle) {
    FileState file = inodes.pin(handle.getInode());
    file.handles++;
    file.cacheUse.count(handle, 1);
    file.readers += handle.getUpdatesAccessTime() ? 1 : 0;
    count.incrementAndGet();
  }
}
