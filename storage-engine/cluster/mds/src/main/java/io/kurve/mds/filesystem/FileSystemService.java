package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.time.EventLoop;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.cluster.Ids;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.RecycleBin;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The life of file systems: create, grow, delete, restore, purge. See {@link Phase}. */
public final class FileSystemService implements FileSystems, NoSnapshots {
  /** Below the time that a client gives one MDS, so that the client hears why it must wait. */
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(3);

  private static final Duration POLL = Duration.ofMillis(50);
  private static final String CHECK_METASERVERS =
      "check that a metaserver is running; see `kurve cluster status`";

  private final LeaderContext context;
  private final FileSystemTable table;
  private final BackingVolumes volumes;
  private final RecycleBin bin;
  private final Assignments assignments;
  private final FileSystemViews views;

  public FileSystemService(LeaderContext context, FileSystemViews views) {
    this.context = context;
    this.table = context.table(FileSystemTable.class);
    this.volumes = views.volumes();
    this.bin = views.bin();
    this.assignments = views.assignments();
    this.views = views;
  }

  @Override
  public CompletionStage<SharedFileSystem> createFileSystem(
      String requestId, NewFileSystem wanted) {
    VolumeRules.label("a request id", requestId);
    VolumeRules.name("file system", wanted.name());
    FileSystemSizes.checkQuota(wanted.quotaBytes());
    wanted.retention().ifPresent(VolumeRules::retention);
    return context
        .gate()
        .write(() -> decideCreate(requestId, wanted))
        .thenCompose(_ -> {
          assignments.start();
          return patiently(() -> Decision.reply(created(requestId, wanted.name())));
        });
  }

  @Override
  public CompletionStage<SharedFileSystem> fileSystemByName(String name) {
    return context
        .gate()
        .read(() -> views.describe(table.byName(name).orElseThrow(() -> noneNamed(name))));
  }

  @Override
  public CompletionStage<SharedFileSystem> fileSystemById(long id) {
    return context
        .gate()
        .read(() -> views.describe(table.byId(id).orElseThrow(() -> notFound(id))));
  }

  @Override
  public CompletionStage<List<SharedFileSystem>> listFileSystems() {
    return context.gate().read(() -> table.all().stream().map(views::describe).toList());
  }

  @Override
  public CompletionStage<SharedFileSystem> resizeFileSystem(long id, long quotaBytes) {
    FileSystemSizes.checkQuota(quotaBytes);
    return context.gate().write(() -> decideResize(named(id), quotaBytes));
  }

  @Override
  public CompletionStage<Void> deleteFileSystem(
      long id, Optional<Duration> retention, boolean force) {
    retention.ifPresent(VolumeRules::retention);
    Map<String, Long> heartbeatsBefore = new TreeMap<>();
    return patiently(
            () -> {
              Optional<FileSystemRecord> found = known(id);
              if (!force && found.isPresent() && found.get().phase() instanceof Phase.Ready) {
                refuseMounted(found.get(), heartbeatsBefore);
              }
              return put(found.flatMap(record -> deleted(record, retention)));
            })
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
          FileSystemRecord record = named(id);
          return assignments
              .heard(record)
              .filter(_ -> record.phase() instanceof Phase.Ready)
              .map(known -> known.last().metaserver().address())
              .orElseThrow(() ->
                  new KurveException(
                      ErrorCode.UNAVAILABLE,
                      "no metaserver serves file system " + record.name() + " yet",
                      CHECK_METASERVERS));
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

  private Decision<Boolean> decideCreate(String requestId, NewFileSystem wanted) {
    Optional<FileSystemRecord> same = table.byRequest(requestId);
    if (same.isPresent()) {
      refuseDifferent(same.get(), wanted);
      return Decision.reply(true);
    }
    refuseFailed(requestId, wanted.name());
    if (table.byName(wanted.name()).isPresent()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "file system " + wanted.name() + " exists already",
          "choose another name, or delete it first");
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
            new UUID(context.random().nextLong(), context.random().nextLong()),
            requestId,
            context.now().truncatedTo(ChronoUnit.MILLIS),
            wanted.bucket(),
            wanted.cacheMode(),
            wanted.retention(),
            metadata,
            data);
    List<Change> changes = new ArrayList<>(ids.changes());
    changes.add(
        new Change.Put(
            new FileSystemRecord(
                id, origin, wanted.name(), wanted.quotaBytes(), new Phase.Creating())));
    changes.addAll(volumes.create(metadata, id, "metadata", metadataBytes, wanted.pool()));
    data.ifPresent(
        volume -> changes.addAll(volumes.create(volume, id, "data", dataBytes, wanted.pool())));
    return new Decision<>(changes, () -> true);
  }

  /** The file system may have grown since. */
  private void refuseDifferent(FileSystemRecord made, NewFileSystem wanted) {
    if (!made.name().equals(wanted.name())
        || made.quotaBytes() < wanted.quotaBytes()
        || !made.origin().bucket().equals(wanted.bucket())
        || !volumes.poolOf(made.origin().metadataVolume()).equals(wanted.pool())
        || made.origin().cacheMode() != wanted.cacheMode()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "the same request id already created file system "
              + made.name()
              + " with different parameters",
          "use a new request id for another file system");
    }
  }

  private void refuseFailed(String requestId, String name) {
    Optional<String> reason = assignments.failures().tell(requestId);
    if (reason.isPresent()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system " + name + " was not created: " + reason.get(),
          "correct the cause, then create it again");
    }
  }

  /** A failure is reported only when the record is gone, so that nothing is left behind. */
  private SharedFileSystem created(String requestId, String name) {
    Optional<FileSystemRecord> found = table.byRequest(requestId);
    if (found.isEmpty()) {
      refuseFailed(requestId, name);
      throw notFound(name);
    }
    FileSystemRecord record = found.get();
    return switch (record.phase()) {
      case Phase.Ready _ -> views.describe(record);
      case Phase.Creating _ ->
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "the MDS is waiting for a metaserver to format file system "
                  + name
                  + assignments
                      .report(record)
                      .flatMap(Report::problem)
                      .map(": "::concat)
                      .orElse(""),
              CHECK_METASERVERS);
      case Phase.Destroying(Optional<String> failure) when failure.isPresent() ->
          throw new KurveException(
              ErrorCode.UNAVAILABLE,
              "the MDS is removing file system "
                  + name
                  + ", which was not created: "
                  + failure.get(),
              "see `kurve cluster status`");
      case Phase.Deleted _, Phase.Emptying _, Phase.Destroying _ -> throw notFound(name);
    };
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
    FileSystemRecord grown =
        new FileSystemRecord(
            record.id(), record.origin(), record.name(), quotaBytes, record.phase());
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
   * Trusts only a report that was made after the request arrived: that of the second heartbeat
   * since. An older one could miss a new mount, or show one that has just ended.
   *
   * @param heartbeatsBefore each metaserver's count when this request first saw it
   */
  private void refuseMounted(FileSystemRecord record, Map<String, Long> heartbeatsBefore) {
    boolean fresh =
        assignments
            .heard(record)
            .filter(known -> {
              String name = known.last().metaserver().name();
              heartbeatsBefore.putIfAbsent(name, known.count());
              return known.count() >= heartbeatsBefore.getOrDefault(name, 0L) + 2;
            })
            .isPresent();
    Report report =
        assignments
            .report(record)
            .filter(latest -> fresh && latest.serving())
            .orElseThrow(() -> mayBeMounted(record));
    List<String> hosts =
        report.sessions().stream().filter(Session::isLive).map(Session::host).distinct().toList();
    if (!hosts.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "file system " + record.name() + " is mounted on " + String.join(", ", hosts),
          "unmount it first; if the host is dead, run `kurve fs evict %s --host %s`"
              .formatted(record.name(), hosts.getFirst()));
    }
  }

  /** UNAVAILABLE, which is retried, only while a report can be expected soon. */
  private KurveException mayBeMounted(FileSystemRecord record) {
    boolean broken =
        assignments
            .report(record)
            .filter(one -> !one.serving())
            .flatMap(Report::problem)
            .isPresent();
    boolean abandoned =
        assignments.isUnserved(record) && assignments.metaservers().available().isEmpty();
    return new KurveException(
        broken || abandoned ? ErrorCode.IN_USE : ErrorCode.UNAVAILABLE,
        "file system " + record.name() + " may be mounted: no metaserver serves it and can tell",
        CHECK_METASERVERS + "; or delete it with --force");
  }

  /** Empty when nothing changes. */
  private Optional<FileSystemRecord> deleted(FileSystemRecord record, Optional<Duration> asked) {
    Duration retention =
        asked
            .or(() -> record.origin().retention())
            .orElse(context.table(VolumeTable.class).policy().retention());
    return switch (record.phase()) {
      case Phase.Creating _ -> Optional.of(record.purging(false));
      case Phase.Ready _ ->
          Optional.of(
              retention.isZero()
                  ? record.purging(false)
                  : record.in(new Phase.Deleted(bin.begin(retention))));
      // A repeated request must not shorten the stay that the first one granted.
      case Phase.Deleted _ -> asked.filter(Duration::isZero).map(_ -> record.purging(false));
      case Phase.Emptying _, Phase.Destroying _ -> Optional.empty();
    };
  }

  /** Empty when nothing changes. */
  private static Optional<FileSystemRecord> purged(FileSystemRecord record, boolean keepObjects) {
    return switch (record.phase()) {
      case Phase.Creating _, Phase.Ready _ ->
          throw new KurveException(
              ErrorCode.IN_USE,
              "file system " + record.name() + " is not deleted",
              "delete it first with `kurve fs delete " + record.name() + "`");
      case Phase.Deleted _, Phase.Emptying _ -> Optional.of(record.purging(keepObjects));
      case Phase.Destroying _ -> Optional.empty();
    };
  }

  private Decision<SharedFileSystem> decideRestore(long id, String name) {
    Optional<FileSystemRecord> found =
        known(id).filter(record -> record.phase().state() != SharedFileSystem.State.PURGING);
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
    FileSystemRecord back =
        new FileSystemRecord(id, record.origin(), name, record.quotaBytes(), new Phase.Ready());
    return new Decision<>(List.of(new Change.Put(back)), () -> views.describe(back));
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
        copy.dataVolume().map(volume -> recoverData(id, volume, volumes.poolOf(metadata), changes));
    FileSystemRecord.Origin origin =
        new FileSystemRecord.Origin(
            copy.uuid(),
            VolumeRecord.recoveredName(metadata),
            copy.created(),
            copy.bucket(),
            copy.cacheMode(),
            Optional.empty(),
            metadata,
            data);
    FileSystemRecord record =
        new FileSystemRecord(id, origin, name, copy.quotaBytes(), new Phase.Ready());
    changes.add(new Change.Put(record));
    return new Decision<>(changes, () -> views.describe(record));
  }

  /** A data volume that was never written has left no trace, and is replaced. */
  private VolumeId recoverData(
      long fileSystem, BackingVolume copy, String pool, List<Change> changes) {
    Optional<List<Change>> adopted = volumes.adopt(copy.id(), fileSystem, "data", copy.sizeBytes());
    if (adopted.isPresent()) {
      changes.addAll(adopted.get());
      return copy.id();
    }
    Ids.Taken ids = context.ids().take(IdKind.GENERAL, 1);
    VolumeId blank = new VolumeId(ids.first());
    changes.addAll(ids.changes());
    changes.addAll(volumes.create(blank, fileSystem, "data", copy.sizeBytes(), pool));
    return blank;
  }

  /** Decides again and again while the answer is UNAVAILABLE, for a limited time. */
  private <T> CompletionStage<T> patiently(Supplier<Decision<T>> decide) {
    return retry(decide, context.loop().nanoTime() + LONGEST_WAIT.toNanos());
  }

  private <T> CompletionStage<T> retry(Supplier<Decision<T>> decide, long untilNanos) {
    return context
        .gate()
        .write(decide)
        .exceptionallyCompose(failure -> {
          if (LeaderContext.cause(failure) instanceof KurveException known
              && known.code() == ErrorCode.UNAVAILABLE
              && context.loop().nanoTime() - untilNanos < 0) {
            CompletableFuture<Boolean> paused = new CompletableFuture<>();
            EventLoop.Timer _ = context.loop().schedule(POLL, () -> paused.complete(true));
            return paused.thenCompose(_ -> retry(decide, untilNanos));
          }
          return CompletableFuture.failedStage(failure);
        });
  }

  private static Decision<Boolean> put(Optional<FileSystemRecord> changed) {
    return new Decision<>(changed.stream().<Change>map(Change.Put::new).toList(), () -> true);
  }

  private FileSystemRecord named(long id) {
    return table.byId(id).filter(one -> one.phase().hasName()).orElseThrow(() -> notFound(id));
  }

  /** Empty: it was destroyed before, since ids are not given twice. */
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

  private static KurveException notFound(Object nameOrId) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "file system " + nameOrId + " does not exist",
        "list them with `kurve fs list`");
  }
}
