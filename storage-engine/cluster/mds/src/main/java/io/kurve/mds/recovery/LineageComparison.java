package io.kurve.mds.recovery;

import io.kurve.core.id.ChunkId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.Lineage.Origin;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.recovery.Comparison.Finding;
import io.kurve.mds.recovery.Comparison.Step;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.CloneRecord.Phase;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotRecord.State;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/**
 * The part of a {@link Comparison} that is about snapshots and clones (rule 48).
 *
 * <pre>
 *   in the image        in copysets                     is then
 *   any epoch           a higher epoch                  that epoch, so that none is used twice
 *   no snapshot         listed                          a snapshot "recovered-ID"
 *   no snapshot         listed, but not cut everywhere  the same, marked as damaged
 *   no snapshot         listed, beside dead copysets    the same, marked as damaged
 *   being taken         cut everywhere                  ready
 *   a snapshot          dropped in one of them          dropping; hidden if a clone names it
 *   no origin           an origin                       a clone with all segments of its origin
 *   an origin           none has it any more            flattened
 *   a reader                                            deleting
 * </pre>
 */
final class LineageComparison {
  private final ClusterTable clusterTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Instant now;
  private final IntToLongFunction newIds;
  private final NavigableMap<VolumeId, Told> volumes = new TreeMap<>();

  /** What the copysets have been told about one volume. */
  private static final class Told {
    final List<Lineage> lineages = new ArrayList<>();

    /** The snapshots that clones name as their origin. */
    final NavigableSet<Long> needed = new TreeSet<>();

    /** The lowest epoch among the copysets that hold chunks of the volume. */
    long lowestEpoch = Long.MAX_VALUE;
  }

  /**
   * @param newIds takes a number of consecutive ids, and returns the first
   */
  LineageComparison(Image image, Survey survey, Instant now, IntToLongFunction newIds) {
    this.clusterTable = image.table(ClusterTable.class);
    this.snapshotTable = image.table(SnapshotTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.now = now;
    this.newIds = newIds;
    survey.volumes().forEach(this::add);
  }

  private void add(VolumeId volume, Survey.Held held) {
    told(volume).lineages.addAll(held.lineages);
    told(volume).lowestEpoch = held.lowestEpoch;
    if (!held.destroyed) {
      held.lineages.stream()
          .flatMap(lineage -> lineage.origin().stream())
          .forEach(origin -> told(origin.volume()).needed.add(origin.epoch()));
    }
  }

  private Told told(VolumeId volume) {
    return volumes.computeIfAbsent(volume, _ -> new Told());
  }

  /** Whether the volume has snapshots or an origin, and so has content even without chunks. */
  boolean hasHistory(VolumeId volume) {
    return !epochs(volume).isEmpty()
        || told(volume).lineages.stream().anyMatch(lineage -> lineage.origin().isPresent());
  }

  private NavigableSet<Long> epochs(VolumeId volume) {
    NavigableSet<Long> epochs = new TreeSet<>(told(volume).needed);
    told(volume).lineages.forEach(lineage -> epochs.addAll(lineage.snapshots()));
    return epochs;
  }

  /** As the copysets say; as the image says if no copyset knows the volume. */
  Optional<Origin> origin(VolumeId volume) {
    List<Lineage> lineages = told(volume).lineages;
    return lineages.isEmpty()
        ? snapshotTable.asClone(volume).map(CloneRecord::origin)
        : lineages.stream().flatMap(lineage -> lineage.origin().stream()).findFirst();
  }

  /** Valid once the origin's volume has no steps left. */
  Optional<SnapshotRecord> originRecord(VolumeId volume) {
    return origin(volume)
        .flatMap(snapshotTable::snapshot)
        .filter(snapshot -> snapshot.state() != State.DROPPING);
  }

  /** Where the volume's chunks of this segment must lie to see its origin's. */
  Optional<SegmentMap> inherited(VolumeId volume, long segment) {
    return originRecord(volume)
        .flatMap(origin -> volumeTable.segmentsIn(origin, segment).findFirst())
        .filter(found -> found.index() == segment);
  }

  /**
   * The next changes for a volume whose own record and written segments are correct. Snapshots come
   * last, because a snapshot includes only the segments with ids below its own.
   */
  List<Step> steps(VolumeRecord volume, boolean destroyed) {
    if (destroyed) {
      return Stream.<StoredRecord>concat(
              snapshotTable.snapshotsOf(volume.id()).stream(),
              snapshotTable.asClone(volume.id()).stream())
          .map(record -> Step.of(new Change.Remove(record)))
          .toList();
    }
    List<Step> steps = volumeStep(volume).map(List::of).orElseGet(() -> cloneSteps(volume));
    return steps.isEmpty() && isInUse(volume) ? snapshotSteps(volume) : steps;
  }

  private boolean isInUse(VolumeRecord volume) {
    return !volume.isUnfinishedClone() && !snapshotTable.isPurgeable(volume);
  }

  private Optional<Step> volumeStep(VolumeRecord volume) {
    Told told = told(volume.id());
    boolean active = volume.state() == Volume.State.ACTIVE;
    if (active
        && volume.isUnfinishedClone()
        && (!told.lineages.isEmpty() || !told.needed.isEmpty())) {
      String name = VolumeRecord.recoveredName(volume.id());
      return Optional.of(
          Step.of(
              volume.named(name, name),
              new Finding(
                  "volume " + name, "was being cloned at the backup, and its name is lost")));
    }
    if (active && (volume.isReader() || volume.isUnfinishedClone())) {
      return Optional.of(Step.of(new Change.Put(volume.deleting())));
    }
    long epoch =
        Stream.concat(
                told.lineages.stream().map(Lineage::epoch),
                told.needed.stream().map(needed -> needed + 1))
            .reduce(1L, Math::max);
    return isInUse(volume) && epoch > volume.sequence()
        ? Optional.of(Step.of(new Change.Put(volume.withSequence(epoch))))
        : Optional.empty();
  }

  private List<Step> cloneSteps(VolumeRecord volume) {
    Optional<CloneRecord> known = snapshotTable.asClone(volume.id());
    Optional<SnapshotRecord> origin = originRecord(volume.id());
    if (origin.isEmpty()) {
      return known.stream().map(clone -> Step.of(new Change.Remove(clone))).toList();
    }
    if (!isInUse(volume)) {
      return List.of();
    }
    List<Step> steps = new ArrayList<>();
    volumeTable
        .segmentsIn(origin.get(), 0)
        .filter(segment -> !volumeTable.segmentsOf(volume.id()).containsKey(segment.index()))
        .map(segment ->
            new SegmentMap(
                volume.id(),
                segment.index(),
                new ChunkId(newIds.applyAsLong(Geometry.CHUNKS_PER_SEGMENT)),
                segment.copysets()))
        .forEach(segment -> steps.add(Step.of(new Change.Put(new SegmentRecord(segment)))));
    boolean flattening =
        known.filter(clone -> clone.phase() == Phase.FLATTENING).isPresent()
            || told(volume.id()).lineages.stream().anyMatch(lineage -> lineage.origin().isEmpty());
    CloneRecord clone =
        new CloneRecord(
            volume.id(), origin.get().asOrigin(), flattening ? Phase.FLATTENING : Phase.READY);
    if (!known.equals(Optional.of(clone))) {
      steps.add(Step.of(new Change.Put(clone)));
    }
    return List.copyOf(steps);
  }

  private List<Step> snapshotSteps(VolumeRecord volume) {
    NavigableSet<Long> epochs = epochs(volume.id());
    snapshotTable.snapshotsOf(volume.id()).forEach(snapshot -> epochs.add(snapshot.epoch()));
    return epochs.stream()
        .flatMap(epoch ->
            snapshotTable
                .snapshot(new Origin(volume.id(), epoch))
                .map(known -> knownSnapshot(volume, known).stream())
                .orElseGet(() -> Stream.of(unknownSnapshot(volume, epoch))))
        .toList();
  }

  private Optional<Step> knownSnapshot(VolumeRecord volume, SnapshotRecord snapshot) {
    Told told = told(volume.id());
    long epoch = snapshot.epoch();
    boolean neverFinished =
        snapshot.state() == State.TAKING
            && !told.needed.contains(epoch)
            && (told.lineages.isEmpty()
                || told.lowestEpoch <= epoch
                || !epochs(volume.id()).contains(epoch));
    State state;
    if (snapshot.state() == State.DROPPING || neverFinished || isDropped(told, epoch)) {
      state = deletedState(told, epoch);
    } else {
      state =
          snapshot.state() == State.HIDDEN || snapshot.name().isEmpty()
              ? State.HIDDEN
              : State.READY;
    }
    if (state == snapshot.state()) {
      return Optional.empty();
    }
    SnapshotRecord corrected = snapshot.in(state);
    return Optional.of(
        snapshot.state() == State.READY
            ? Step.of(
                corrected,
                finding(volume, snapshot, "was deleted after the backup and cannot be restored"))
            : Step.of(new Change.Put(corrected)));
  }

  private Step unknownSnapshot(VolumeRecord volume, long epoch) {
    Told told = told(volume.id());
    SnapshotRecord snapshot =
        SnapshotRecord.found(new SnapshotId(newIds.applyAsLong(1)), volume, epoch, now);
    if (isDropped(told, epoch)) {
      return Step.of(new Change.Put(snapshot.in(deletedState(told, epoch))));
    }
    if (clusterTable.recovery().orElseThrow().hasDeadCopysetsIn(volume.pool())) {
      return Step.of(
          snapshot.damaged("part of it may have been in a copyset that has lost every replica"),
          finding(volume, snapshot, "was taken after the backup and may be incomplete: delete it"));
    }
    return told.lowestEpoch <= epoch
        ? Step.of(
            snapshot.damaged("not all copysets of its volume have taken it"),
            finding(volume, snapshot, "was begun after the backup and is incomplete: delete it"))
        : Step.of(
            snapshot,
            finding(
                volume, snapshot, "was taken after the backup, and its name and time are lost"));
  }

  private static boolean isDropped(Told told, long epoch) {
    return told.lineages.stream()
        .anyMatch(lineage -> lineage.epoch() > epoch && !lineage.snapshots().contains(epoch));
  }

  private static State deletedState(Told told, long epoch) {
    return told.needed.contains(epoch) ? State.HIDDEN : State.DROPPING;
  }

  private static Finding finding(VolumeRecord volume, SnapshotRecord snapshot, String text) {
    return new Finding("snapshot " + volume.name() + "@" + snapshot.name(), text);
  }
}
