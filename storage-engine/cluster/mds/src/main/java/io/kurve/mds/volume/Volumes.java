package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.Moment;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.Drains;
import io.kurve.mds.topology.MetastoreBehind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The life of volumes: create, grow, delete, undelete, purge. */
public final class Volumes implements VolumeAdmin {
  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final ClusterTable clusterTable;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final AttachmentLeases leases;
  private final Fencing fencing;
  private final Purge purge;
  private final RecycleBin bin;
  private final MetastoreBehind behind;
  private final Drains drains;
  private final PoolSpaces spaces;
  private final DataKeys dataKeys;
  private final MasterKeyWatch masterKeys;

  public Volumes(
      LeaderContext context,
      AttachmentLeases leases,
      Fencing fencing,
      Purge purge,
      RecycleBin bin,
      MetastoreBehind behind,
      Drains drains,
      PoolSpaces spaces,
      DataKeys dataKeys,
      MasterKeyWatch masterKeys) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.clusterTable = context.table(ClusterTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.leases = leases;
    this.fencing = fencing;
    this.purge = purge;
    this.bin = bin;
    this.behind = behind;
    this.drains = drains;
    this.spaces = spaces;
    this.dataKeys = dataKeys;
    this.masterKeys = masterKeys;
  }

  @Override
  public CompletionStage<Volume> create(String requestId, NewVolume volume) {
    return create(requestId, volume, Optional.empty());
  }

  CompletionStage<Volume> create(String requestId, NewVolume volume, Optional<Duration> retention) {
    VolumeRules.check(requestId, volume);
    if (volume.masterKey().isEmpty()) {
      return context
          .gate()
          .write(() -> decideCreate(requestId, volume, retention, Optional.empty()));
    }
    return dataKeys
        .create("volume " + volume.name(), volume.masterKey().get())
        .thenCompose(key ->
            context
                .gate()
                .write(() -> decideCreate(requestId, volume, retention, Optional.of(key))));
  }

  @Override
  public CompletionStage<List<MasterKeyUse>> masterKeys() {
    return masterKeys.list();
  }

  @Override
  public CompletionStage<List<VolumeUse>> list() {
    return context
        .gate()
        .read(() ->
            volumeTable.volumes().values().stream()
                .map(Versioned::record)
                .filter(this::isListed)
                .map(this::use)
                .toList());
  }

  /** Not what stays only for snapshots, nor a volume that a rollback has replaced. */
  private boolean isListed(VolumeRecord volume) {
    return !volume.isInternal()
        && !snapshotTable.retains(volume)
        && snapshotTable.currentId(volume.id()).equals(volume.id());
  }

  @Override
  public CompletionStage<VolumeUse> info(String name) {
    return context.gate().read(() -> use(visible(active(name))));
  }

  @Override
  public CompletionStage<Volume> resize(String name, long sizeBytes) {
    VolumeRules.size(name, sizeBytes);
    return context.gate().write(() -> decideResize(writable(active(name)), sizeBytes));
  }

  @Override
  public CompletionStage<Volume> limit(VolumeId id, RateLimits.Update update) {
    return context.gate().write(() -> decideLimit(writable(active(id)), update));
  }

  private Decision<Volume> decideLimit(VolumeRecord volume, RateLimits.Update update) {
    VolumeRecord limited = volume.withLimits(update.applyTo(volume.limits()));
    if (limited.equals(volume)) {
      return Decision.reply(volumeTable.describe(volume));
    }
    if (clusterTable.format() < ClusterFormat.WITH_RATE_LIMITS) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "volume %s can't be limited: rate limits need format 3, and this cluster has format %d"
              .formatted(volume.name(), clusterTable.format()),
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 3");
    }
    return new Decision<>(List.of(new Change.Put(limited)), () -> volumeTable.describe(limited));
  }

  @Override
  public CompletionStage<Void> delete(VolumeId id, Optional<Duration> retention) {
    retention.ifPresent(VolumeRules::retention);
    return delete(() -> decideDelete(id, retention));
  }

  /** Checks the condition in the deleting transaction. */
  CompletionStage<Void> deleteIf(VolumeId id, Predicate<VolumeRecord> condition) {
    return delete(() ->
        volumeTable.volume(id).filter(condition).isPresent()
            ? decideDelete(id, Optional.empty())
            : Decision.reply(false));
  }

  private CompletionStage<Void> delete(Supplier<Decision<Boolean>> decision) {
    return context
        .gate()
        .write(decision)
        .thenAccept(_ -> {
          bin.resume();
          purge.resume();
        });
  }

  @Override
  public CompletionStage<Volume> undelete(VolumeId id, String name) {
    VolumeRules.name(name);
    return context.gate().write(() -> decideUndelete(id, name));
  }

  @Override
  public CompletionStage<Void> purge(VolumeId id) {
    return context.gate().write(() -> decidePurge(id)).thenAccept(_ -> purge.resume());
  }

  @Override
  public CompletionStage<VolumePolicy> policy() {
    return context.gate().read(() -> volumeTable.policy());
  }

  @Override
  public CompletionStage<VolumePolicy> changePolicy(PolicyChange change) {
    VolumePolicy _ = VolumeRules.policy(change, VolumePolicy.STANDARD);
    return context.gate().write(() -> decidePolicy(change));
  }

  @Override
  public CompletionStage<Void> confirmClock() {
    return context.gate().write(bin::decideConfirm).thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Void> drain(ChunkserverId disk, boolean drained) {
    return drains.drain(disk, drained);
  }

  @Override
  public CompletionStage<Void> fence(AttachmentId attachment) {
    return context
        .gate()
        .read(() -> {
          behind.check(attachment);
          return attachment;
        })
        .thenCompose(fencing::fenceSoon);
  }

  /**
   * @throws KurveException NOT_FOUND
   */
  VolumeRecord active(String name) {
    return volumeTable
        .activeVolume(name)
        .filter(this::isFinished)
        .orElseThrow(() -> VolumeRules.notFound("volume " + name));
  }

  /**
   * @throws KurveException NOT_FOUND, also when it is being deleted
   */
  VolumeRecord active(VolumeId id) {
    return volumeTable
        .volume(snapshotTable.currentId(id))
        .filter(volume -> volume.state() == Volume.State.ACTIVE && isFinished(volume))
        .orElseThrow(() -> VolumeRules.notFound(id.toString()));
  }

  private boolean isFinished(VolumeRecord volume) {
    return snapshotTable
        .asClone(volume.id())
        .filter(clone -> clone.phase() == CloneRecord.Phase.MAPPING)
        .isEmpty();
  }

  /**
   * @throws KurveException as {@link #visible}, and INVALID_ARGUMENT for a reader
   */
  static VolumeRecord writable(VolumeRecord volume) {
    refuseReader(volume);
    return visible(volume);
  }

  static void refuseReader(VolumeRecord volume) {
    if (volume.isReader()) {
      throw VolumeRules.invalid(
          "volume " + volume.name() + " shows a snapshot and can't be changed",
          "create a clone of the snapshot, and change the clone");
    }
  }

  /**
   * @throws KurveException NOT_FOUND for a file system's volume
   */
  static VolumeRecord visible(VolumeRecord volume) {
    if (volume.isHidden()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "volume " + volume.name() + " belongs to a shared file system",
          "manage it through its file system; see `kurve fs list`");
    }
    return volume;
  }

  private Decision<Volume> decideCreate(
      String requestId, NewVolume wanted, Optional<Duration> retention, Optional<WrappedKey> key) {
    Optional<VolumeRecord> same = volumeTable.createdBy(requestId);
    if (same.isPresent()) {
      return Decision.reply(volumeTable.describe(sameOrRefuse(same.get(), wanted)));
    }
    VolumeRules.requireFormat(wanted, clusterTable.format());
    volumeTable.requireFreeName(wanted.name());
    volumeTable.requireWithinLimits(wanted.name(), 1, wanted.sizeBytes());
    space(wanted.pool()).refuseTooMuch(wanted.name(), wanted.sizeBytes(), 0);
    Ids.Taken id = context.ids().take(IdKind.GENERAL, 1);
    VolumeRecord record =
        VolumeRecord.create(new VolumeId(id.first()), requestId, wanted, context.now());
    List<Change> changes = new ArrayList<>(id.changes());
    changes.add(new Change.Put(record));
    key.ifPresent(
        wrapped -> changes.add(new Change.Put(new VolumeKeyRecord(record.id(), wrapped))));
    if (retention.isPresent()) {
      changes.add(new Change.Put(ProvisionRecord.first(record.id(), retention)));
    }
    return new Decision<>(changes, () -> volumeTable.describe(record));
  }

  private VolumeRecord sameOrRefuse(VolumeRecord made, NewVolume wanted) {
    if (!made.matches(wanted) || !volumeTable.masterKeyOf(made.id()).equals(wanted.masterKey())) {
      throw VolumeRules.requestIdReused(made);
    }
    return made;
  }

  Decision<Volume> decideResize(VolumeRecord volume, long sizeBytes) {
    String name = volume.name();
    if (sizeBytes == volume.sizeBytes()) {
      return Decision.reply(volumeTable.describe(volume));
    }
    if (sizeBytes < volume.sizeBytes()) {
      throw VolumeRules.invalid(
          "volume "
              + name
              + " has "
              + new ByteSize(volume.sizeBytes()).toExact()
              + " and can't shrink to "
              + new ByteSize(sizeBytes).toExact(),
          "volumes can only grow; create a smaller volume and copy the data");
    }
    volumeTable.requireWithinLimits(name, 0, sizeBytes - volume.sizeBytes());
    space(volume.pool()).refuseTooMuch(name, sizeBytes, volume.sizeBytes());
    List<CopysetId> reached = newlyReached(volume, sizeBytes);
    if (!reached.isEmpty()) {
      spaces
          .allocator(volume.pool())
          .reserve("growing volume " + name, reached, sizeBytes - volume.sizeBytes());
    }
    VolumeRecord grown = volume.withSize(sizeBytes);
    return new Decision<>(List.of(new Change.Put(grown)), () -> volumeTable.describe(grown));
  }

  public VolumeSpace space(String pool) {
    return spaces.of(pool);
  }

  /** Copysets of the chunks that are mapped already and come to lie before the volume's end. */
  private List<CopysetId> newlyReached(VolumeRecord volume, long sizeBytes) {
    long from = volume.sizeBytes() / Geometry.CHUNK_BYTES;
    long to = sizeBytes / Geometry.CHUNK_BYTES;
    List<CopysetId> reached = new ArrayList<>();
    long firstSegment = from / Geometry.CHUNKS_PER_SEGMENT;
    for (SegmentRecord segment :
        volumeTable.segmentsOf(volume.id()).tailMap(firstSegment).values()) {
      long first = segment.map().index() * Geometry.CHUNKS_PER_SEGMENT;
      for (int i = 0; i < segment.map().copysets().size(); i++) {
        if (first + i >= from && first + i < to) {
          reached.add(segment.map().copysets().get(i));
        }
      }
    }
    return reached;
  }

  private Decision<Boolean> decideDelete(VolumeId id, Optional<Duration> asked) {
    Optional<VolumeRecord> found = known(id);
    if (found.isEmpty()) {
      return Decision.reply(true);
    }
    VolumeRecord volume = found.get();
    Duration retention =
        volume.isInternal() || (asked.isEmpty() && isRedundantClone(volume))
            ? Duration.ZERO
            : asked
                .or(() -> attachmentTable.provision(volume.id()).retention())
                .orElse(volumeTable.policy().retention());
    switch (volume.state()) {
      case ACTIVE -> refuseAttached(volume);
      case DELETED -> {
        if (!retention.isZero()) {
          return Decision.reply(true);
        }
      }
      case DELETING -> {
        return Decision.reply(true);
      }
    }
    return put(retention.isZero() ? volume.deleting() : volume.deleted(bin.begin(retention)));
  }

  /** Whether a listed snapshot of a volume in use has all of this volume's data (ADR 202). */
  private boolean isRedundantClone(VolumeRecord volume) {
    return volume.state() == Volume.State.ACTIVE
        // A recovered record may be older than the first write.
        && !isRecovered(volume)
        && bin.mayBeSkipped()
        && snapshotTable
            .asClone(volume.id())
            .filter(CloneRecord::unchanged)
            .map(snapshotTable::originOf)
            .filter(
                origin -> origin.state() == SnapshotRecord.State.READY && origin.damage().isEmpty())
            .filter(
                origin -> snapshotTable.owner(origin, volumeTable).state() == Volume.State.ACTIVE)
            .isPresent();
  }

  /** Whether the record may come from an older copy of the metadata. */
  boolean isRecovered(VolumeRecord volume) {
    return clusterTable
        .recovery()
        .filter(last -> volume.id().value() <= last.highestId())
        .isPresent();
  }

  private Decision<Boolean> decidePurge(VolumeId id) {
    Optional<VolumeRecord> found = known(id);
    if (found.isEmpty()) {
      return Decision.reply(true);
    }
    return switch (found.get().state()) {
      case DELETED -> put(found.get().deleting());
      case DELETING -> Decision.reply(true);
      case ACTIVE ->
          throw new KurveException(
              ErrorCode.IN_USE,
              "volume " + found.get().name() + " is not deleted",
              "delete it first; `kurve volume delete` can destroy it at once, too");
    };
  }

  private Decision<Volume> decideUndelete(VolumeId id, String name) {
    VolumeRecord volume = known(id).orElseThrow(() -> gone(id.toString(), "has been destroyed"));
    return switch (volume.state()) {
      case DELETED -> {
        if (volumeTable.activeVolume(name).isPresent()) {
          throw new KurveException(
              ErrorCode.ALREADY_EXISTS,
              "another volume now has the name " + name,
              "restore this volume under another name with --as");
        }
        VolumeRecord back = volume.undeleted(name);
        yield new Decision<>(List.of(new Change.Put(back)), () -> volumeTable.describe(back));
      }
      case DELETING -> throw gone(volume.name() + " (" + id + ")", "is being destroyed");
      case ACTIVE -> {
        if (!volume.name().equals(name)) {
          throw new KurveException(
              ErrorCode.ALREADY_EXISTS,
              id + " is not deleted: it is volume " + volume.name(),
              "see `kurve volume info " + volume.name() + "`");
        }
        yield Decision.reply(volumeTable.describe(volume));
      }
    };
  }

  private static KurveException gone(String volume, String how) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "volume " + volume + " " + how + ": it can't be restored",
        "list the restorable volumes with `kurve volume list --deleted`");
  }

  /** Empty: it was destroyed before, since ids are not given twice. */
  private Optional<VolumeRecord> known(VolumeId id) {
    Optional<VolumeRecord> found = volumeTable.volume(snapshotTable.currentId(id));
    if (found.isEmpty() && id.value() > clusterTable.reservedThrough(IdKind.GENERAL)) {
      throw VolumeRules.notFound(id.toString());
    }
    return found.map(Volumes::visible);
  }

  /**
   * @throws KurveException IN_USE while the volume is published or attached
   */
  public void refuseAttached(VolumeRecord volume) {
    List<Publication> published = attachmentTable.provision(volume.id()).publications();
    if (!published.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "volume " + volume.name() + " is published to " + published.getFirst().host(),
          "stop the workload that uses the volume on that node first");
    }
    List<Attachment> attached = use(volume).attachments();
    if (!attached.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "volume " + volume.name() + " is attached: " + holder(attached.getFirst()),
          release(attached.getFirst()));
    }
  }

  private static Decision<Boolean> put(VolumeRecord volume) {
    return new Decision<>(List.of(new Change.Put(volume)), () -> true);
  }

  private Decision<VolumePolicy> decidePolicy(PolicyChange change) {
    VolumePolicy before = volumeTable.policy();
    VolumePolicy wanted = VolumeRules.policy(change, before);
    return wanted.equals(before)
        ? Decision.reply(before)
        : new Decision<>(List.of(new Change.Put(new PolicyRecord(wanted))), () -> wanted);
  }

  public VolumeUse use(VolumeRecord volume) {
    List<AttachmentEntry> entries = attachmentTable.attachments(volume.id()).record().entries();
    Optional<String> progress =
        volume.state() == Volume.State.DELETING
            ? Optional.of(purge.progress(volume.id()).orElse("waiting in the purge queue"))
            : Optional.empty();
    return new VolumeUse(
        volumeTable.describe(volume),
        entries.stream().map(entry -> leases.describe(volume, entry)).toList(),
        progress,
        volume.binned().map(bin::describe),
        volume.limits().isLimited()
            && entries.stream().map(AttachmentEntry::id).anyMatch(leases::isThrottled));
  }

  /** For error texts: who, since when, and how it is with it now. */
  static String holder(Attachment attachment) {
    return "host "
        + attachment.host()
        + " has held it since "
        + Moment.toHuman(attachment.since())
        + " ("
        + attachment.id()
        + switch (attachment.state()) {
          case OPEN -> ")";
          case LEASE_EXPIRED -> ", lease expired)";
          case FENCING, FENCED -> ", being fenced)";
        };
  }

  /** The cure for what {@link #holder} tells. */
  static String release(Attachment attachment) {
    String force = "`kurve volume detach " + attachment.volumeName() + " --force`";
    return switch (attachment.state()) {
      case OPEN -> "detach it there; if that host is dead, force the detach with " + force;
      case LEASE_EXPIRED -> "force the detach with " + force;
      case FENCING, FENCED ->
          "wait: the attachment is removed as soon as every copyset has a quorum; see `kurve"
              + " cluster status`";
    };
  }
}
