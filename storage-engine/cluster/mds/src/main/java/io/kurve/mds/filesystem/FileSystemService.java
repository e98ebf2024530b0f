package io.kurve.mds.filesystem;

import static io.kurve.mds.filesystem.FileSystemTable.notFound;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.snapshot.BackingSnapshots;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.RecycleBin;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The MDS's service for shared file systems. It creates, grows, deletes, restores, recovers and
 * purges them, and passes requests for snapshots, clones and upgrades to the classes that own
 * those.
 *
 * <p>A file system is a record, a metadata volume, and either a data volume or a bucket. Each
 * {@code decide} method checks a request and returns its changes, which are committed in one
 * transaction. The requests here cause these transitions; {@link Phase} has the whole life cycle.
 *
 * <pre>
 *   create    a new record, Creating
 *   recover   a new record, Ready, for volumes that a recovery of the metadata has found
 *   delete    Ready ─> Deleted, which is the recycle bin. A file system is purged at once if it is
 *             Creating, has a retention of zero, or is a redundant clone
 *   restore   Deleted ─> Ready
 *   purge     Deleted ─> Emptying or Destroying; Retained while snapshots or clones need it
 * </pre>
 */
public final class FileSystemService implements FileSystems {
  private final LeaderContext context;
  private final FileSystemTable table;
  private final BackingVolumes volumes;
  private final RecycleBin bin;
  private final Assignments assignments;
  private final FileSystemViews views;
  private final Creations creations;
  private final FileSystemFormats formats;
  private final SnapshotCatalog catalog;
  private final FileSystemCuts cuts;
  private final FileSystemClones clones;
  private final DataKeys dataKeys;

  public FileSystemService(
      LeaderContext context, FileSystemViews views, BackingSnapshots blocks, DataKeys dataKeys) {
    this.context = context;
    this.table = context.table(FileSystemTable.class);
    this.volumes = views.volumes();
    this.bin = views.bin();
    this.assignments = views.assignments();
    this.views = views;
    this.dataKeys = dataKeys;
    this.creations = new Creations(context, table, views);
    this.formats = new FileSystemFormats(context, table, views);
    this.catalog = new SnapshotCatalog(table, views, blocks);
    this.cuts = new FileSystemCuts(context, catalog);
    this.clones = new FileSystemClones(context, catalog, cuts, creations, formats, dataKeys);
  }

  @Override
  public CompletionStage<SharedFileSystem> createFileSystem(
      String requestId, NewFileSystem wanted) {
    Creations.check(requestId, wanted);
    Function<Optional<WrappedKey>, CompletionStage<Boolean>> record =
        key -> context.gate().write(() -> decideCreate(requestId, wanted, key));
    return wanted
        .masterKey()
        .map(name ->
            dataKeys
                .create("file system " + wanted.name(), name)
                .thenCompose(key -> record.apply(Optional.of(key))))
        .orElseGet(() -> record.apply(Optional.empty()))
        .thenCompose(_ -> creations.await(requestId, wanted.name()));
  }

  @Override
  public CompletionStage<DataKey> unwrapKey(WrappedKey key) {
    return dataKeys.unwrapUnderAnyName("the file system", key);
  }

  @Override
  public CompletionStage<SharedFileSystem> fileSystemByName(String name) {
    return context
        .gate()
        .read(() -> views.describe(table.byName(name).orElseThrow(() -> noneNamed(name))));
  }

  @Override
  public CompletionStage<SharedFileSystem> fileSystemById(long id) {
    return context.gate().read(() -> visible(table.byId(id), id));
  }

  @Override
  public CompletionStage<SharedFileSystem> currentFileSystem(long anyId) {
    return context.gate().read(() -> visible(table.current(anyId), anyId));
  }

  private SharedFileSystem visible(Optional<FileSystemRecord> found, long id) {
    return views.describe(
        found
            .filter(one -> !(one.phase() instanceof Phase.Retained))
            .orElseThrow(() -> notFound(id)));
  }

  @Override
  public CompletionStage<List<SharedFileSystem>> listFileSystems() {
    return context.gate().read(() -> table.all().stream().map(views::describe).toList());
  }

  @Override
  public CompletionStage<SharedFileSystem> resizeFileSystem(long id, long quotaBytes) {
    FileSystemSizes.checkQuota(quotaBytes);
    return context.gate().write(() -> decideResize(table.currentNamed(id), quotaBytes));
  }

  @Override
  public CompletionStage<Void> deleteFileSystem(
      long id, Optional<Duration> retention, boolean force) {
    retention.ifPresent(VolumeRules::retention);
    MountCheck mounts = new MountCheck(assignments, "or delete it with --force");
    return Polling.decide(
            context,
            () -> {
              Optional<FileSystemRecord> found = table.current(id).or(() -> known(id));
              if (!force && found.isPresent() && found.get().phase() instanceof Phase.Ready) {
                mounts.refuseMounted(found.get());
                if (retention.isEmpty() && isRedundantClone(found.get())) {
                  return put(deleted(found.get(), Optional.of(Duration.ZERO)));
                }
              }
              found.filter(_ -> !force).ifPresent(FileSystemService::refuseUnfinishedRollback);
              return put(found.flatMap(record -> deleted(record, retention)));
            })
        .whenComplete((_, _) -> mounts.end())
        .thenAccept(_ -> bin.resume());
  }

  @Override
  public CompletionStage<SharedFileSystem> restoreFileSystem(long id, String name) {
    VolumeRules.name("file system", name);
    return context.gate().write(() -> decideRestore(id, name));
  }

  @Override
  public CompletionStage<SharedFileSystem> recoverFileSystem(SharedFileSystem copy, String name) {
    VolumeRules.name("file system", name);
    FileSystemSizes.checkQuota(copy.quotaBytes());
    return context
        .gate()
        .write(() -> decideRecover(copy, name))
        .thenApply(recovered -> {
          assignments.start();
          return recovered;
        });
  }

  @Override
  public CompletionStage<Void> purgeFileSystem(long id, boolean keepObjects) {
    return context
        .gate()
        .write(() -> put(known(id).flatMap(record -> purged(record, keepObjects))))
        .thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<HostAndPort> locate(long id) {
    return context
        .gate()
        .read(() -> {
          FileSystemRecord record = table.named(id);
          return assignments
              .heard(record)
              .filter(_ -> record.phase() instanceof Phase.Ready)
              .map(known -> known.last().metaserver().address())
              .orElseThrow(() ->
                  new KurveException(
                      ErrorCode.UNAVAILABLE,
                      "no metaserver serves file system " + record.name() + " yet",
                      Creations.CHECK_METASERVERS));
        });
  }

  @Override
  public CompletionStage<Void> reportHost(HostReport report) {
    views.hosts().note(report);
    return CompletableFuture.allOf();
  }

  @Override
  public CompletionStage<List<Reason>> fileSystemNotices(Optional<String> fileSystem) {
    return context.gate().read(() -> views.notices(table, fileSystem));
  }

  @Override
  public CompletionStage<Taken> createFileSystemSnapshots(
      String requestId, NewSnapshots snapshots) {
    return cuts.create(requestId, snapshots);
  }

  @Override
  public CompletionStage<List<FileSystemSnapshot>> listFileSystemSnapshots(
      Optional<Long> fileSystem) {
    return context
        .gate()
        .read(() ->
            fileSystem
                .map(catalog::listed)
                .orElseGet(catalog::listed)
                .map(catalog::describe)
                .toList());
  }

  @Override
  public CompletionStage<FileSystemSnapshot> fileSystemSnapshotById(SnapshotId snapshot) {
    return context.gate().read(() -> catalog.describe(catalog.byId(snapshot)));
  }

  @Override
  public CompletionStage<FileSystemSnapshot> fileSystemSnapshotByName(
      String fileSystem, String name) {
    return context.gate().read(() -> catalog.describe(catalog.byName(fileSystem, name)));
  }

  @Override
  public CompletionStage<Void> deleteFileSystemSnapshot(SnapshotId snapshot) {
    return change(() ->
        table.snapshot(snapshot).filter(catalog::isListed).map(catalog::delete).orElse(List.of()));
  }

  @Override
  public CompletionStage<Void> dropBlockSnapshots(SnapshotId recoveryPoint) {
    return change(() -> catalog.dropBlocksOfPoint(recoveryPoint));
  }

  @Override
  public CompletionStage<SharedFileSystem> cloneFileSystem(String requestId, NewClone clone) {
    return clones.create(requestId, clone);
  }

  @Override
  public CompletionStage<SharedFileSystem> adoptFileSystem(String requestId, Adoption adoption) {
    return clones.adopt(requestId, adoption);
  }

  @Override
  public CompletionStage<SharedFileSystem> rollbackFileSystem(
      String requestId, SnapshotId snapshot) {
    return clones.rollBack(requestId, snapshot);
  }

  @Override
  public CompletionStage<Void> flattenFileSystem(long id) {
    return new FlattenOrders(context, catalog).start(id);
  }

  @Override
  public CompletionStage<SharedFileSystem> upgradeFileSystem(long id, int maxFormat) {
    return formats.upgrade(id, maxFormat);
  }

  @Override
  public CompletionStage<Void> releasePin(long fileSystem, long pin) {
    return change(
        () -> new PinOrders(table).release(table.named(fileSystem), pin, creations.now()));
  }

  private CompletionStage<Void> change(Supplier<List<Change>> decide) {
    return context.gate().write(() -> new Decision<>(decide.get(), () -> true)).thenAccept(_ -> {});
  }

  private Decision<Boolean> decideCreate(
      String requestId, NewFileSystem wanted, Optional<WrappedKey> key) {
    if (creations.isRecorded(requestId, wanted.name(), existing -> matches(existing, wanted))) {
      return Decision.reply(true);
    }
    creations.requireFree(wanted.name());
    if (key.isPresent()) {
      formats.requireEncryptionSupport(wanted.name());
    }
    if (wanted.earlyReplies()) {
      formats.requireEarlyReplySupport(wanted.name());
    }
    boolean onVolume = wanted.bucket().isEmpty();
    if (onVolume) {
      FileSystemSizes.checkQuotaWithoutBucket(wanted.name(), wanted.quotaBytes());
    }
    long metadataBytes = SharedFileSystem.FIRST_METADATA_BYTES;
    long dataBytes = onVolume ? FileSystemSizes.dataVolumeBytes(wanted.quotaBytes()) : 0;
    long available = volumes.availableBytes(wanted.pool());
    if (metadataBytes + dataBytes > available) {
      throw FileSystemSizes.noSpace(
          wanted.name(),
          metadataBytes + dataBytes,
          available,
          onVolume ? available - metadataBytes : 0);
    }
    Ids.Taken ids = context.ids().take(IdKind.GENERAL, 3);
    long id = ids.first();
    VolumeId metadata = new VolumeId(id + 1);
    Optional<VolumeId> data = Optional.of(new VolumeId(id + 2)).filter(_ -> onVolume);
    FileSystemRecord.Origin origin =
        new FileSystemRecord.Origin(
            creations.newUuid(),
            requestId,
            creations.now(),
            wanted.bucket(),
            wanted.cacheMode(),
            wanted.earlyReplies(),
            wanted.retention(),
            metadata,
            data);
    List<Change> changes = new ArrayList<>(ids.changes());
    changes.add(
        new Change.Put(
            new FileSystemRecord(
                id,
                origin,
                wanted.name(),
                wanted.quotaBytes(),
                new Phase.Creating(),
                formats.ofNewFileSystem(),
                Descent.NONE)));
    changes.addAll(volumes.create(metadata, id, "metadata", metadataBytes, wanted.pool(), key));
    data.ifPresent(volume ->
        changes.addAll(volumes.create(volume, id, "data", dataBytes, wanted.pool(), key)));
    return new Decision<>(changes, () -> true);
  }

  /** Whether a repeated create request describes this file system, which may have grown since. */
  private boolean matches(FileSystemRecord existing, NewFileSystem wanted) {
    return existing.name().equals(wanted.name())
        && existing.quotaBytes() >= wanted.quotaBytes()
        && existing.origin().bucket().equals(wanted.bucket())
        && volumes.poolOf(existing.origin().metadataVolume()).equals(wanted.pool())
        && existing.origin().cacheMode() == wanted.cacheMode()
        && existing.origin().earlyReplies() == wanted.earlyReplies()
        && volumes
            .keyOf(existing.origin().metadataVolume())
            .map(WrappedKey::masterKey)
            .equals(wanted.masterKey())
        && !(existing.descent().cloned() && existing.descent().replaced().isEmpty());
  }

  private Decision<SharedFileSystem> decideResize(FileSystemRecord record, long quotaBytes) {
    if (quotaBytes == record.quotaBytes()) {
      return Decision.reply(views.describe(record));
    }
    if (quotaBytes < record.quotaBytes()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system %s has %s and can't shrink to %s"
              .formatted(
                  record.name(),
                  new ByteSize(record.quotaBytes()).toExact(),
                  new ByteSize(quotaBytes).toExact()),
          "file systems can only grow; create a smaller one and copy the files");
    }
    FileSystemRecord grown = record.with(record.name(), quotaBytes);
    List<Change> changes = new ArrayList<>(List.of(new Change.Put(grown)));
    record
        .origin()
        .dataVolume()
        .ifPresent(volume -> {
          FileSystemSizes.checkQuotaWithoutBucket(record.name(), quotaBytes);
          long before = volumes.describe(volume).sizeBytes();
          long after = FileSystemSizes.dataVolumeBytes(quotaBytes);
          long available = volumes.availableBytes(volumes.poolOf(volume));
          if (after - before > available) {
            throw FileSystemSizes.noSpace(
                record.name(), after - before, available, before + available);
          }
          changes.addAll(volumes.grow(volume, after));
        });
    return new Decision<>(changes, () -> views.describe(grown));
  }

  /**
   * Whether this file system is an unchanged clone of a listed snapshot, whose own file system is
   * not deleted. The snapshot then has all of the clone's files, so the clone may skip the recycle
   * bin (ADR 202). The caller has made sure that the metaserver's report is fresh.
   */
  private boolean isRedundantClone(FileSystemRecord record) {
    return bin.mayBeSkipped()
        && record.descent().replaced().isEmpty()
        && assignments.report(record).filter(SharedFileSystem.Report::unchanged).isPresent()
        && record
            .descent()
            .parent()
            .filter(parent -> parent.snapshot() != 0)
            .flatMap(parent -> table.snapshot(new SnapshotId(parent.snapshot())))
            .filter(origin ->
                catalog.isListed(origin)
                    && origin.request().purpose()
                        != FileSystemSnapshotRecord.Purpose.RECOVERY_POINT)
            .filter(origin -> catalog.owner(origin).phase() instanceof Phase.Ready)
            .filter(origin -> origin.content().blocks().stream().allMatch(this::isIntact))
            .isPresent();
  }

  private boolean isIntact(SnapshotId block) {
    return context
        .table(SnapshotTable.class)
        .snapshot(block)
        .filter(found -> found.damage().isEmpty())
        .isPresent();
  }

  /**
   * Refuses to delete a file system during a rollback. The file system is then Creating, so it
   * would bypass the recycle bin.
   */
  private static void refuseUnfinishedRollback(FileSystemRecord record) {
    if (record.phase() instanceof Phase.Creating && !record.descent().replaced().isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "file system " + record.name() + " is being rolled back",
          "wait for the rollback; with --force, it is destroyed and can't be restored");
    }
  }

  /** The record after a delete request; empty if nothing changes. */
  private Optional<FileSystemRecord> deleted(
      FileSystemRecord record, Optional<Duration> requested) {
    Duration retention =
        requested
            .or(() -> record.origin().retention())
            .orElse(context.table(VolumeTable.class).policy().retention());
    return switch (record.phase()) {
      case Phase.Creating _ -> Optional.of(table.purging(record, false));
      case Phase.Ready _ ->
          Optional.of(
              retention.isZero()
                  ? table.purging(record, false)
                  : record.in(new Phase.Deleted(bin.begin(retention))));
      // A repeated request must not shorten the retention of the first, unless it asks for zero.
      case Phase.Deleted _ ->
          requested.filter(Duration::isZero).map(_ -> table.purging(record, false));
      case Phase.Retained _, Phase.Emptying _, Phase.Destroying _ -> Optional.empty();
    };
  }

  /** The record after a purge request; empty if nothing changes. */
  private Optional<FileSystemRecord> purged(FileSystemRecord record, boolean keepObjects) {
    return switch (record.phase()) {
      case Phase.Creating _, Phase.Ready _ ->
          throw new KurveException(
              ErrorCode.IN_USE,
              "file system " + record.name() + " is not deleted",
              "delete it first with `kurve fs delete " + record.name() + "`");
      case Phase.Deleted _, Phase.Emptying _ -> Optional.of(table.purging(record, keepObjects));
      case Phase.Retained _ -> Optional.of(record.retained(true)).filter(_ -> keepObjects);
      case Phase.Destroying _ -> Optional.empty();
    };
  }

  private Decision<SharedFileSystem> decideRestore(long id, String name) {
    Optional<FileSystemRecord> found =
        known(id)
            .filter(record -> record.phase().hasName() || record.phase() instanceof Phase.Deleted);
    if (found.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "file system " + name + " (" + id + ") is purged: it can't be restored",
          "list the restorable file systems with `kurve fs list`");
    }
    FileSystemRecord record = found.get();
    if (record.phase().hasName()) {
      if (!record.name().equals(name)) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            "file system " + id + " is not deleted: its name is " + record.name(),
            "see `kurve fs info " + record.name() + "`");
      }
      return Decision.reply(views.describe(record));
    }
    requireFree(name);
    FileSystemRecord restored = record.with(name, record.quotaBytes()).in(new Phase.Ready());
    return new Decision<>(List.of(new Change.Put(restored)), () -> views.describe(restored));
  }

  private void requireFree(String name) {
    if (table.byName(name).isPresent()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "another file system now has the name " + name,
          "give this file system another name with --as");
    }
  }

  private Decision<SharedFileSystem> decideRecover(SharedFileSystem copy, String name) {
    long id = copy.id();
    if (known(id).isPresent()) {
      return decideRestore(id, name);
    }
    requireFree(name);
    VolumeId metadata = copy.metadataVolume().id();
    List<Change> changes =
        new ArrayList<>(
            volumes
                .adopt(metadata, id, "metadata", copy.metadataVolume().sizeBytes())
                .orElseThrow(() ->
                    new KurveException(
                        ErrorCode.NOT_FOUND,
                        "no recovery has found volume "
                            + metadata.value()
                            + ", the metadata volume of file system "
                            + copy.name(),
                        "see `kurve volume list`")));
    Optional<VolumeId> data =
        copy.dataVolume().map(volume -> recoverData(id, volume, metadata, changes));
    FileSystemRecord.Origin origin =
        new FileSystemRecord.Origin(
            copy.uuid(),
            VolumeRecord.recoveredName(metadata),
            copy.created(),
            copy.bucket(),
            copy.cacheMode(),
            copy.earlyReplies(),
            Optional.empty(),
            metadata,
            data);
    FileSystemRecord record =
        new FileSystemRecord(
            id,
            origin,
            name,
            copy.quotaBytes(),
            new Phase.Ready(),
            copy.format(),
            Descent.of(copy.ancestry()));
    changes.add(new Change.Put(record));
    return new Decision<>(changes, () -> views.describe(record));
  }

  /**
   * Adopts the recovered data volume. A volume that was never written left no trace on the disks,
   * so a new one replaces it.
   */
  private VolumeId recoverData(
      long fileSystem, BackingVolume copy, VolumeId metadata, List<Change> changes) {
    Optional<List<Change>> adopted = volumes.adopt(copy.id(), fileSystem, "data", copy.sizeBytes());
    if (adopted.isPresent()) {
      changes.addAll(adopted.get());
      return copy.id();
    }
    Ids.Taken ids = context.ids().take(IdKind.GENERAL, 1);
    VolumeId blank = new VolumeId(ids.first());
    changes.addAll(ids.changes());
    changes.addAll(
        volumes.create(
            blank,
            fileSystem,
            "data",
            copy.sizeBytes(),
            volumes.poolOf(metadata),
            volumes.keyOf(metadata)));
    return blank;
  }

  private static Decision<Boolean> put(Optional<FileSystemRecord> changed) {
    return new Decision<>(changed.stream().<Change>map(Change.Put::new).toList(), () -> true);
  }

  /**
   * The file system's record; empty if it was destroyed, because ids are never reused. Throws
   * NOT_FOUND for an id that can't have been issued yet.
   */
  private Optional<FileSystemRecord> known(long id) {
    if (id < 1 || id > context.table(ClusterTable.class).reservedThrough(IdKind.GENERAL)) {
      throw notFound(id);
    }
    return table.byId(id);
  }

  private KurveException noneNamed(String name) {
    boolean restorable =
        table.all().stream()
            .anyMatch(one -> one.name().equals(name) && one.phase() instanceof Phase.Deleted);
    return restorable
        ? new KurveException(
            ErrorCode.NOT_FOUND,
            "file system " + name + " is in the recycle bin",
            "restore it with `kurve fs restore " + name + "`")
        : notFound(name);
  }
}
