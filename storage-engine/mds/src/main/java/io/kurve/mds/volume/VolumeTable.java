package io.kurve.mds.volume;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Table;
import io.kurve.mds.state.Versioned;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Volumes, their segments, and the settings for all volumes. */
public final class VolumeTable implements Table {
  private VolumePolicy policy = VolumePolicy.STANDARD;
  private RetentionClockRecord retentionClock = RetentionClockRecord.START;
  private final NavigableMap<VolumeId, Versioned<VolumeRecord>> volumes = new TreeMap<>();
  private final Map<String, VolumeId> activeNames = new TreeMap<>();
  private final Map<VolumeId, NavigableMap<Long, SegmentRecord>> segments = new TreeMap<>();
  private final Map<VolumeId, FormerCopysetsRecord> formerCopysets = new TreeMap<>();
  private final Map<CopysetId, Long> reservedChunks = new TreeMap<>();
  private final Map<CopysetId, Long> mappedChunks = new TreeMap<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            PolicyRecord.KIND,
            (record, _) -> policy = record.policy(),
            _ -> policy = VolumePolicy.STANDARD),
        new Handler<>(
            RetentionClockRecord.KIND,
            (record, _) -> retentionClock = record,
            _ -> retentionClock = RetentionClockRecord.START),
        new Handler<>(VolumeRecord.KIND, this::putVolume, this::removeVolume),
        new Handler<>(SegmentRecord.KIND, (record, _) -> putSegment(record), this::removeSegment),
        new Handler<>(
            FormerCopysetsRecord.KIND,
            (record, _) -> formerCopysets.put(record.volume(), record),
            record -> formerCopysets.remove(record.volume())));
  }

  @Override
  public void clear() {
    policy = VolumePolicy.STANDARD;
    retentionClock = RetentionClockRecord.START;
    volumes.clear();
    activeNames.clear();
    segments.clear();
    formerCopysets.clear();
    reservedChunks.clear();
    mappedChunks.clear();
  }

  private void removeVolume(VolumeRecord record) {
    volumes.remove(record.id());
    activeNames.remove(record.name(), record.id());
  }

  private void putSegment(SegmentRecord record) {
    segments
        .computeIfAbsent(record.map().volume(), _ -> new TreeMap<>())
        .put(record.map().index(), record);
    count(record, 1);
  }

  private void removeSegment(SegmentRecord record) {
    count(record, -1);
    NavigableMap<Long, SegmentRecord> ofVolume = segments.get(record.map().volume());
    if (ofVolume != null) {
      ofVolume.remove(record.map().index());
      if (ofVolume.isEmpty()) {
        segments.remove(record.map().volume());
      }
    }
  }

  private void putVolume(VolumeRecord r, long atRevision) {
    long chunksBefore = chunksOf(r.id());
    volume(r.id()).ifPresent(before -> activeNames.remove(before.name(), before.id()));
    volumes.put(r.id(), new Versioned<>(r, atRevision));
    long chunksNow = chunksOf(r.id());
    for (SegmentRecord segment : segmentsOf(r.id()).values()) {
      reserve(segment, chunksBefore, chunksNow, 1);
    }
    if (r.state() == Volume.State.ACTIVE) {
      activeNames.put(r.name(), r.id());
    }
  }

  private void count(SegmentRecord segment, int sign) {
    reserve(segment, 0, chunksOf(segment.map().volume()), sign);
    segment
        .map()
        .copysets()
        .forEach(copyset -> mappedChunks.merge(copyset, (long) sign, Long::sum));
  }

  /** Counts those chunks of a segment whose index in the volume is in [from, to). */
  private void reserve(SegmentRecord segment, long from, long to, int sign) {
    long first = segment.map().index() * Geometry.CHUNKS_PER_SEGMENT;
    for (int i = 0; i < segment.map().copysets().size(); i++) {
      if (first + i >= from && first + i < to) {
        reservedChunks.merge(segment.map().copysets().get(i), (long) sign, Long::sum);
      }
    }
  }

  /** How many of the volume's chunks can be written. */
  private long chunksOf(VolumeId volume) {
    Versioned<VolumeRecord> found = volumes.get(volume);
    return found == null || found.record().isReader()
        ? 0
        : found.record().sizeBytes() / Geometry.CHUNK_BYTES;
  }

  public VolumePolicy policy() {
    return policy;
  }

  public RetentionClockRecord retentionClock() {
    return retentionClock;
  }

  /** With the revision of the record's last change. */
  public NavigableMap<VolumeId, Versioned<VolumeRecord>> volumes() {
    return Collections.unmodifiableNavigableMap(volumes);
  }

  public Optional<VolumeRecord> volume(VolumeId id) {
    return Optional.ofNullable(volumes.get(id)).map(Versioned::record);
  }

  public Optional<VolumeRecord> activeVolume(String name) {
    return Optional.ofNullable(activeNames.get(name)).flatMap(this::volume);
  }

  /**
   * @throws KurveException ALREADY_EXISTS
   */
  public void requireFreeName(String name) {
    if (activeNames.containsKey(name)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "volume " + name + " exists already",
          "choose another name, or delete it first");
    }
  }

  /** The volume that this request has created, in any state; never a reader. */
  public Optional<VolumeRecord> createdBy(String requestId) {
    return volumes.values().stream()
        .map(Versioned::record)
        .filter(volume -> volume.requestId().equals(requestId) && !volume.isReader())
        .findFirst();
  }

  /** The segments that can hold data of the snapshot, ascending from an index. */
  public Stream<SegmentMap> segmentsIn(SnapshotRecord snapshot, long firstIndex) {
    return segmentsOf(snapshot.volume()).tailMap(firstIndex).values().stream()
        .map(SegmentRecord::map)
        .filter(snapshot::includes);
  }

  /** The copysets that can hold data of the snapshot. */
  public NavigableSet<CopysetId> copysetsIn(SnapshotRecord snapshot) {
    return segmentsIn(snapshot, 0)
        .flatMap(segment -> segment.copysets().stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public SortedMap<Long, SegmentRecord> segmentsOf(VolumeId volume) {
    NavigableMap<Long, SegmentRecord> found = segments.get(volume);
    return found == null ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(found);
  }

  /**
   * Every copyset that a grant of this volume may ever have been sent to: those that a segment
   * names or has named.
   */
  public NavigableSet<CopysetId> everGranted(VolumeId volume) {
    return grantedCopysets(volume).collect(Collectors.toCollection(TreeSet::new));
  }

  /** Whether a grant of this volume may ever have been sent there. */
  public boolean mayHaveGrant(VolumeId volume, CopysetId copyset) {
    return grantedCopysets(volume).anyMatch(copyset::equals);
  }

  private Stream<CopysetId> grantedCopysets(VolumeId volume) {
    return Stream.concat(
        segmentsOf(volume).values().stream().flatMap(segment -> segment.map().copysets().stream()),
        formerCopysets(volume).stream().flatMap(former -> former.copysets().stream()));
  }

  /** Whether a segment of the chunk's volume has this very chunk. */
  public boolean maps(ChunkAddress chunk) {
    SegmentRecord segment =
        segmentsOf(chunk.volume()).get(chunk.index() / Geometry.CHUNKS_PER_SEGMENT);
    int place = (int) (chunk.index() % Geometry.CHUNKS_PER_SEGMENT);
    return segment != null && segment.map().chunk(place).equals(chunk.chunk());
  }

  Optional<FormerCopysetsRecord> formerCopysets(VolumeId volume) {
    return Optional.ofNullable(formerCopysets.get(volume));
  }

  /** The changes that take segments from a volume and keep {@link #everGranted} as it is. */
  public List<Change> unmapping(VolumeId volume, List<SegmentRecord> unmapped) {
    List<Change> changes = new ArrayList<>();
    changes.add(
        remembering(
            volume,
            unmapped.stream().flatMap(segment -> segment.map().copysets().stream()).toList()));
    unmapped.forEach(segment -> changes.add(new Change.Remove(segment)));
    return changes;
  }

  /** The change that keeps these copysets in {@link #everGranted} without a segment. */
  public Change remembering(VolumeId volume, Collection<CopysetId> copysets) {
    List<CopysetId> former = new ArrayList<>(copysets);
    formerCopysets(volume).ifPresent(before -> former.addAll(before.copysets()));
    return new Change.Put(new FormerCopysetsRecord(volume, former));
  }

  /** How many chunks the volume has reserved in each copyset. */
  public Map<CopysetId, Long> reservedChunksOf(VolumeId volume) {
    long end = chunksOf(volume);
    return segmentsOf(volume).values().stream()
        .map(SegmentRecord::map)
        .flatMap(map ->
            map.copysets().stream()
                .limit(Math.max(0, end - map.index() * Geometry.CHUNKS_PER_SEGMENT)))
        .collect(Collectors.groupingBy(copyset -> copyset, TreeMap::new, Collectors.counting()));
  }

  /** The copyset's chunks that lie before their volume's end, whether written yet or not. */
  public long reservedChunks(CopysetId copyset) {
    return reservedChunks.getOrDefault(copyset, 0L);
  }

  /** The reserved chunks, and those that become reserved when their volumes grow. */
  public long mappedChunks(CopysetId copyset) {
    return mappedChunks.getOrDefault(copyset, 0L);
  }

  public Volume describe(VolumeRecord record) {
    return record.describe(mappedBytes(record.id()));
  }

  /** The bytes in mapped segments, up to the volume's end. */
  private long mappedBytes(VolumeId volume) {
    long end = chunksOf(volume);
    long chunks = 0;
    for (long index : segmentsOf(volume).keySet()) {
      long first = index * Geometry.CHUNKS_PER_SEGMENT;
      chunks += Math.max(0, Math.min(Geometry.CHUNKS_PER_SEGMENT, end - first));
    }
    return chunks * Geometry.CHUNK_BYTES;
  }
}
