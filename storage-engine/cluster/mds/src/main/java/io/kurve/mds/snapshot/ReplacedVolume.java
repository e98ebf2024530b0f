package io.kurve.mds.snapshot;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.space.UnusedChunks;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A volume that a rollback is about to replace, and the space that it passes on (ADR 223). A volume
 * without snapshots is purged, and passes all its reservations on.
 */
record ReplacedVolume(LeaderContext context, VolumeId id, UnusedChunks.Found found) {

  static CompletionStage<ReplacedVolume> survey(
      LeaderContext context, UnusedChunks unusedChunks, VolumeId id) {
    CompletionStage<UnusedChunks.Found> survey =
        context.table(SnapshotTable.class).hasSnapshots(id)
            ? unusedChunks.survey(id)
            : CompletableFuture.completedStage(UnusedChunks.Found.NOTHING);
    return survey.thenApply(found -> new ReplacedVolume(context, id, found));
  }

  /** What stays for the volume's snapshots. */
  long keptBytes(VolumeRecord record) {
    return hasSnapshots()
        ? context.table(VolumeTable.class).describe(record).mappedBytes() - found.bytes()
        : 0;
  }

  /** See {@link CloneBuilder.Start#freedBytes}. */
  long freedBytes(Volumes volumes) {
    return context
        .table(VolumeTable.class)
        .volume(id)
        .map(record -> volumes.space(record.pool()).freedByRollback(record, keptBytes(record)))
        .orElse(0L);
  }

  /** See {@link CloneBuilder.Start#inherited}. */
  BitSet inherited(SegmentMap segment) {
    SegmentRecord freed = context.table(VolumeTable.class).segmentsOf(id).get(segment.index());
    BitSet places = new BitSet();
    if (freed != null && freed.map().copysets().equals(segment.copysets())) {
      places.set(0, segment.copysets().size());
    }
    if (hasSnapshots()) {
      places.and(found.unused().getOrDefault(segment.index(), new BitSet()));
    }
    return places;
  }

  private boolean hasSnapshots() {
    return context.table(SnapshotTable.class).hasSnapshots(id);
  }
}
