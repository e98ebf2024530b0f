package io.kurve.mds.snapshot;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.AttachmentsRecord;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.Grants;
import io.kurve.mds.volume.PoolSpaces;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeKeyRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Creates one volume that shows a snapshot: a clone, a reader, or the result of a rollback.
 *
 * <pre>
 *   (1) one transaction: a volume with an internal name, in the phase MAPPING; it pins the snapshot
 *   (2) some segments at a time: new chunk ids in the origin's copysets
 *   (3) the copysets learn the origin, so that a recovery finds even a clone that is never written
 *   (4) one transaction: the volume is READY and gets its name
 * </pre>
 *
 * A copyset can't tell that a segment of a clone is missing, so nobody can open the volume before
 * (4). The caller must have the turn of the snapshot's volume.
 */
final class CloneBuilder {
  /** Below the number of writes that a transaction takes. */
  private static final int SEGMENTS_AT_ONCE = 100;

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final CopysetCalls calls;
  private final Grants grants;
  private final PoolSpaces spaces;

  CloneBuilder(
      LeaderContext context,
      Catalog catalog,
      CopysetCalls calls,
      Grants grants,
      PoolSpaces spaces) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.calls = calls;
    this.grants = grants;
    this.spaces = spaces;
  }

  /** What differs between clones, readers and rollbacks. The methods run inside decisions. */
  interface Start {
    /** For messages, such as "clone db2". */
    String subject();

    /** The snapshot to show. */
    SnapshotRecord origin();

    /** Checks the request, and returns the volume's record for the time until it is finished. */
    VolumeRecord begin(VolumeId id, SnapshotRecord origin);

    /** Whether the copy of this segment of the origin needs free space. */
    boolean needsSpace(SegmentMap segment);

    /** The places in such a copy whose reservations come from a volume that the clone replaces. */
    default BitSet inherited(SegmentMap segment) {
      return new BitSet();
    }

    /** How much less the pool's other volumes count once the clone is finished. */
    default long freedBytes() {
      return 0;
    }
  }

  /** For a volume that is finished alone. */
  interface Plan extends Start {
    /** Checks the request again, and returns the changes that hand the volume to its user. */
    List<Change> finish(VolumeRecord volume, SnapshotRecord origin);

    /** Whether the volume may skip the recycle bin until a host opens it for writing. */
    default boolean startsUnchanged() {
      return false;
    }
  }

  CompletionStage<Volume> build(Plan plan) {
    return prepare(plan)
        .thenCompose(clone -> context.gate().write(() -> decideFinish(plan, clone)));
  }

  /** Steps 1 to 3. */
  CompletionStage<CloneRecord> prepare(Start plan) {
    Set<VolumeId> proposed = new TreeSet<>();
    return context
        .gate()
        .write(() -> decideBegin(plan, proposed))
        .thenCompose(clone ->
            map(plan, clone)
                .thenCompose(
                    _ -> grants.ensureSoon(clone.volume(), volumeTable.everGranted(clone.volume())))
                .thenApply(_ -> clone));
  }

  /**
   * @param proposed the ids of earlier runs of this decision, whose outcome was unknown
   */
  private Decision<CloneRecord> decideBegin(Start plan, Set<VolumeId> proposed) {
    Optional<CloneRecord> begun =
        proposed.stream().flatMap(id -> snapshotTable.asClone(id).stream()).findFirst();
    if (begun.isPresent()) {
      return Decision.reply(begun.get());
    }
    catalog.requireFormat();
    SnapshotRecord origin = plan.origin();
    catalog.requireReadable(origin);
    Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
    VolumeRecord volume = plan.begin(new VolumeId(id.first()), origin);
    calls.requireQuorums(plan.subject() + " can't begin", volumeTable.copysetsIn(origin));
    reserve(plan, volume, volumeTable.segmentsIn(origin, 0).toList(), volume.sizeBytes());
    proposed.add(volume.id());

    CloneRecord clone = new CloneRecord(volume.id(), origin.asOrigin(), CloneRecord.Phase.MAPPING);
    List<Change> changes = new ArrayList<>(id.changes());
    changes.add(new Change.Put(volume));
    changes.add(new Change.Put(clone));
    // The clone reads its origin's blocks, so it needs the same key.
    volumeTable
        .keyOf(origin.volume())
        .ifPresent(key -> changes.add(new Change.Put(new VolumeKeyRecord(volume.id(), key))));
    // The first grant takes its revision from this record.
    changes.add(new Change.Put(new AttachmentsRecord(volume.id(), List.of())));
    return new Decision<>(changes, () -> clone);
  }

  private CompletionStage<Void> map(Start plan, CloneRecord clone) {
    return context
        .gate()
        .write(() -> decideMap(plan, clone))
        .thenCompose(more -> more ? map(plan, clone) : CompletableFuture.completedStage(null));
  }

  private Decision<Boolean> decideMap(Start plan, CloneRecord clone) {
    VolumeRecord volume = unfinished(plan.subject(), clone);
    SortedMap<Long, SegmentRecord> mapped = volumeTable.segmentsOf(volume.id());
    List<SegmentMap> next =
        volumeTable
            .segmentsIn(snapshotTable.originOf(clone), mapped.isEmpty() ? 0 : mapped.lastKey() + 1)
            .limit(SEGMENTS_AT_ONCE)
            .toList();
    if (next.isEmpty()) {
      return Decision.reply(false);
    }
    reserve(plan, volume, next, 0);
    Ids.Taken ids = context.ids().take(IdKind.GENERAL, next.size() * Geometry.CHUNKS_PER_SEGMENT);
    List<Change> changes = new ArrayList<>(ids.changes());
    long firstChunk = ids.first();
    for (SegmentMap segment : next) {
      changes.add(
          new Change.Put(
              new SegmentRecord(
                  new SegmentMap(
                      volume.id(), segment.index(), new ChunkId(firstChunk), segment.copysets()))));
      firstChunk += Geometry.CHUNKS_PER_SEGMENT;
    }
    return new Decision<>(
        changes,
        () -> {
          // Counted twice, these chunks would take the space of the following segments.
          next.forEach(segment ->
              volumeTable.release(volume.id(), segment.index(), plan.inherited(segment)));
          return true;
        });
  }

  private void reserve(
      Start plan, VolumeRecord volume, List<SegmentMap> segments, long addedBytes) {
    long chunks = volume.sizeBytes() / Geometry.CHUNK_BYTES;
    spaces
        .allocator(volume.pool())
        .reserve(
            plan.subject(),
            segments.stream()
                .filter(plan::needsSpace)
                .flatMap(segment -> toReserve(segment, chunks, plan.inherited(segment)))
                .toList(),
            addedBytes - plan.freedBytes());
  }

  private static Stream<CopysetId> toReserve(SegmentMap segment, long endChunk, BitSet inherited) {
    long chunks = endChunk - segment.index() * Geometry.CHUNKS_PER_SEGMENT;
    return IntStream.range(0, Math.clamp(chunks, 0, segment.copysets().size()))
        .filter(place -> !inherited.get(place))
        .mapToObj(segment.copysets()::get);
  }

  private Decision<Volume> decideFinish(Plan plan, CloneRecord clone) {
    Supplier<Volume> result =
        () -> volumeTable.describe(volumeTable.volume(clone.volume()).orElseThrow());
    if (isFinished(clone)) {
      return Decision.reply(result.get());
    }
    VolumeRecord volume = unfinished(plan.subject(), clone);
    SnapshotRecord origin = snapshotTable.originOf(clone);
    catalog.requireReadable(origin);
    List<Change> changes = new ArrayList<>(plan.finish(volume, origin));
    changes.add(
        new Change.Put(clone.in(CloneRecord.Phase.READY).withUnchanged(plan.startsUnchanged())));
    return new Decision<>(changes, result);
  }

  boolean isFinished(CloneRecord clone) {
    return snapshotTable
        .asClone(clone.volume())
        .filter(now -> now.phase() != CloneRecord.Phase.MAPPING)
        .isPresent();
  }

  VolumeRecord unfinished(String subject, CloneRecord clone) {
    return volumeTable
        .volume(clone.volume())
        .filter(volume -> volume.state() == Volume.State.ACTIVE)
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.UNAVAILABLE,
                subject + " was deleted before it was complete",
                "try again"));
  }
}
