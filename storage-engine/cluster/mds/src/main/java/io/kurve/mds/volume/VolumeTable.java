package io.kurve.mds.volume;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterLimits;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Table;
import io.kurve.mds.state.Versioned;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Volumes, their segments, and the settings for all volumes. */
public final class VolumeTable implements Table {
  private VolumePolicy policy = VolumePolicy.STANDARD;
  private RetentionClockRecord retentionClock = RetentionClockRecord.START;
  private final NavigableMap<VolumeId, Versioned<VolumeRecord>> volumes = new TreeMap<>();
  private final Map<String, VolumeId> activeNames = new TreeMap<>();
  private final CopysetTally tally = new CopysetTally();
  private final Map<VolumeId, VolumeSegments> segments = new HashMap<>();

  private final NavigableMap<VolumeId, VolumeKeyRecord> keys = new TreeMap<>();

  /** By their numbers in the tally. */
  private final Map<VolumeId, BitSet> formerCopysets = new HashMap<>();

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
        new Handler<>(
            VolumeKeyRecord.KIND,
            (record, _) -> keys.put(record.volume(), record),
            record -> keys.remove(record.volume())),
        new Handler<>(SegmentRecord.KIND, (record, _) -> putSegment(record), this::removeSegment),
        new Handler<>(
            FormerCopysetsRecord.KIND,
            (record, _) -> formerCopysets.put(record.volume(), tally.numbers(record.copysets())),
            record -> formerCopysets.remove(record.volume())));
  }

  @Override
  public void clear() {
    policy = VolumePolicy.STANDARD;
    retentionClock = RetentionClockRecord.START;
    volumes.clear();
    activeNames.clear();
    keys.clear();
    segments.clear();
    formerCopysets.clear();
    tally.clear();
  }

  private void removeVolume(VolumeRecord record) {
    volumes.remove(record.id());
    activeNames.remove(record.name(), record.id());
    segments(record.id()).ifPresent(mapped -> mapped.moveEnd(0));
  }

  private void putSegment(SegmentRecord record) {
    segments
        .computeIfAbsent(record.map().volume(), id -> new VolumeSegments(id, tally, chunksOf(id)))
        .put(record.map());
  }

  private void removeSegment(SegmentRecord record) {
    segments.computeIfPresent(
        record.map().volume(),
        (_, mapped) -> {
          mapped.remove(record.map().index());
          return mapped.isEmpty() ? null : mapped;
        });
  }

  private void putVolume(VolumeRecord r, long atRevision) {
    volume(r.id()).ifPresent(before -> activeNames.remove(before.name(), before.id()));
    volumes.put(r.id(), new Versioned<>(r, atRevision));
    segments(r.id()).ifPresent(mapped -> mapped.moveEnd(chunksOf(r.id())));
    if (r.state() == Volume.State.ACTIVE) {
      activeNames.put(r.name(), r.id());
    }
    if (mayBeWritten(r)) {
      segments(r.id()).ifPresent(VolumeSegments::reserveAgain);
    }
  }

  private static boolean mayBeWritten(VolumeRecord volume) {
    return volume.state() != Volume.State.DELETING && !volume.isUnfinishedClone();
  }

  /**
   * Stops counting chunks of a volume that nobody can write. No record says so: the chunks count
   * again when the image is read, or when the volume becomes writable (ADR 223).
   *
   * @param places within the segment
   */
  public void release(VolumeId volume, long segment, BitSet places) {
    if (volume(volume).filter(record -> !mayBeWritten(record)).isPresent()) {
      segments(volume).ifPresent(mapped -> mapped.release(segment, places));
    }
  }

  /** The volume's mapped bytes, without the released chunks. */
  long reservedBytes(VolumeId volume) {
    return mappedBytes(volume)
        - segments(volume).map(VolumeSegments::releasedChunks).orElse(0L) * Geometry.CHUNK_BYTES;
  }

  private Optional<VolumeSegments> segments(VolumeId volume) {
    return Optional.ofNullable(segments.get(volume));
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

  /** Empty for a plain volume. */
  public Optional<WrappedKey> keyOf(VolumeId volume) {
    return keyRecord(volume).map(VolumeKeyRecord::wrapped);
  }

  public Optional<MasterKeyName> masterKeyOf(VolumeId volume) {
    return keyOf(volume).map(WrappedKey::masterKey);
  }

  Optional<VolumeKeyRecord> keyRecord(VolumeId volume) {
    return Optional.ofNullable(keys.get(volume));
  }

  /** The keys of all encrypted volumes, ordered by volume id. */
  public Collection<VolumeKeyRecord> keys() {
    return Collections.unmodifiableCollection(keys.values());
  }

  /** The volume's record stays for as long as it has a snapshot. */
  public String poolOf(SnapshotRecord snapshot) {
    return volume(snapshot.volume()).orElseThrow().pool();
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

  /**
   * @param added how many volumes are new: 0 for one that grows
   * @throws KurveException as {@link ClusterLimits#checkVolumes}
   */
  public void requireWithinLimits(String name, int added, long addedBytes) {
    long bytes = volumes.keySet().stream().mapToLong(this::chunksOf).sum() * Geometry.CHUNK_BYTES;
    ClusterLimits.checkVolumes(name, added == 0 ? 0 : volumes.size() + added, bytes + addedBytes);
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
    return segments(snapshot.volume()).stream()
        .flatMap(mapped -> tally.ids(mapped.copysets(snapshot::includes)))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Whether the copyset is among {@link #copysetsIn}. */
  public boolean mayHaveData(SnapshotRecord snapshot, CopysetId copyset) {
    int number = tally.number(copyset);
    return segments(snapshot.volume())
        .filter(mapped -> mapped.copysets().get(number))
        .filter(mapped -> mapped.copysets(snapshot::includes).get(number))
        .isPresent();
  }

  /** A view: each access unpacks a record. */
  public SortedMap<Long, SegmentRecord> segmentsOf(VolumeId volume) {
    return segments(volume).map(VolumeSegments::records).orElse(Collections.emptySortedMap());
  }

  /**
   * Every copyset that a grant of this volume may ever have been sent to: those that a segment
   * names or has named.
   */
  public NavigableSet<CopysetId> everGranted(VolumeId volume) {
    return grantedCopysets(volume)
        .flatMap(tally::ids)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Whether a grant of this volume may ever have been sent there. */
  public boolean mayHaveGrant(VolumeId volume, CopysetId copyset) {
    int number = tally.number(copyset);
    return grantedCopysets(volume).anyMatch(numbers -> numbers.get(number));
  }

  private Stream<BitSet> grantedCopysets(VolumeId volume) {
    return Stream.concat(
        segments(volume).map(VolumeSegments::copysets).stream(),
        Stream.ofNullable(formerCopysets.get(volume)));
  }

  /** Whether a segment of the chunk's volume has this very chunk. */
  public boolean maps(ChunkAddress chunk) {
    SegmentRecord segment =
        segmentsOf(chunk.volume()).get(chunk.index() / Geometry.CHUNKS_PER_SEGMENT);
    int place = (int) (chunk.index() % Geometry.CHUNKS_PER_SEGMENT);
    return segment != null && segment.map().chunk(place).equals(chunk.chunk());
  }

  Optional<FormerCopysetsRecord> formerCopysets(VolumeId volume) {
    return Optional.ofNullable(formerCopysets.get(volume))
        .map(numbers -> new FormerCopysetsRecord(volume, tally.ids(numbers).toList()));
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
    return segments(volume).map(VolumeSegments::reservedByCopyset).orElse(Map.of());
  }

  /**
   * The slots that writes after the volume's newest snapshot can take: a share of its mapped
   * chunks, and one partly used slot in each of its copysets.
   */
  long snapshotReserveSlots(VolumeId volume, int percent) {
    VolumeSegments mapped = segments.get(volume);
    if (mapped == null || percent == 0) {
      return 0;
    }
    long chunks = mapped.reservedChunks();
    return Math.ceilDiv(chunks * percent, 100) + Math.min(chunks, mapped.copysets().cardinality());
  }

  /** Tests whether a volume has reserved a chunk in any of the copysets. */
  public Predicate<VolumeId> reservesIn(Collection<CopysetId> copysets) {
    BitSet numbers = tally.numbers(copysets);
    return volume -> segments(volume).filter(mapped -> mapped.reservesIn(numbers)).isPresent();
  }

  /** The copyset's unreleased chunks before their volume's end, whether written yet or not. */
  public long reservedChunks(CopysetId copyset) {
    return tally.reserved(copyset);
  }

  /** The copysets that any segment names. */
  Stream<CopysetId> mappedCopysets() {
    return tally.withMappedChunks();
  }

  /** The reserved chunks, and those that become reserved when their volumes grow. */
  public long mappedChunks(CopysetId copyset) {
    return tally.mapped(copyset);
  }

  public Volume describe(VolumeRecord record) {
    return record.describe(mappedBytes(record.id()), masterKeyOf(record.id()));
  }

  /** The bytes in mapped segments, up to the volume's end. */
  private long mappedBytes(VolumeId volume) {
    return segments(volume).map(VolumeSegments::reservedChunks).orElse(0L) * Geometry.CHUNK_BYTES;
  }
}
