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

/**
 * What a backup of a snapshot has to read.
 *
 * @param parent the backup that has all other ranges; empty: they are zeros
 */
record Changes(Optional<Manifest> parent, BitSet ranges) {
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
      return Optional.of(new Changes(Optional.of(parent), new BitSet()));
    }
    try {
      BitSet ranges = between(snapshots, workers, snapshot, Optional.of(earlier));
      // Once a snapshot is deleted, folding hides what changed after it.
      var _ = await(snapshots.snapshotById(earlier));
      return Optional.of(new Changes(Optional.of(parent), ranges));
    } catch (KurveException failure) {
      if (NO_PARENT.contains(failure.code())) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  private static BitSet between(
      Snapshots snapshots, Workers workers, Snapshot snapshot, Optional<SnapshotId> since) {
    BitSet ranges = new BitSet();
    workers.forEachIndex(
        Math.toIntExact(Math.ceilDiv(snapshot.sizeBytes(), Geometry.SEGMENT_BYTES)),
        segment -> {
          List<ByteRange> changed = await(snapshots.changedBlocks(snapshot.id(), since, segment));
          synchronized (ranges) {
            for (ByteRange part : changed) {
              ranges.set(
                  Math.toIntExact(part.offset() / Place.RANGE_BYTES),
                  Math.toIntExact(Math.ceilDiv(part.end(), Place.RANGE_BYTES)));
            }
          }
        });
    return ranges;
  }
}
