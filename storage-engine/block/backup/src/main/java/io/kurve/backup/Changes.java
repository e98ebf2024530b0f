package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.unit.Geometry;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What a backup of a snapshot has to read. It is complete before the upload starts, so that either
 * snapshot may be deleted during the upload.
 *
 * @param parent the backup that has all other blocks; empty: they are zeros
 * @param segments those with a change, by number
 */
record Changes(Optional<Manifest> parent, SortedMap<Integer, SegmentChanges> segments) {
  /** Further segments are rounded to whole ranges, whose bitmaps compress to very little. */
  private static final long MAX_EXACT_HEAP_BYTES = 32L << 20;

  private static final Set<ErrorCode> NO_PARENT =
      Set.of(ErrorCode.INVALID_ARGUMENT, ErrorCode.NOT_FOUND, ErrorCode.DATA_LOST);

  static Changes all(Snapshots snapshots, Workers workers, Snapshot snapshot) {
    return new Changes(Optional.empty(), between(snapshots, workers, snapshot, Optional.empty()));
  }

  /** Empty if the parent's snapshot is not an ancestor of this one, or is gone or damaged. */
  static Optional<Changes> since(
      Snapshots snapshots, Workers workers, Snapshot snapshot, Manifest parent) {
    SnapshotId earlier = parent.description().source().snapshot();
    if (earlier.equals(snapshot.id())) {
      return Optional.of(new Changes(Optional.of(parent), new TreeMap<>()));
    }
    return after(snapshots, workers, snapshot, earlier)
        .map(changed -> new Changes(Optional.of(parent), changed));
  }

  /** The changed segments. Empty in the same cases as {@link #since}. */
  static Optional<SortedMap<Integer, SegmentChanges>> after(
      Snapshots snapshots, Workers workers, Snapshot snapshot, SnapshotId earlier) {
    try {
      SortedMap<Integer, SegmentChanges> changed =
          between(snapshots, workers, snapshot, Optional.of(earlier));
      // Once a snapshot is deleted, folding hides what changed after it.
      var _ = await(snapshots.snapshotById(earlier));
      return Optional.of(changed);
    } catch (KurveException failure) {
      if (NO_PARENT.contains(failure.code())) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  private static SortedMap<Integer, SegmentChanges> between(
      Snapshots snapshots, Workers workers, Snapshot snapshot, Optional<SnapshotId> since) {
    SortedMap<Integer, SegmentChanges> found = new ConcurrentSkipListMap<>();
    AtomicLong heapBytes = new AtomicLong();
    workers.forEachIndex(
        Math.toIntExact(Math.ceilDiv(snapshot.sizeBytes(), Geometry.SEGMENT_BYTES)),
        segment -> {
          BitSet changed = blocks(snapshots.changedBlocks(snapshot.id(), since, segment));
          if (changed.isEmpty()) {
            return;
          }
          BitSet allocated =
              since.isEmpty()
                  ? changed
                  : blocks(snapshots.changedBlocks(snapshot.id(), Optional.empty(), segment));
          SegmentChanges changes =
              heapBytes.get() < MAX_EXACT_HEAP_BYTES
                  ? new SegmentChanges(changed, allocated)
                  : new SegmentChanges(
                      Bitmaps.wholeRanges(changed), Bitmaps.wholeRanges(allocated));
          heapBytes.addAndGet(changes.heapBytes());
          found.put(segment, changes);
        });
    return found;
  }

  private static BitSet blocks(CompletionStage<List<ByteRange>> ofOneSegment) {
    BitSet blocks = new BitSet();
    for (ByteRange range : await(ofOneSegment)) {
      int first = Math.toIntExact((range.offset() % Geometry.SEGMENT_BYTES) / Geometry.BLOCK_BYTES);
      blocks.set(first, first + Math.toIntExact(range.length() / Geometry.BLOCK_BYTES));
    }
    return blocks;
  }
}
