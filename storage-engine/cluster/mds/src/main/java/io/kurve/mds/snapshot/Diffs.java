package io.kurve.mds.snapshot;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.ByteRange;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Asks the copysets of a segment what changed between two snapshots. */
final class Diffs {
  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final CopysetCalls calls;

  Diffs(LeaderContext context, Catalog catalog, CopysetCalls calls) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.calls = calls;
  }

  private record Query(
      Origin snapshot, Optional<Origin> since, long segmentIndex, Set<CopysetId> copysets) {}

  CompletionStage<List<ByteRange>> changedBlocks(
      SnapshotId snapshot, Optional<SnapshotId> since, long segmentIndex) {
    Supplier<CompletionStage<Query>> plan =
        () -> context.gate().read(() -> plan(snapshot, since, segmentIndex));
    return plan.get()
        .thenCompose(query -> {
          CompletionStage<List<ByteRange>> ranges = ask(query);
          // A delete or flatten in the meantime explains a failure, and makes an answer unreliable.
          return ranges
              .handle((_, _) -> query)
              .thenCompose(_ -> plan.get())
              .thenCompose(_ -> ranges);
        });
  }

  private Query plan(SnapshotId id, Optional<SnapshotId> sinceId, long segmentIndex) {
    SnapshotRecord snapshot = catalog.byId(id);
    Optional<SnapshotRecord> since = sinceId.map(catalog::byId);
    catalog.requireReadable(snapshot);
    since.ifPresent(earlier -> {
      catalog.requireReadable(earlier);
      requireDescent(snapshot, earlier);
    });
    long segments = Math.ceilDiv(snapshot.content().sizeBytes(), Geometry.SEGMENT_BYTES);
    if (segmentIndex < 0 || segmentIndex >= segments) {
      throw VolumeRules.invalid(
          "segment " + segmentIndex + " is not in snapshot " + catalog.fullName(snapshot),
          "ask for a segment from 0 to " + (segments - 1));
    }
    return new Query(
        snapshot.asOrigin(),
        // Without the segment, the earlier snapshot has zeros there, and the copysets may not know
        // it.
        since
            .filter(earlier -> segment(earlier, segmentIndex).isPresent())
            .map(SnapshotRecord::asOrigin),
        segmentIndex,
        new TreeSet<>(segment(snapshot, segmentIndex).map(SegmentMap::copysets).orElse(List.of())));
  }

  private Optional<SegmentMap> segment(SnapshotRecord snapshot, long index) {
    return Optional.ofNullable(volumeTable.segmentsOf(snapshot.volume()).get(index))
        .map(SegmentRecord::map)
        .filter(snapshot::includes);
  }

  private void requireDescent(SnapshotRecord snapshot, SnapshotRecord earlier) {
    Optional<Origin> ancestor = Optional.of(snapshot.asOrigin());
    while (ancestor.isPresent() && !ancestor.get().volume().equals(earlier.volume())) {
      ancestor =
          snapshotTable
              .asClone(ancestor.get().volume())
              .filter(clone -> clone.phase() == CloneRecord.Phase.READY)
              .map(CloneRecord::origin);
    }
    if (ancestor.filter(found -> found.epoch() >= earlier.epoch()).isEmpty()) {
      throw VolumeRules.invalid(
          "snapshot "
              + catalog.fullName(snapshot)
              + " does not descend from "
              + catalog.fullName(earlier),
          "compare with an earlier snapshot of the same volume that no rollback or flatten separates from it");
    }
  }

  private CompletionStage<List<ByteRange>> ask(Query query) {
    ChunkserverCommands commands = context.ports().commands();
    return CopysetCalls.all(
            query.copysets().stream()
                .filter(copyset -> !calls.isDead(copyset))
                .map(copyset ->
                    calls.query(
                        copyset,
                        (target, _, key) ->
                            commands.changedBlocks(
                                target,
                                key,
                                query.snapshot(),
                                query.since(),
                                query.segmentIndex()))))
        .thenApply(answers -> merge(answers.stream().flatMap(answer -> answer.value().stream())));
  }

  private static List<ByteRange> merge(Stream<ByteRange> ranges) {
    List<ByteRange> merged = new ArrayList<>();
    for (ByteRange range : ranges.sorted(Comparator.comparingLong(ByteRange::offset)).toList()) {
      if (merged.isEmpty() || merged.getLast().end() < range.offset()) {
        merged.add(range);
      } else {
        ByteRange last = merged.removeLast();
        merged.add(new ByteRange(last.offset(), Math.max(last.end(), range.end()) - last.offset()));
      }
    }
    return List.copyOf(merged);
  }
}
