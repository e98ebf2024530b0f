package io.kurve.metaserver.tree;

import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.memory.MemtableBudget;
import io.kurve.metaserver.store.Overlay;
import io.kurve.metaserver.store.SortedView;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a store holds, in three layers, and when the upper ones move down.
 *
 * <pre>
 * active memtable    takes the writes
 * frozen memtable    is being merged by a checkpoint
 * tree               as the superblocks have it
 * </pre>
 */
final class Contents {
  /** So that an idle file system keeps nothing in the heap. */
  private static final Duration LONGEST_WITHOUT_CHECKPOINT = Duration.ofMinutes(1);

  private final Checkpoint.Parts parts;
  private final Journal journal;
  private final int checkpointKeys;
  private final MemtableBudget.Account heap;

  /** Also runs when a checkpoint stalls on damage. */
  private final Runnable afterCheckpoint;

  private Superblock superblock;
  private byte[] record;
  private Memtable active;
  private @Nullable Checkpoint checkpoint;
  private EventLoop.@Nullable Timer timer;

  Contents(
      Checkpoint.Parts parts,
      Journal journal,
      Recovery.Found found,
      int checkpointKeys,
      MemtableBudget.Account heap,
      Runnable afterCheckpoint) {
    this.parts = parts;
    this.journal = journal;
    this.checkpointKeys = checkpointKeys;
    this.heap = heap;
    this.afterCheckpoint = afterCheckpoint;
    this.superblock = found.superblock();
    this.record = superblock.record();
    this.active = found.replay().writes();
    parts.lifetime().atEnd(this::cancelTimer);
    parts.lifetime().atEnd(() -> heap.set(0));
  }

  SortedView view(PageReader reader) {
    SortedView below =
        checkpoint == null
            ? new TreeView(reader, superblock.root())
            : new Overlay(
                new TreeView(reader, checkpoint.published().root()),
                checkpoint.memtable().writes());
    return new Overlay(below, active.writes());
  }

  Memtable.Puts unmergedPuts() {
    return checkpoint == null ? active.puts() : active.puts().plus(checkpoint.memtable().puts());
  }

  boolean isMerged() {
    return checkpoint == null && active.writes().isEmpty();
  }

  /** If not, a checkpoint must end first. */
  boolean accepts(byte[] encodedWrites) {
    return active.writes().size() < 2 * checkpointKeys
        && heap.acceptsWrites()
        && journal.hasSpaceFor(encodedWrites.length);
  }

  void apply(Map<byte[], Optional<byte[]>> writes, byte[] encodedWrites) {
    writes.forEach(active::write);
    journal.append(encodedWrites);
    accountHeap();
    checkpointIfDue();
  }

  void setRecord(byte[] newRecord) {
    record = newRecord;
    accountHeap();
    checkpointIfDue();
  }

  /** While this is present, the journal is not trimmed. */
  Optional<KurveException> damage() {
    return checkpoint == null ? Optional.empty() : checkpoint.damage();
  }

  boolean isCheckpointing() {
    return checkpoint != null;
  }

  private void accountHeap() {
    heap.set(active.heapBytes() + (checkpoint == null ? 0 : checkpoint.memtable().heapBytes()));
  }

  private void checkpointIfDue() {
    if (journal.needsCheckpoint()
        || heap.needsCheckpoint()
        || active.writes().size() >= checkpointKeys
        || !Arrays.equals(record, superblock.record())) {
      startCheckpoint();
    } else if (timer == null && !active.writes().isEmpty()) {
      timer =
          parts
              .loop()
              .schedule(
                  LONGEST_WITHOUT_CHECKPOINT,
                  () -> {
                    timer = null;
                    parts.lifetime().run(this::startCheckpoint);
                  });
    }
  }

  /** Without effect while a checkpoint runs. */
  void startCheckpoint() {
    if (checkpoint != null) {
      return;
    }
    cancelTimer();
    Checkpoint started = new Checkpoint(parts, superblock, active, journal.seal(), record);
    checkpoint = started;
    active = new Memtable();
    Lifetime lifetime = parts.lifetime();
    lifetime.after(
        journal.allWritten(),
        () ->
            lifetime.after(
                started.run(afterCheckpoint),
                () -> {
                  superblock = started.published();
                  checkpoint = null;
                  accountHeap();
                  journal.trim(superblock.replayFrom());
                  afterCheckpoint.run();
                  checkpointIfDue();
                }));
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
