package io.kurve.chunkserver.server;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.service.UnsafeRecovery;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.consensus.wal.GroupLog.HardState;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.consensus.wal.SharedWal;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Founds a copyset's next generation from the last replica of the one before.
 *
 * <pre>
 *   1 the rest of the old log is applied: nobody is left who could tell what was committed
 *   2 the new group's record, with this store as its only founder, and its log cut at that place
 *   3 one checkpoint: the control state goes from the old key to the new one, with all slots
 *   4 a tombstone for the old group
 * </pre>
 *
 * <p>A crash before 3 leaves the old replica whole, and a record of a group that has nothing; one
 * after 3 leaves an old record without a state. {@link #settle} removes whichever it is.
 */
final class LastReplica implements UnsafeRecovery {
  private final Membership alone;
  private final SharedWal wal;
  private final ChunkStore chunks;

  LastReplica(ReplicaId self, SharedWal wal, ChunkStore chunks) {
    this.alone = Membership.ofVoters(List.of(self));
    this.wal = wal;
    this.chunks = chunks;
  }

  @Override
  public void bootstrap(CopysetKey old, CopysetKey next, CopysetStateMachine last) {
    GroupLog log = wal.group(old).orElseThrow();
    for (long index = last.applied().index() + 1; index <= log.lastIndex(); index++) {
      apply(log.read(index).orElseThrow(), last);
    }
    LogPosition at = last.applied();
    GroupLog fresh = wal.bootstrap(next, alone);
    long term = Math.max(log.hardState().term(), at.term());
    if (fresh.hardState().term() < term) {
      fresh.saveHardState(new HardState(term, Optional.empty()));
    }
    fresh.reset(at);
    Set<Slot> unused = new HashSet<>(last.slots());
    CopysetControl control = last.handOver(next, alone);
    chunks.checkpoint(List.of(control), Set.of(old));
    unused.removeIf(slot -> control.slots().contains(renamed(slot, next)));
    unused.forEach(chunks::free);
    wal.purge(old);
  }

  private static Slot renamed(Slot slot, CopysetKey owner) {
    return new Slot(slot.number(), slot.generation(), slot.address(), owner);
  }

  /** Changes of members that were under way are void, whatever they were. */
  private void apply(LogRecord record, CopysetStateMachine last) {
    LogPosition at = new LogPosition(record.term(), record.index());
    if (record.kind() == LogRecord.Kind.DATA && record.payload().hasRemaining()) {
      var unused = last.apply(at, record.payload());
    } else {
      last.advance(at, alone);
    }
  }

  /** Ends what a crash has cut off, one way or the other; before any replica runs. */
  void settle() {
    for (CopysetKey next : wal.groups()) {
      if (wal.initialMembers(next).filter(alone::equals).isPresent()) {
        wal.groups().stream()
            .filter(old -> old.id().equals(next.id()))
            .filter(old -> old.generation().compareTo(next.generation()) < 0)
            .forEach(old -> wal.purge(chunks.controls().containsKey(next) ? old : next));
      }
    }
  }
}
