package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.SegmentMapping;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.MetastoreBehind;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** What an attached volume asks: open, renew, close, and where its chunks live. */
public final class Attachments implements MetadataService {
  private static final Duration CUT_WAIT = Duration.ofMillis(20);

  /** 3 s in all, which is longer than a hold. */
  private static final int CUT_WAITS = 150;

  private static final Duration INFORMED_WAIT = Duration.ofMillis(100);

  /** 3 s in all, which is less than a client waits for the answer. */
  private static final int INFORMED_WAITS = 30;

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final TopologyTable topologyTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Volumes volumes;
  private final AttachmentTakeover takeovers;
  private final AttachmentLeases leases;
  private final Grants grants;
  private final MetastoreBehind behind;
  private final Ground ground;
  private final SyncRounds syncs;
  private final LostData lostData;

  /**
   * @param placement of a copyset, with addresses and leader
   * @param disksOn the disks on the machine of an attachment's holder
   */
  public record Ground(
      PoolSpaces spaces,
      Function<CopysetRecord, CopysetPlacement> placement,
      Function<String, Set<ChunkserverId>> disksOn) {}

  public Attachments(
      LeaderContext context,
      Volumes volumes,
      AttachmentTakeover takeovers,
      AttachmentLeases leases,
      Grants grants,
      MetastoreBehind behind,
      Ground ground,
      SyncRounds syncs) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.volumes = volumes;
    this.takeovers = takeovers;
    this.leases = leases;
    this.grants = grants;
    this.behind = behind;
    this.ground = ground;
    this.syncs = syncs;
    this.lostData = new LostData(context.image());
  }

  @Override
  public CompletionStage<Opened> open(
      String volumeName, String host, String requestId, AccessMode mode, TakeOver takeOver) {
    return open(new OpenRequest(volumeName, host, requestId, mode, takeOver, false));
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return takeovers.open(request);
  }

  @Override
  public CompletionStage<List<AttachmentId>> renew(String host, List<AttachmentId> attachments) {
    return renew(host, attachments, Map.of());
  }

  @Override
  public CompletionStage<List<AttachmentId>> renew(
      String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
    return renew(new Renewal(host, attachments, loads)).thenApply(Renewal.Reply::fenced);
  }

  @Override
  public CompletionStage<Renewal.Reply> renew(Renewal renewal) {
    String host = renewal.host();
    return context
        .gate()
        .read(() -> {
          List<AttachmentId> fenced = new ArrayList<>();
          Map<AttachmentId, RateLimits> limits = new TreeMap<>();
          Set<ChunkserverId> localDisks = Set.of();
          for (AttachmentId id : renewal.attachments()) {
            behind.check(id);
            Optional<AttachmentEntry> entry = entry(id);
            if (entry.isEmpty() || entry.get().fencing()) {
              fenced.add(id);
            } else if (!entry.get().host().equals(host)) {
              throw VolumeRules.invalid(
                  id + " belongs to host " + entry.get().host() + ", not " + host,
                  "renew with the host name that opened the attachment");
            } else {
              leases.renewByHolder(id);
              localDisks = tellLocalDisks(entry.get());
              leases.report(id, Optional.ofNullable(renewal.loads().get(id)));
              leases.reportEmbedded(id, renewal.embedded());
              attachmentTable
                  .volumeOf(id)
                  .flatMap(volumeTable::volume)
                  .map(VolumeRecord::limits)
                  .filter(RateLimits::isLimited)
                  .ifPresent(found -> limits.put(id, found));
            }
          }
          return new Renewal.Reply(List.copyOf(fenced), limits, localDisks);
        });
  }

  private Set<ChunkserverId> tellLocalDisks(AttachmentEntry entry) {
    Set<ChunkserverId> disks =
        leases.allowsLocalReads() ? ground.disksOn().apply(entry.host()) : Set.of();
    if (!disks.isEmpty() && entry.mode() == AccessMode.EXCLUSIVE) {
      leases.toldLocalDisks(entry.id());
    }
    return disks;
  }

  @Override
  public CompletionStage<List<VolumeSync.Task>> exchangeSyncs(
      String host, Map<Long, VolumeSync.Result> finished) {
    return context.gate().read(() -> syncs.exchange(host, finished));
  }

  @Override
  public CompletionStage<Void> close(String host, AttachmentId attachment) {
    return context
        .gate()
        .read(() -> {
          Optional<AttachmentEntry> entry = entry(attachment);
          if (entry.isPresent() && !entry.get().host().equals(host)) {
            throw new KurveException(
                ErrorCode.NOT_FOUND,
                attachment + " belongs to host " + entry.get().host() + ", not " + host,
                "no action is needed: this host does not hold the attachment");
          }
          if (entry.isPresent()) {
            leases.atRest(attachment);
          }
          return attachment;
        })
        .thenCompose(volumes::fence);
  }

  @Override
  public CompletionStage<SegmentMapping> segment(
      VolumeId anyId, AttachmentId attachment, long segmentIndex, boolean allocate) {
    VolumeId volume = snapshotTable.currentId(anyId);
    return context
        .gate()
        .read(() -> {
          Optional<SegmentMap> found = mapped(volume, attachment, segmentIndex);
          if (found.isEmpty() && !allocate) {
            leases.toldNotMapped(attachment);
          }
          return found;
        })
        .thenCompose(found ->
            found.isPresent() || !allocate
                ? CompletableFuture.completedStage(found)
                : map(volume, attachment, segmentIndex, CUT_WAITS))
        .thenCompose(found ->
            found.isPresent()
                ? granted(attachment, found.get())
                : CompletableFuture.completedStage(
                    new SegmentMapping(Optional.empty(), List.of())));
  }

  @Override
  public CompletionStage<List<CopysetPlacement>> placements(List<CopysetId> copysets) {
    return context.gate().read(() -> informed(copysets));
  }

  @Override
  public CompletionStage<Volume> volume(VolumeId volume) {
    return context.gate().read(() -> volumeTable.describe(volumes.active(volume)));
  }

  private Optional<SegmentMap> mapped(VolumeId volumeId, AttachmentId attachment, long index) {
    checkOpen(volumeId, attachment);
    VolumeRecord volume = volumes.active(volumeId);
    if (index < 0 || index >= Math.ceilDiv(volume.sizeBytes(), Geometry.SEGMENT_BYTES)) {
      throw VolumeRules.invalid(
          "segment " + index + " is not in volume " + volume.name(),
          "stay within its " + volume.sizeBytes() + " bytes");
    }
    Optional<SegmentMap> segment =
        Optional.ofNullable(volumeTable.segmentsOf(volumeId).get(index)).map(SegmentRecord::map);
    lostData.requireIntact(volume, index, segment);
    return segment;
  }

  private CompletionStage<Optional<SegmentMap>> map(
      VolumeId volume, AttachmentId attachment, long index, int waitsLeft) {
    return context
        .gate()
        .write(() -> decideMap(volume, attachment, index))
        .thenCompose(mapped -> {
          if (mapped.isPresent()) {
            return CompletableFuture.completedStage(mapped);
          }
          if (waitsLeft == 0) {
            throw new KurveException(
                ErrorCode.UNAVAILABLE,
                "segment "
                    + index
                    + " of "
                    + volume
                    + " can't be mapped while a snapshot is being taken",
                "try again");
          }
          return context
              .after(CUT_WAIT)
              .thenCompose(_ -> map(volume, attachment, index, waitsLeft - 1));
        });
  }

  /** Empty during a cut: a write to a new copyset would escape the hold (rule 41). */
  private Decision<Optional<SegmentMap>> decideMap(
      VolumeId volumeId, AttachmentId attachment, long index) {
    Optional<SegmentMap> found = mapped(volumeId, attachment, index);
    if (found.isPresent() || snapshotTable.isBeingCut(volumeId)) {
      return Decision.reply(found);
    }
    VolumeRecord volume = volumes.active(volumeId);
    Volumes.refuseReader(volume);
    Ids.Taken chunks = context.ids().take(IdKind.GENERAL, Geometry.CHUNKS_PER_SEGMENT);
    long chunksLeft =
        volume.sizeBytes() / Geometry.CHUNK_BYTES - index * Geometry.CHUNKS_PER_SEGMENT;
    List<Change> counter = new ArrayList<>(chunks.changes());
    Supplier<CopysetId> newCopysets =
        () -> {
          Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
          counter.addAll(id.changes());
          return new CopysetId(id.first());
        };
    SegmentAllocator.Allocation allocation =
        ground
            .spaces()
            .allocate(
                volume,
                "segment " + index + " of volume " + volume.name(),
                (int) Math.min(Geometry.CHUNKS_PER_SEGMENT, chunksLeft),
                volumeId.value() + index,
                ground.disksOn().apply(entry(attachment).orElseThrow().host()),
                newCopysets);
    SegmentMap map =
        new SegmentMap(volumeId, index, new ChunkId(chunks.first()), allocation.copysets());
    List<Change> changes = new ArrayList<>();
    if (!counter.isEmpty()) {
      // The last value of the counter covers all ids that were taken.
      changes.add(counter.getLast());
    }
    // Their members found them with the next heartbeat, and the grants wait for that.
    allocation.created().forEach(copyset -> changes.add(new Change.Put(copyset)));
    changes.add(new Change.Put(new SegmentRecord(map)));
    return new Decision<>(changes, () -> Optional.of(map));
  }

  private CompletionStage<SegmentMapping> granted(AttachmentId attachment, SegmentMap map) {
    SortedSet<CopysetId> copysets = new TreeSet<>(map.copysets());
    return grants
        .ensureSoon(map.volume(), copysets)
        .thenCompose(_ -> informedMapping(attachment, map, copysets, INFORMED_WAITS));
  }

  /**
   * A recovered copyset must have the grants of all volumes, not only this one's: the host would
   * pass the new generation on to its other attachments, which may be fenced (rule 19).
   */
  private CompletionStage<SegmentMapping> informedMapping(
      AttachmentId attachment, SegmentMap map, SortedSet<CopysetId> copysets, int waitsLeft) {
    VolumeId volume = map.volume();
    return context
        .gate()
        .read(() -> {
          checkOpen(volume, attachment);
          return new SegmentMapping(
              Optional.of(map),
              informed(copysets),
              tellLocalDisks(entry(attachment).orElseThrow()));
        })
        .thenCompose(mapping -> {
          if (mapping.placements().size() == copysets.size()) {
            return CompletableFuture.completedStage(mapping);
          }
          if (waitsLeft == 0) {
            throw new KurveException(
                ErrorCode.UNAVAILABLE,
                volume + " waits for a recovered copyset to receive the grants of all volumes",
                "this continues automatically; see `kurve cluster status`");
          }
          return context
              .after(INFORMED_WAIT)
              .thenCompose(_ -> informedMapping(attachment, map, copysets, waitsLeft - 1));
        });
  }

  private List<CopysetPlacement> informed(Collection<CopysetId> copysets) {
    return copysets.stream()
        .map(this::placement)
        .filter(placement -> placement.isDead() || grants.isInformed(placement.copyset()))
        .toList();
  }

  private CopysetPlacement placement(CopysetId id) {
    if (topologyTable.isDead(id) && volumeTable.mappedChunks(id) > 0) {
      return CopysetPlacement.dead(id);
    }
    CopysetRecord copyset = topologyTable.copysets().get(id);
    if (copyset == null) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          id + " does not exist",
          "request only copysets that a segment refers to");
    }
    return ground.placement().apply(copyset);
  }

  private Optional<AttachmentEntry> entry(AttachmentId id) {
    return attachmentTable
        .volumeOf(id)
        .flatMap(volume ->
            attachmentTable.attachments(volume).record().entries().stream()
                .filter(entry -> entry.id().equals(id))
                .findFirst());
  }

  /** Rule: what is being fenced, or was, looks nothing up any more. */
  private void checkOpen(VolumeId volume, AttachmentId attachment) {
    behind.check(attachment);
    boolean open =
        attachmentTable.volumeOf(attachment).filter(volume::equals).isPresent()
            && entry(attachment).filter(entry -> !entry.fencing()).isPresent();
    if (!open) {
      throw fenced(attachment);
    }
  }

  static KurveException fenced(AttachmentId attachment) {
    return new KurveException(
        ErrorCode.FENCED,
        attachment + " does not hold the volume any more",
        "attach the volume again; the old device returns only errors");
  }
}
