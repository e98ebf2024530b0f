package io.kurve.metaserver.namespace;

import io.kurve.core.failure.Errno;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.Lock;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.LocksRecord;
import io.kurve.metaserver.records.v1.LocksRecord.Held;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fcntl and flock locks, as one session uses them. A lock counts only while its session exists,
 * so the transaction that fences a session frees all its locks without visiting them (F17).
 */
record Locks(Records records, Admission admission, Liveness liveness, long session) {
  private static final Logger LOG = LoggerFactory.getLogger(Locks.class);

  private static final int LOCKS_PER_FILE = 4096;

  FileReply.Builder test(Lock request) {
    Lock wanted = validated(request);
    FileReply.Builder reply = FileReply.newBuilder();
    read(wanted.getInode()).stream()
        .filter(held -> conflicts(held, wanted))
        .min(Comparator.comparingLong(held -> held.getLock().getFirst()))
        .ifPresent(held -> reply.setConflict(asSeenByCaller(held)));
    return reply;
  }

  /** On another host, the holder's process id would name an unrelated process. */
  private Lock asSeenByCaller(Held held) {
    return hostOf(held.getSession()).equals(hostOf(session))
        ? held.getLock()
        : held.getLock().toBuilder().clearPid().build();
  }

  private String hostOf(long id) {
    return records.session(id).orElseThrow().getMount().getHost();
  }

  FileReply.Builder lock(Lock request) {
    Lock wanted = validated(request);
    Inode inode = Inodes.require(records, wanted.getInode());
    List<Held> locks = read(inode.id());
    List<Long> holders =
        locks.stream()
            .filter(held -> conflicts(held, wanted))
            .map(Held::getSession)
            .distinct()
            .toList();
    if (!holders.stream().allMatch(holder -> holder != session && liveness.mayLoseLocks(holder))) {
      if (wanted.getFlock()) {
        // As in Linux: otherwise two holders that both convert would wait for each other.
        write(inode.id(), without(locks, wanted));
      }
      return Refusals.reply(Errno.EAGAIN);
    }
    locks.removeIf(held -> holders.contains(held.getSession()));
    Lock joined = joined(locks, wanted);
    List<Held> after = without(locks, joined);
    after.add(Held.newBuilder().setSession(session).setLock(joined).build());
    write(inode.id(), after);
    for (long holder : holders) {
      SessionRecord fenced = records.session(holder).orElseThrow();
      admission.fence(fenced);
      records
          .transaction()
          .whenApplied(() ->
              LOG.warn(
                  "Fenced session {} of unresponsive host {}, because another mount needs its lock",
                  holder,
                  fenced.getMount().getHost()));
    }
    return Inodes.reply(inode);
  }

  FileReply.Builder unlock(Lock request) {
    Lock range = validated(request);
    records.transaction().useReserve();
    write(range.getInode(), without(read(range.getInode()), range));
    return FileReply.newBuilder();
  }

  private static Lock validated(Lock lock) {
    Lock.Builder valid = lock.toBuilder();
    if (lock.getFlock()) {
      valid.setFirst(0).setLast(Long.MAX_VALUE);
    } else if (lock.getLast() < 0) {
      valid.setLast(Long.MAX_VALUE);
    }
    Refusals.when(Errno.EINVAL, valid.getFirst() < 0 || valid.getLast() < valid.getFirst());
    return valid.build();
  }

  private boolean conflicts(Held held, Lock wanted) {
    Lock lock = held.getLock();
    return lock.getFlock() == wanted.getFlock()
        && !isOwn(held, wanted)
        && (lock.getExclusive() || wanted.getExclusive())
        && overlaps(lock, wanted);
  }

  private boolean isOwn(Held held, Lock lock) {
    return held.getSession() == session
        && held.getLock().getOwner() == lock.getOwner()
        && held.getLock().getFlock() == lock.getFlock();
  }

  private static boolean overlaps(Lock one, Lock other) {
    return one.getFirst() <= other.getLast() && other.getFirst() <= one.getLast();
  }

  /** Extends the range over the owner's locks of the same kind that it touches. */
  private Lock joined(List<Held> locks, Lock wanted) {
    Lock.Builder joined = wanted.toBuilder();
    for (Held held : locks) {
      Lock lock = held.getLock();
      if (isOwn(held, wanted)
          && lock.getExclusive() == wanted.getExclusive()
          && lock.getFirst() - 1 <= wanted.getLast()
          && wanted.getFirst() - 1 <= lock.getLast()) {
        joined.setFirst(Math.min(joined.getFirst(), lock.getFirst()));
        joined.setLast(Math.max(joined.getLast(), lock.getLast()));
      }
    }
    return joined.build();
  }

  private List<Held> without(List<Held> locks, Lock range) {
    List<Held> kept = new ArrayList<>();
    for (Held held : locks) {
      Lock lock = held.getLock();
      if (!isOwn(held, range) || !overlaps(lock, range)) {
        kept.add(held);
        continue;
      }
      if (lock.getFirst() < range.getFirst()) {
        kept.add(held.toBuilder().setLock(lock.toBuilder().setLast(range.getFirst() - 1)).build());
      }
      if (lock.getLast() > range.getLast()) {
        kept.add(held.toBuilder().setLock(lock.toBuilder().setFirst(range.getLast() + 1)).build());
      }
    }
    return kept;
  }

  private List<Held> read(long inode) {
    List<Held> locks =
        new ArrayList<>(records.split(Table.LOCKS.key(inode), LocksRecord.parser()).getLocksList());
    Map<Long, Boolean> fenced = new HashMap<>();
    locks.removeIf(held ->
        fenced.computeIfAbsent(held.getSession(), id -> !records.has(Table.SESSIONS.key(id))));
    return locks;
  }

  private void write(long inode, List<Held> locks) {
    Refusals.when(Errno.ENOLCK, locks.size() > LOCKS_PER_FILE);
    records.putSplit(
        Table.LOCKS.key(inode), LocksRecord.newBuilder().addAllLocks(locks).build().toByteString());
  }
}
