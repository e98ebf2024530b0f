package io.kurve.mds.state;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.record.StoredRecord.AttachmentsRecord;
import io.kurve.mds.record.StoredRecord.ChunkserverRecord;
import io.kurve.mds.record.StoredRecord.ClusterRecord;
import io.kurve.mds.record.StoredRecord.CopysetRecord;
import io.kurve.mds.record.StoredRecord.DrainRecord;
import io.kurve.mds.record.StoredRecord.DurableRecord;
import io.kurve.mds.record.StoredRecord.Holding;
import io.kurve.mds.record.StoredRecord.IdCounterRecord;
import io.kurve.mds.record.StoredRecord.IdKind;
import io.kurve.mds.record.StoredRecord.MoveRecord;
import io.kurve.mds.record.StoredRecord.PolicyRecord;
import io.kurve.mds.record.StoredRecord.ProvisionRecord;
import io.kurve.mds.record.StoredRecord.RecoveryRecord;
import io.kurve.mds.record.StoredRecord.RetentionClockRecord;
import io.kurve.mds.record.StoredRecord.RetiredRecord;
import io.kurve.mds.record.StoredRecord.RevisionsRecord;
import io.kurve.mds.record.StoredRecord.SegmentRecord;
import io.kurve.mds.record.StoredRecord.StopPermitRecord;
import io.kurve.mds.record.StoredRecord.VolumeRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * All that the metadata store holds, in memory and indexed. Only {@link #replay} changes it, with
 * what was applied; so it is the same whether built by one leader's transactions or read anew.
 */
public final class Image {
  private @Nullable ClusterRecord cluster;
  private VolumePolicy policy = VolumePolicy.STANDARD;
  private RetentionClockRecord retentionClock = RetentionClockRecord.START;
  private RevisionsRecord revisions = RevisionsRecord.START;
  private @Nullable RecoveryRecord recovery;
  private @Nullable StopPermitRecord stopPermit;
  private final Map<IdKind, Long> reservedIds = new EnumMap<>(IdKind.class);
  private final NavigableMap<ChunkserverId, ChunkserverRecord> chunkservers = new TreeMap<>();
  private final Map<StoreId, ChunkserverId> chunkserverOfStore = new TreeMap<>();
  private final Map<ChunkserverId, DurableRecord> durable = new TreeMap<>();
  private final NavigableMap<CopysetId, CopysetRecord> copysets = new TreeMap<>();
  private final Map<CopysetId, Long> copysetRevisions = new TreeMap<>();
  private final NavigableMap<ChunkserverId, DrainRecord> drains = new TreeMap<>();
  private final NavigableMap<CopysetId, MoveRecord> moves = new TreeMap<>();
  private final NavigableMap<String, Versioned<RetiredRecord>> retired = new TreeMap<>();
  private final NavigableMap<VolumeId, Versioned<VolumeRecord>> volumes = new TreeMap<>();
  private final Map<String, VolumeId> activeNames = new TreeMap<>();
  private final Map<VolumeId, Versioned<AttachmentsRecord>> attachments = new TreeMap<>();
  private final Map<AttachmentId, VolumeId> volumeOfAttachment = new TreeMap<>();
  private final Map<VolumeId, NavigableMap<Long, SegmentRecord>> segments = new TreeMap<>();
  private final NavigableMap<VolumeId, ProvisionRecord> provisions = new TreeMap<>();
  private final Map<CopysetId, Long> promisedChunks = new TreeMap<>();
  private final Map<CopysetId, Long> mappedChunks = new TreeMap<>();
  private long revision;
  private long loads;

  /** Empties it before all is read again. */
  public void clear() {
    cluster = null;
    policy = VolumePolicy.STANDARD;
    retentionClock = RetentionClockRecord.START;
    revisions = RevisionsRecord.START;
    recovery = null;
    stopPermit = null;
    reservedIds.clear();
    chunkservers.clear();
    chunkserverOfStore.clear();
    durable.clear();
    copysets.clear();
    copysetRevisions.clear();
    drains.clear();
    moves.clear();
    retired.clear();
    volumes.clear();
    activeNames.clear();
    attachments.clear();
    volumeOfAttachment.clear();
    segments.clear();
    provisions.clear();
    promisedChunks.clear();
    mappedChunks.clear();
    loads++;
  }

  /**
   * @param atRevision of the transaction that made the change
   */
  public void replay(Change change, long atRevision) {
    switch (change) {
      case Change.Put put -> put(put, atRevision);
      case Change.Remove remove -> remove(remove);
    }
    reached(atRevision);
  }

  /** The image holds all up to this revision. */
  public void reached(long atRevision) {
    revision = Math.max(revision, atRevision);
  }

  private void put(Change.Put put, long atRevision) {
    switch (put.record()) {
      case ClusterRecord r -> cluster = r;
      case PolicyRecord r -> policy = r.policy();
      case RetentionClockRecord r -> retentionClock = r;
      case RevisionsRecord r -> revisions = r;
      case RecoveryRecord r -> recovery = r;
      case IdCounterRecord r -> reservedIds.put(r.kind(), r.reservedThrough());
      case ChunkserverRecord r -> {
        chunkservers.put(r.id(), r);
        chunkserverOfStore.put(r.replica().store(), r.id());
      }
      case DurableRecord r -> durable.put(r.chunkserver(), r);
      case CopysetRecord r -> {
        copysets.put(r.copyset().id(), r);
        copysetRevisions.put(r.copyset().id(), atRevision);
      }
      case DrainRecord r -> drains.put(r.chunkserver(), r);
      case StopPermitRecord r -> stopPermit = r;
      case MoveRecord r -> moves.put(r.copyset(), r);
      case RetiredRecord r -> retired.put(r.key(), new Versioned<>(r, atRevision));
      case VolumeRecord r -> putVolume(r, atRevision);
      case ProvisionRecord r -> provisions.put(r.volume(), r);
      case AttachmentsRecord r -> putAttachments(r, atRevision);
      case SegmentRecord r -> {
        segments.computeIfAbsent(r.map().volume(), v -> new TreeMap<>()).put(r.map().index(), r);
        count(r, 1);
      }
    }
  }

  private void remove(Change.Remove remove) {
    switch (remove.record()) {
      case ClusterRecord _ -> cluster = null;
      case PolicyRecord _ -> policy = VolumePolicy.STANDARD;
      case RetentionClockRecord _ -> retentionClock = RetentionClockRecord.START;
      case RevisionsRecord _ -> revisions = RevisionsRecord.START;
      case RecoveryRecord _ -> recovery = null;
      case IdCounterRecord r -> reservedIds.remove(r.kind());
      case ChunkserverRecord r -> {
        chunkservers.remove(r.id());
        chunkserverOfStore.remove(r.replica().store());
      }
      case DurableRecord r -> durable.remove(r.chunkserver());
      case CopysetRecord r -> {
        copysets.remove(r.copyset().id());
        copysetRevisions.remove(r.copyset().id());
      }
      case DrainRecord r -> drains.remove(r.chunkserver());
      case StopPermitRecord _ -> stopPermit = null;
      case MoveRecord r -> moves.remove(r.copyset());
      case ProvisionRecord r -> provisions.remove(r.volume());
      case RetiredRecord r -> retired.remove(r.key());
      case VolumeRecord r -> {
        volumes.remove(r.id());
        activeNames.remove(r.name(), r.id());
      }
      case AttachmentsRecord r -> {
        attachments.remove(r.volume());
        volumeOfAttachment.values().removeIf(r.volume()::equals);
      }
      case SegmentRecord r -> {
        count(r, -1);
        NavigableMap<Long, SegmentRecord> ofVolume = segments.get(r.map().volume());
        if (ofVolume != null) {
          ofVolume.remove(r.map().index());
          if (ofVolume.isEmpty()) {
            segments.remove(r.map().volume());
          }
        }
      }
    }
  }

  private void putVolume(VolumeRecord r, long atRevision) {
    long chunksBefore = chunksOf(r.id());
    volumes.put(r.id(), new Versioned<>(r, atRevision));
    long chunksNow = chunksOf(r.id());
    for (SegmentRecord segment : segmentsOf(r.id()).values()) {
      promise(segment, chunksBefore, chunksNow, 1);
    }
    switch (r.state()) {
      case ACTIVE -> activeNames.put(r.name(), r.id());
      case DELETED, DELETING -> activeNames.remove(r.name(), r.id());
    }
  }

  private void putAttachments(AttachmentsRecord r, long atRevision) {
    Versioned<AttachmentsRecord> before = attachments.get(r.volume());
    boolean sameAdmitted = before != null && admitted(before.record()).equals(admitted(r));
    long admissionRevision = sameAdmitted && before != null ? before.revision() : atRevision;
    attachments.put(r.volume(), new Versioned<>(r, admissionRevision));
    volumeOfAttachment.values().removeIf(r.volume()::equals);
    r.holdings().forEach(holding -> volumeOfAttachment.put(holding.id(), r.volume()));
  }

  private void count(SegmentRecord segment, int sign) {
    promise(segment, 0, chunksOf(segment.map().volume()), sign);
    segment
        .map()
        .copysets()
        .forEach(copyset -> mappedChunks.merge(copyset, (long) sign, Long::sum));
  }

  /** Counts those chunks of a segment whose index in the volume is in [from, to). */
  private void promise(SegmentRecord segment, long from, long to, int sign) {
    long first = segment.map().index() * Geometry.CHUNKS_PER_SEGMENT;
    for (int i = 0; i < segment.map().copysets().size(); i++) {
      if (first + i >= from && first + i < to) {
        promisedChunks.merge(segment.map().copysets().get(i), (long) sign, Long::sum);
      }
    }
  }

  private long chunksOf(VolumeId volume) {
    Versioned<VolumeRecord> found = volumes.get(volume);
    return found == null ? 0 : found.record().sizeBytes() / Geometry.CHUNK_BYTES;
  }

  public static NavigableSet<AttachmentId> admitted(AttachmentsRecord record) {
    return record.holdings().stream()
        .filter(holding -> !holding.fencing())
        .map(Holding::id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public Optional<ClusterRecord> cluster() {
    return Optional.ofNullable(cluster);
  }

  public VolumePolicy policy() {
    return policy;
  }

  public RetentionClockRecord retentionClock() {
    return retentionClock;
  }

  public RevisionsRecord revisions() {
    return revisions;
  }

  public Optional<RecoveryRecord> recovery() {
    return Optional.ofNullable(recovery);
  }

  /** It may lack what copysets hold: no volume may be served from it, and nothing removed. */
  public boolean isRecovering() {
    return recovery != null && !recovery.done();
  }

  public long revision() {
    return revision;
  }

  /** How often it has been read anew. */
  public long loads() {
    return loads;
  }

  public long reservedThrough(IdKind kind) {
    return reservedIds.getOrDefault(kind, 0L);
  }

  public NavigableMap<ChunkserverId, ChunkserverRecord> chunkservers() {
    return Collections.unmodifiableNavigableMap(chunkservers);
  }

  public Optional<ChunkserverRecord> chunkserver(ChunkserverId id) {
    return Optional.ofNullable(chunkservers.get(id));
  }

  /** Voters that are not alone in their failure domain: a disk was put into another server. */
  public List<ReplicaId> sharingAServer(CopysetRecord copyset) {
    List<ReplicaId> sharing = new ArrayList<>();
    for (ReplicaId one : copyset.membership().voters()) {
      for (ReplicaId other : copyset.membership().voters()) {
        if (!one.equals(other) && areOnOneServer(one, other)) {
          sharing.add(one);
          break;
        }
      }
    }
    return sharing;
  }

  private boolean areOnOneServer(ReplicaId one, ReplicaId other) {
    ChunkserverRecord here = chunkservers.get(one.chunkserver());
    ChunkserverRecord there = chunkservers.get(other.chunkserver());
    return here != null && there != null && here.failureDomain().equals(there.failureDomain());
  }

  public Optional<ChunkserverRecord> chunkserverOf(StoreId store) {
    return Optional.ofNullable(chunkserverOfStore.get(store)).flatMap(this::chunkserver);
  }

  public Optional<DurableRecord> durable(ChunkserverId id) {
    return Optional.ofNullable(durable.get(id));
  }

  public NavigableMap<CopysetId, CopysetRecord> copysets() {
    return Collections.unmodifiableNavigableMap(copysets);
  }

  /** Disks that are to be emptied. */
  public NavigableMap<ChunkserverId, DrainRecord> drains() {
    return Collections.unmodifiableNavigableMap(drains);
  }

  public Optional<StopPermitRecord> stopPermit() {
    return Optional.ofNullable(stopPermit);
  }

  /** Replicas that are being moved. */
  public NavigableMap<CopysetId, MoveRecord> moves() {
    return Collections.unmodifiableNavigableMap(moves);
  }

  /** Tombstones of replicas, with the revision that each was written at. */
  public List<Versioned<RetiredRecord>> retired() {
    return List.copyOf(retired.values());
  }

  /** The revision of the last change of the copyset's record. */
  public long changedAt(CopysetId copyset) {
    return copysetRevisions.getOrDefault(copyset, 0L);
  }

  /** Whether the MDS counts this replica to the copyset. */
  public boolean belongs(ReplicaId replica, CopysetKey copyset) {
    CopysetRecord record = copysets.get(copyset.id());
    return record != null && record.copyset().equals(copyset) && record.hasMember(replica);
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

  /** With the revision of the last change of who is admitted. */
  public Versioned<AttachmentsRecord> attachments(VolumeId volume) {
    Versioned<AttachmentsRecord> found = attachments.get(volume);
    return found == null ? new Versioned<>(new AttachmentsRecord(volume, List.of()), 0) : found;
  }

  /** Also of a volume that has no such record. */
  public ProvisionRecord provision(VolumeId volume) {
    ProvisionRecord found = provisions.get(volume);
    return found == null ? ProvisionRecord.first(volume, Optional.empty()) : found;
  }

  /** Those that are there. */
  public NavigableMap<VolumeId, ProvisionRecord> provisions() {
    return Collections.unmodifiableNavigableMap(provisions);
  }

  /** How many volumes are published to a host. */
  public long publicationsOf(String host) {
    return provisions.values().stream().filter(one -> one.publicationOf(host).isPresent()).count();
  }

  public Optional<VolumeId> volumeOf(AttachmentId attachment) {
    return Optional.ofNullable(volumeOfAttachment.get(attachment));
  }

  public SortedMap<Long, SegmentRecord> segmentsOf(VolumeId volume) {
    NavigableMap<Long, SegmentRecord> found = segments.get(volume);
    return found == null ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(found);
  }

  /**
   * Every copyset that a grant of this volume may ever have been sent to: grants go only to
   * copysets that a segment names, and segments stay until the volume is purged.
   */
  public NavigableSet<CopysetId> everGranted(VolumeId volume) {
    return segmentsOf(volume).values().stream()
        .flatMap(segment -> segment.map().copysets().stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Whether a grant of this volume may ever have been sent there. */
  public boolean mayHaveGrant(VolumeId volume, CopysetId copyset) {
    return segmentsOf(volume).values().stream()
        .anyMatch(segment -> segment.map().copysets().contains(copyset));
  }

  /** Chunks that may be created there, whether they have been or not. */
  public long promisedChunks(CopysetId copyset) {
    return promisedChunks.getOrDefault(copyset, 0L);
  }

  /** Those that are promised, and those that will be when their volumes grow. */
  public long mappedChunks(CopysetId copyset) {
    return mappedChunks.getOrDefault(copyset, 0L);
  }

  /** In segments that are mapped and up to the volume's end. */
  public long mappedBytes(VolumeId volume) {
    long end = chunksOf(volume);
    long chunks = 0;
    for (long index : segmentsOf(volume).keySet()) {
      long first = index * Geometry.CHUNKS_PER_SEGMENT;
      chunks += Math.max(0, Math.min(Geometry.CHUNKS_PER_SEGMENT, end - first));
    }
    return chunks * Geometry.CHUNK_BYTES;
  }

  public Volume describe(VolumeRecord r) {
    return new Volume(
        r.id(),
        r.name(),
        r.sizeBytes(),
        r.logicalBlockBytes(),
        r.shared(),
        r.sequence(),
        r.state(),
        r.created(),
        r.formatted(),
        mappedBytes(r.id()));
  }
}
