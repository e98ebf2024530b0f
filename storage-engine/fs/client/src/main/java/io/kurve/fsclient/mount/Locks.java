package io.kurve.fsclient.mount;

import io.kurve.core.failure.Errno;
import io.kurve.core.time.Backoff;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Retries;
import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.v1.LockOwner;
import io.kurve.fsclient.v1.LogEntry;
import io.kurve.fsclient.write.Uploads;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * File locks. The metaserver holds them; the log only notes who may have some, so that closing a
 * file without locks costs nothing. A lock is given up only after the file's data is committed,
 * however long that takes (F12).
 */
final class Locks {
  private final Session session;
  private final Ledger ledger;
  private final Lifetime lifetime;
  private final Inodes inodes;
  private final Uploads uploads;
  // An unlock on this mount wakes the waiters for that inode at once.
  private final Map<CompletableFuture<Boolean>, Long> waiters = new ConcurrentHashMap<>();

  Locks(MountContext mount, Inodes inodes, Uploads uploads) {
    this.session = mount.session();
    this.ledger = mount.ledger();
    this.lifetime = mount.lifetime();
    this.inodes = inodes;
    this.uploads = uploads;
  }

  Optional<Lock> test(Lock lock) {
    FileReply reply = inodes.ask(FileRequest.newBuilder().setTestLock(lock));
    return reply.hasConflict() ? Optional.of(reply.getConflict()) : Optional.empty();
  }

  /** Returns false on a conflict. */
  boolean tryLock(long handle, FileState file, Lock lock) {
    LockOwner owner =
        LockOwner.newBuilder()
            .setInode(file.inode)
            .setOwner(lock.getOwner())
            .setFlock(lock.getFlock())
            .setHandle(handle)
            .build();
    if (!lock.getExclusive() && !owners(file, other -> isSame(other, owner)).isEmpty()) {
      // This may replace an exclusive lock, and so let readers in.
      uploads.drain(file);
    }
    FileReply reply;
    file.locking.lock();
    try {
      if (owners(file, owner::equals).isEmpty()) {
        ledger.record(LogEntry.newBuilder().setLocking(owner));
      }
      reply =
          inodes.learnFrom(() -> session.changeRepeatably(FileRequest.newBuilder().setLock(lock)));
    } finally {
      file.locking.unlock();
    }
    if (reply.getErrno() == Errno.EAGAIN.number()) {
      return false;
    }
    inodes.complete(ErrnoException.check(reply).getAttributes());
    // The previous holder may have changed any file (F22).
    inodes.forgetAllAttributes();
    session.leases().awaitEndedTerm();
    return true;
  }

  void await(long handle, FileState file, Lock lock, CompletionStage<?> interrupted) {
    CompletableFuture<?> interruption = interrupted.toCompletableFuture();
    AtomicReference<CompletableFuture<Boolean>> wakeUp =
        new AtomicReference<>(new CompletableFuture<>());
    var _ = interruption.thenRun(() -> wake(wakeUp));
    Backoff backoff = Retries.whileBusy();
    while (true) {
      CompletableFuture<Boolean> woken = new CompletableFuture<>();
      wakeUp.set(woken);
      waiters.put(woken, file.inode);
      try {
        if (tryLock(handle, file, lock)) {
          return;
        }
        if (interruption.isDone()) {
          throw new ErrnoException(Errno.EINTR);
        }
        lifetime.pause(backoff.next(), woken);
      } finally {
        waiters.remove(woken);
      }
    }
  }

  private static void wake(AtomicReference<CompletableFuture<Boolean>> wakeUp) {
    Objects.requireNonNull(wakeUp.get()).complete(true);
  }

  void unlock(FileState file, Lock lock) {
    uploads.drainWithoutLimit(file);
    ErrnoException.check(session.changeRepeatably(FileRequest.newBuilder().setUnlock(lock)));
    waiters.forEach((woken, inode) -> {
      if (inode == file.inode) {
        woken.complete(true);
      }
    });
  }

  /** Closing any descriptor of a file releases all fcntl locks that the process has on it. */
  void releaseOwner(FileState file, long lockOwner) {
    release(file, owners(file, owner -> !owner.getFlock() && owner.getOwner() == lockOwner));
  }

  /** flock and open file description locks end with their handle. */
  void releaseHandle(FileState file, long handle) {
    release(file, owners(file, owner -> owner.getHandle() == handle));
  }

  private void release(FileState file, List<LockOwner> owners) {
    for (LockOwner owner : owners) {
      Lock.Builder all =
          Lock.newBuilder()
              .setInode(file.inode)
              .setOwner(owner.getOwner())
              .setFlock(owner.getFlock())
              .setLast(Long.MAX_VALUE);
      file.locking.lock();
      try {
        unlock(file, all.build());
        ledger.record(LogEntry.newBuilder().setUnlocked(owner));
      } finally {
        file.locking.unlock();
      }
    }
  }

  private List<LockOwner> owners(FileState file, Predicate<LockOwner> wanted) {
    synchronized (ledger) {
      return ledger.state().lockOwners(file.inode).stream().filter(wanted).toList();
    }
  }

  private static boolean isSame(LockOwner a, LockOwner b) {
    return a.getOwner() == b.getOwner() && a.getFlock() == b.getFlock();
  }
}
