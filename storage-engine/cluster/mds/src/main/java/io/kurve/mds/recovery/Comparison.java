package io.kurve.mds.recovery;

import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.filesystem.FileSystemRecord;
import io.kurve.mds.filesystem.FileSystemTable;
import io.kurve.mds.filesystem.Phase;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.recovery.Survey.Placed;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.LostData;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeKeyRecord;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/**
 * Says what an image lacks of what all copysets hold, while nobody may write to any of them. Pure.
 *
 * <pre>
 *   in the image     in copysets                 is then
 *   yes              destroyed in one of them    deleting: what is left of it is purged
 *   yes              chunks that are not mapped  mapped there
 *   yes              chunks behind its end       as large as it needs to be
 *   yes              known, but no segment       remembered as a former copyset (format 2)
 *   no               chunks                      a volume "recovered-ID", with the key of its grants
 *   no               destroyed, chunks left      deleting
 *   a file system    its volumes are destroyed   removed
 *   one in creation  chunks of its metadata      ready: it must not be formatted again
 * </pre>
 *
 * A chunk has its place in its volume and its id, and a segment's chunks have ids that follow each
 * other; so a segment's record can be made from any chunk. For those that were never written any
 * copyset will do, except in a clone, whose chunks lie beside its origin's. {@link
 * LineageComparison} restores snapshots and origins.
 *
 * <p>In a pool where this recovery has given up a copyset, a chunk that is not found may have been
 * written. Such chunks are mapped to {@link LostData#UNKNOWN_COPYSET}, so they never read as zeros.
 */
final class Comparison {
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FileSystemTable fileSystemTable;
  private final LineageComparison lineages;
  private final Instant now;
  private final Survey survey;
  private final SnapshotTable snapshotTable;
  private final LostData lostData;
  private final IntToLongFunction newIds;

  Comparison(Image image, Survey survey, Instant now, IntToLongFunction newIds) {
    this.survey = survey;
    this.lineages = new LineageComparison(image, survey, now, newIds);
    this.clusterTable = image.table(ClusterTable.class);
    this.topologyTable = image.table(TopologyTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.fileSystemTable = image.table(FileSystemTable.class);
    this.snapshotTable = image.table(SnapshotTable.class);
    this.lostData = new LostData(image);
    this.newIds = newIds;
    this.now = now;
  }

  /**
   * Changes that belong together; each is of another record.
   *
   * @param finding for people
   */
  record Step(List<Change> changes, Optional<Finding> finding) {
    static Step of(Change change) {
      return new Step(List.of(change), Optional.empty());
    }

    static Step of(StoredRecord record, Finding finding) {
      return new Step(List.of(new Change.Put(record)), Optional.of(finding));
    }
  }

  /** One line for each thing, however often it is come across. */
  record Finding(String about, String text) {
    @Override
    public String toString() {
      return about + " " + text;
    }
  }

  /** A volume's survey, set against the image as it is now. */
  private final class Held {
    private final Survey.Held found;
    private final List<CopysetId> copysets;
    private final boolean destroyed;

    /** The indexes of the segments that hold chunks and have no record. */
    private final List<Long> missing = new ArrayList<>();

    /** Chunks in places that the image has given to other ones. */
    private int strays;

    /** The index after the last chunk that is no stray. */
    private long end;

    Held(VolumeId volume) {
      found = survey.of(volume);
      copysets = found.copysets();
      destroyed = found.destroyed || isForgotten(volume);
      end = found.mappedEnd;
      found.unmapped.forEach((index, chunks) -> {
        SegmentRecord known = volumeTable.segmentsOf(volume).get(index);
        if (known == null) {
          missing.add(index);
        }
        for (Placed chunk : chunks) {
          if (known == null || chunk.isIn(known.map())) {
            end = Math.max(end, chunk.index() + 1);
          } else {
            strays++;
          }
        }
      });
    }
  }

  /** The volumes of the image and the copysets, and those that clones name; ascending. */
  static List<VolumeId> volumes(VolumeTable volumeTable, Survey survey) {
    Set<VolumeId> all = new TreeSet<>(survey.volumes().keySet());
    all.addAll(volumeTable.volumes().keySet());
    survey.volumes().values().stream()
        .flatMap(held -> held.lineages.stream())
        .flatMap(lineage -> lineage.origin().stream())
        .forEach(origin -> all.add(origin.volume()));
    return List.copyOf(all);
  }

  /**
   * The next steps, in the order in which they are to be done; none changes anything when nothing
   * is missing.
   *
   * @param volumes ascending; nothing is missing of volumes with lower ids
   */
  List<Step> steps(List<VolumeId> volumes) {
    List<Step> steps = new ArrayList<>();
    Set<VolumeId> unsettled = new TreeSet<>();
    for (VolumeId id : volumes) {
      // A clone is rebuilt from its origin's records, and an origin has the lower id.
      boolean waits =
          lineages.origin(id).filter(origin -> unsettled.contains(origin.volume())).isPresent();
      List<Step> own = waits ? List.of() : steps(id, new Held(id));
      if (waits || changesAnything(own)) {
        unsettled.add(id);
      }
      steps.addAll(own);
    }
    return steps;
  }

  /** Valid when the records of all volumes are correct. */
  List<Step> fileSystemSteps() {
    return fileSystemTable.all().stream().flatMap(one -> fileSystem(one).stream()).toList();
  }

  private List<Step> steps(VolumeId id, Held held) {
    List<Step> steps = new ArrayList<>();
    volume(id, held).ifPresent(steps::add);
    held.missing.stream()
        .limit(Recovery.AT_ONCE)
        .forEach(index -> steps.add(Step.of(new Change.Put(segment(id, index, held)))));
    if (!changesAnything(steps)) {
      volumeTable
          .volume(id)
          .ifPresent(volume -> steps.addAll(lineages.steps(volume, held.destroyed)));
    }
    if (!changesAnything(steps)) {
      formerCopysets(id, held).or(() -> doubtfulSegments(id, held)).ifPresent(steps::add);
    }
    return steps;
  }

  private boolean hasDeadCopysets(String pool) {
    return clusterTable.recovery().orElseThrow().hasDeadCopysetsIn(pool);
  }

  /** Makes the segments that may have been mapped to a dead copyset after the copy lost. */
  private Optional<Step> doubtfulSegments(VolumeId id, Held held) {
    return volumeTable
        .volume(id)
        .filter(volume -> volume.state() != Volume.State.DELETING && hasDeadCopysets(volume.pool()))
        .map(volume -> {
          List<SegmentRecord> doubtful = possiblyRemapped(volume, held);
          // A completely mapped volume needs the mark too: it may have grown after the copy.
          return doubtful.isEmpty()
              ? markUnknownSegments(volume)
              : volumeTable.unmapping(id, doubtful);
        })
        .map(changes -> new Step(changes, Optional.empty()));
  }

  /** A segment without any chunk may have been returned to the pool, and mapped again. */
  private List<SegmentRecord> possiblyRemapped(VolumeRecord volume, Held held) {
    if (clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS
        || volume.isInternal()
        || snapshotTable.asClone(volume.id()).isPresent()) {
      return List.of();
    }
    // A volume returns no segment while it has a snapshot. Those from after the copy are damaged.
    List<SnapshotRecord> snapshots =
        snapshotTable.snapshotsOf(volume.id()).stream()
            .filter(one -> one.state() != SnapshotRecord.State.DROPPING && one.damage().isEmpty())
            .toList();
    return volumeTable.segmentsOf(volume.id()).values().stream()
        .filter(segment -> {
          SegmentMap map = segment.map();
          return !held.found.confirmedSegments.get(Math.toIntExact(map.index()))
              && !held.found.unmapped.containsKey(map.index())
              && !map.copysets().contains(LostData.UNKNOWN_COPYSET)
              && snapshots.stream().noneMatch(snapshot -> snapshot.includes(map));
        })
        .limit(Recovery.AT_ONCE)
        .toList();
  }

  /** The mark is a segment behind the volume's end, where it hides no data. */
  private List<Change> markUnknownSegments(VolumeRecord volume) {
    if (!hasDeadCopysets(volume.pool()) || lostData.hasUnknownSegments(volume.id())) {
      return List.of();
    }
    SegmentMap mark =
        new SegmentMap(
            volume.id(),
            Math.ceilDiv(volume.sizeBytes(), Geometry.SEGMENT_BYTES),
            new ChunkId(newIds.applyAsLong(Geometry.CHUNKS_PER_SEGMENT)),
            Collections.nCopies(Geometry.CHUNKS_PER_SEGMENT, LostData.UNKNOWN_COPYSET));
    return List.of(new Change.Put(new SegmentRecord(mark)));
  }

  /** A segment without chunks is not found again, but its copysets still know the volume. */
  private Optional<Step> formerCopysets(VolumeId id, Held held) {
    if (clusterTable.format() < ClusterFormat.WITH_SNAPSHOTS || volumeTable.volume(id).isEmpty()) {
      return Optional.empty();
    }
    Set<CopysetId> unlisted = new TreeSet<>(held.copysets);
    unlisted.removeAll(volumeTable.everGranted(id));
    return unlisted.isEmpty()
        ? Optional.empty()
        : Optional.of(Step.of(volumeTable.remembering(id, unlisted)));
  }

  private static boolean changesAnything(List<Step> steps) {
    return steps.stream().anyMatch(step -> !step.changes().isEmpty());
  }

  private Optional<Step> fileSystem(FileSystemRecord fileSystem) {
    String name = "file system " + fileSystem.name() + " (" + fileSystem.id() + ")";
    List<VolumeRecord> left =
        fileSystem.volumes().stream()
            .flatMap(id -> volumeTable.volume(id).stream())
            .filter(volume -> volume.state() == Volume.State.ACTIVE)
            .toList();
    // A retained file system has given up its data volume.
    boolean complete =
        fileSystem.phase() instanceof Phase.Retained
            ? left.stream().anyMatch(VolumeRecord::isFileSystemMetadata)
            : left.size() == fileSystem.volumes().size();
    if (!complete) {
      List<Change> changes = new ArrayList<>(List.of(new Change.Remove(fileSystem)));
      left.forEach(volume -> changes.add(new Change.Put(volume.deleting())));
      return Optional.of(
          new Step(
              changes,
              Optional.of(
                  new Finding(name, "was destroyed after the backup and cannot be restored"))));
    }
    boolean formatted = !volumeTable.segmentsOf(fileSystem.origin().metadataVolume()).isEmpty();
    return fileSystem.phase() instanceof Phase.Creating
            && formatted
            && !fileSystem.descent().cloned()
        ? Optional.of(
            new Step(
                List.of(new Change.Put(fileSystem.in(new Phase.Ready()))),
                Optional.of(new Finding(name, "was being created at the backup and is kept"))))
        : Optional.empty();
  }

  /** Copysets remember only the last volumes that were destroyed; of others they know nothing. */
  private boolean isForgotten(VolumeId volume) {
    return !survey.volumes().containsKey(volume)
        && volumeTable.everGranted(volume).stream().anyMatch(survey::isForgetful);
  }

  private Optional<Step> volume(VolumeId id, Held held) {
    Optional<VolumeRecord> known = volumeTable.volume(id);
    if (known.isEmpty()) {
      boolean hasContent = held.end > 0 || (!held.destroyed && lineages.hasHistory(id));
      return hasContent ? Optional.of(unknown(id, held)) : Optional.empty();
    }
    VolumeRecord volume = known.get();
    String name = "volume " + volume.name() + " (" + id + ")";
    if (held.destroyed) {
      return volume.state() == Volume.State.DELETING
          ? Optional.empty()
          : Optional.of(
              Step.of(
                  volume.deleting(),
                  new Finding(name, "was destroyed after the backup and cannot be restored")));
    }
    long size = Math.max(volume.sizeBytes(), leastSize(held));
    if (size > volume.sizeBytes()) {
      VolumeRecord grown = volume.withSize(size);
      List<Change> changes = new ArrayList<>(markUnknownSegments(grown));
      changes.add(new Change.Put(grown));
      return Optional.of(
          new Step(
              changes,
              Optional.of(
                  new Finding(
                      name,
                      "grew after the backup: its size is now "
                          + new ByteSize(size).toHuman()
                          + "; resize it to its former size before you use it"))));
    }
    if (held.strays > 0) {
      return Optional.of(
          finding(
              name,
              Count.of(held.strays, "chunk is in a copyset", "chunks are in copysets")
                  + " that another metadata store assigned: "
                  + Count.form(held.strays, "it is", "they are")
                  + " kept but not read"));
    }
    return held.missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            finding(
                name,
                "mapped "
                    + held.missing.size()
                    + " GiB more after the backup: the data written there was found again"));
  }

  private static Step finding(String about, String text) {
    return new Step(List.of(), Optional.of(new Finding(about, text)));
  }

  private Step unknown(VolumeId id, Held held) {
    String name = VolumeRecord.recoveredName(id);
    Optional<SnapshotRecord> origin = lineages.originRecord(id);
    long sizeBytes =
        origin
            .map(snapshot -> snapshot.content().sizeBytes())
            .orElse(Geometry.VOLUME_GRANULE_BYTES);
    int blockBytes =
        origin
            .map(snapshot -> snapshot.content().logicalBlockBytes())
            .orElse(held.found.shared ? Geometry.BLOCK_BYTES : 512);
    NewVolume found =
        new NewVolume(
            name,
            Math.max(sizeBytes, leastSize(held)),
            blockBytes,
            held.found.shared,
            poolOf(id, held));
    VolumeRecord made = VolumeRecord.create(id, name, found, now);
    List<Change> changes = new ArrayList<>();
    // First, because a step may span transactions, and the volume must never seem to be plain.
    held.found
        .key
        .or(() -> origin.flatMap(snapshot -> volumeTable.keyOf(snapshot.volume())))
        .ifPresent(key -> changes.add(new Change.Put(new VolumeKeyRecord(id, key))));
    changes.add(new Change.Put(held.destroyed ? made.deleting() : made));
    changes.addAll(markUnknownSegments(made));
    return held.destroyed
        ? new Step(changes, Optional.empty())
        : new Step(
            changes,
            Optional.of(
                new Finding(
                    "volume " + made.name(),
                    "was created after the backup"
                        + origin.map(this::asCloneOf).orElse("")
                        + ", and its name is lost: its size is at least "
                        + new ByteSize(made.sizeBytes()).toHuman()
                        + "; resize it to its former size before you use it")));
  }

  /** A volume that no copyset knows is in the pool of its clones. */
  private String poolOf(VolumeId volume, Held held) {
    Stream<CopysetId> ofClones =
        survey.volumes().values().stream()
            .filter(other ->
                other.lineages.stream()
                    .flatMap(lineage -> lineage.origin().stream())
                    .anyMatch(origin -> origin.volume().equals(volume)))
            .flatMap(clone -> clone.copysets().stream());
    return Stream.concat(held.copysets.stream(), ofClones)
        .flatMap(id -> Optional.ofNullable(topologyTable.copysets().get(id)).stream())
        .map(topologyTable::poolOf)
        .findFirst()
        .orElse(Pool.DEFAULT);
  }

  private String asCloneOf(SnapshotRecord origin) {
    return " as a clone, rollback or reader of "
        + volumeTable.volume(origin.volume()).orElseThrow().name()
        + (origin.name().isEmpty() ? "" : "@" + origin.name());
  }

  private static long leastSize(Held held) {
    return held.end * Geometry.CHUNK_BYTES;
  }

  private SegmentRecord segment(VolumeId volume, long segment, Held held) {
    long first = segment * Geometry.CHUNKS_PER_SEGMENT;
    NavigableMap<Long, Placed> found = new TreeMap<>();
    held.found
        .unmapped
        .getOrDefault(segment, List.of())
        .forEach(one -> found.put(one.index(), one));
    Placed any = found.firstEntry().getValue();
    ChunkId firstChunk = new ChunkId(any.chunk() - (any.index() - first));
    List<CopysetId> copysets = new ArrayList<>();
    Optional<List<CopysetId>> inherited =
        lineages.inherited(volume, segment).map(SegmentMap::copysets);
    String pool =
        volumeTable.volume(volume).map(VolumeRecord::pool).orElseGet(() -> poolOf(volume, held));
    List<CopysetId> fallback =
        inherited.orElse(hasDeadCopysets(pool) ? List.of(LostData.UNKNOWN_COPYSET) : held.copysets);
    for (int i = 0; i < Geometry.CHUNKS_PER_SEGMENT; i++) {
      Placed placed = found.get(first + i);
      copysets.add(placed == null ? fallback.get(i % fallback.size()) : placed.copyset());
    }
    return new SegmentRecord(new SegmentMap(volume, segment, firstChunk, copysets));
  }
}
