package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.BackupDates;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.Moment;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Applies backups to a standby volume. Each run ends with a {@link StandbyPoint}, which is the base
 * of the next run, and to which a {@link StandbyPromotion} returns (ADR 212).
 */
public final class StandbyRestorer {
  private static final int SOURCE_DIGITS = 6;

  /** One snapshot stays free for the promotion. */
  private static final int MAX_POINTS = Snapshots.MOST_PER_VOLUME - 1;

  private static final int MAX_POINTS_WITHOUT_WARNING = 32;

  /**
   * @param name a valid volume name, which the promotion gives to the volume
   * @param keep the number of points that stay; empty: all (rule R7)
   */
  public record Request(
      Selection backup,
      String name,
      String pool,
      Optional<EncryptionKey> key,
      EncryptedVolumes.Choice encryption,
      Optional<Integer> keep) {}

  private final Repository repository;
  private final ClusterAccess cluster;
  private final List<Pool> pools;
  private final Request request;
  private final Progress progress;
  private final String standbyName;

  public StandbyRestorer(
      Repository repository,
      ClusterAccess cluster,
      List<Pool> pools,
      Request request,
      Progress progress) {
    this.repository = repository;
    this.cluster = cluster;
    this.pools = pools;
    this.request = request;
    this.progress = progress;
    this.standbyName = RestoreVolumeNames.standby(request.name());
  }

  public BackupRestorer.Restored run() {
    return run(true);
  }

  /**
   * Creates no volume. A batch on an unreachable node may still run after its standby was deleted,
   * and nothing would delete a new volume.
   */
  public BackupRestorer.Restored updateExisting() {
    return run(false);
  }

  private BackupRestorer.Restored run(boolean mayCreate) {
    try (Download download = open(request.backup())) {
      Description backup = download.description();
      Optional<VolumeAdmin.VolumeUse> existing = find();
      if (existing.isEmpty() && !mayCreate) {
        throw new KurveException(
            ErrorCode.NOT_FOUND,
            "standby volume " + standbyName + " does not exist",
            "repeat the command without --small");
      }
      // Before the fence, so that a mistaken command does not end a running one.
      existing.map(VolumeAdmin.VolumeUse::volume).ifPresent(volume -> prepare(volume, backup));
      try (StandbyVolume volume =
          new StandbyVolume(cluster, existing.orElseGet(() -> create(download)))) {
        if (existing.isPresent() && volume.points().isEmpty()) {
          completeEarlierCopy(volume, backup);
        }
        Optional<StandbyPoint> base = baseFor(volume.points(), backup);
        // Otherwise the source's pruning could take the backup that the next run continues from.
        download.setKeepsLease(
            base.map(point -> point.backup().equals(backup.id().value())).orElse(true));
        if (base.isEmpty()) {
          fill(volume, download, existing.isEmpty());
        } else if (!base.get().taken().equals(backup.source().taken())) {
          // Also first, because the volume may have reached its limit of snapshots.
          request.keep().ifPresent(_ -> expire(volume.points()));
          advance(volume, download, base.get());
        }
        expire(volume.points());
        return new BackupRestorer.Restored(download.backup(), volume.blocks().volume());
      }
    }
  }

  private Download open(Selection selection) {
    return new Download(
        repository, selection, request.key(), cluster.id() + "/" + standbyName, progress);
  }

  private Optional<VolumeAdmin.VolumeUse> find() {
    // Only a first copy or a refusal needs the listing, which shows all names at one instant.
    return VolumeLookup.active(cluster, standbyName)
        .filter(_ -> VolumeLookup.active(cluster, request.name()).isEmpty())
        .or(this::findInListing);
  }

  private Optional<VolumeAdmin.VolumeUse> findInListing() {
    List<VolumeAdmin.VolumeUse> all = await(cluster.volumes().list());
    if (StandbyVolume.active(all, request.name()).isPresent()) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          "volume "
              + request.name()
              + " exists already, and a standby never changes a promoted volume",
          "choose another name, or delete the volume first");
    }
    if (StandbyVolume.beingRenamed(all, standbyName).isPresent()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "standby volume " + standbyName + " is in the recycle bin after an interrupted promotion",
          "repeat `kurve backup promote`, or start afresh after `kurve backup abandon %s --standby`"
              .formatted(request.name()));
    }
    return StandbyVolume.active(all, standbyName);
  }

  private VolumeAdmin.VolumeUse create(Download download) {
    Description backup = download.description();
    EncryptedVolumes.requireConsent(backup, request.encryption());
    pools.stream()
        .filter(pool -> pool.name().equals(request.pool()))
        .forEach(pool -> requireReserve(pool, download));
    Description.Shape shape = backup.shape();
    VolumeAdmin.NewVolume wanted =
        new VolumeAdmin.NewVolume(
            standbyName,
            shape.sizeBytes(),
            shape.logicalBlockBytes(),
            shape.shared(),
            request.pool(),
            request.encryption().masterKey());
    Volume created =
        await(cluster.volumes().create("standby-" + repository.newId(Stream.empty()), wanted));
    return new VolumeAdmin.VolumeUse(created, List.of(), Optional.empty(), Optional.empty());
  }

  /** The MDS would refuse the first point only after the whole download. */
  private void requireReserve(Pool pool, Download download) {
    long size = download.shape().sizeBytes();
    BackupReader reader = download.reader();
    long mapped =
        IntStream.range(0, Math.toIntExact(Math.ceilDiv(size, Geometry.SEGMENT_BYTES)))
            .filter(segment -> reader.reference(segment).isPresent())
            .mapToLong(segment ->
                Math.min(Geometry.SEGMENT_BYTES, size - Place.ofSegment(segment).offset()))
            .sum();
    long chunks = mapped / Geometry.CHUNK_BYTES * pool.snapshotReservePercent().orElse(0) / 100;
    long reserve = chunks * Geometry.CHUNK_BYTES;
    // With overcommit, the pool's limit is higher than the largest volume.
    long limit = await(cluster.volumes().policy()).limitBytes(pool.capacityBytes());
    // The MDS has the better explanation if the volume itself does not fit.
    if (limit <= pool.capacityBytes()
        && size <= pool.availableBytes()
        && size + reserve > pool.availableBytes()) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the standby of %s needs %s and a snapshot reserve of at least %s, but pool %s has %s available"
              .formatted(
                  request.name(),
                  new ByteSize(size),
                  new ByteSize(reserve),
                  pool.name(),
                  new ByteSize(pool.availableBytes())),
          "add disks, delete and purge volumes, or lower the pool's snapshot reserve");
    }
  }

  /** Refuses a backup that does not fit the volume, and grows the volume. */
  private void prepare(Volume volume, Description backup) {
    var _ = baseFor(StandbyPoint.list(cluster.snapshots(), volume.id()), backup);
    Description.Shape shape = backup.shape();
    if (shape.logicalBlockBytes() != volume.logicalBlockBytes()
        || shape.shared() != volume.shared()
        || (volume.formatted().isPresent() && !volume.formatted().equals(shape.formatted()))) {
      throw ofAnotherVolume(backup);
    }
    Optional<MasterKeyName> masterKey = request.encryption().masterKey();
    if ((masterKey.isPresent() && !masterKey.equals(volume.masterKey()))
        || !List.of(Pool.DEFAULT, volume.pool()).contains(request.pool())) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "the standby of " + request.name() + " was created with another pool or master key",
          "give the options of its first run, or choose another name");
    }
    EncryptedVolumes.requireConsent(
        backup,
        new EncryptedVolumes.Choice(volume.masterKey(), request.encryption().allowsPlaintext()));
    if (shape.sizeBytes() > volume.sizeBytes()) {
      var _ = await(cluster.volumes().resize(standbyName, shape.sizeBytes()));
    }
  }

  /** The newest point. Throws unless the backup may follow it (rule R8). */
  private Optional<StandbyPoint> baseFor(List<StandbyPoint> points, Description backup) {
    if (points.isEmpty()) {
      return Optional.empty();
    }
    StandbyPoint base = points.getLast();
    if (!base.source().equals(sourceOf(backup))
        // The dates are the last resort. A volume that seems newer than its own snapshot was
        // created under a wrong clock.
        || (base.creation().equals(StandbyPoint.UNKNOWN_CREATION)
            && backup.volumeCreated().isAfter(base.taken())
            && !backup.volumeCreated().isAfter(backup.source().taken()))
        // An older volume can get the source's name too, as it leaves the recycle bin.
        || Stream.of(base.creation(), creationOf(backup))
                .filter(creation -> !creation.equals(StandbyPoint.UNKNOWN_CREATION))
                .distinct()
                .count()
            > 1) {
      throw ofAnotherVolume(backup);
    }
    if (isOlder(backup, base)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "backup %s is older than the standby of %s, which has the data of %s"
              .formatted(backup.name(), request.name(), Moment.toHuman(base.taken())),
          "apply a newer backup, or restore this one under another name");
    }
    return Optional.of(base);
  }

  /** A date in the future says nothing about the order, but a volume's backup ids always rise. */
  private boolean isOlder(Description backup, StandbyPoint base) {
    Instant taken = backup.source().taken();
    Instant now = repository.now();
    return BackupDates.isInFuture(taken, now) == BackupDates.isInFuture(base.taken(), now)
        ? taken.isBefore(base.taken())
        : backup.id().value().compareTo(base.backup()) < 0;
  }

  private KurveException ofAnotherVolume(Description backup) {
    return new KurveException(
        ErrorCode.REFUSED,
        "backup %s is of another volume or cluster than the standby of %s"
            .formatted(backup.name(), request.name()),
        "choose another name, or delete the standby with `kurve backup abandon %s --standby`"
            .formatted(request.name()));
  }

  private static String sourceOf(Description backup) {
    String source = backup.source().cluster() + "/" + backup.name().volume();
    return Sha256.hex(source.getBytes(StandardCharsets.UTF_8)).substring(0, SOURCE_DIGITS);
  }

  private static String creationOf(Description backup) {
    long millis = backup.volumeCreated().toEpochMilli();
    return millis > 0 ? "%04x".formatted(1 + millis % 0xffff) : StandbyPoint.UNKNOWN_CREATION;
  }

  /** The first copy is an ordinary restore, so that it resumes without downloading again. */
  private void fill(StandbyVolume volume, Download download, boolean isNew) {
    BlockVolume blocks = volume.blocks();
    RestoreWriter writer = new RestoreWriter(blocks, download);
    if (isNew && blocks.volume().mappedBytes() == 0) {
      writer.run();
    } else if (writer.resume()) {
      volume.requireSnapshots();
      writer.run();
    } else {
      // The following writes would make another backup's resume point wrong.
      TemporaryVolume.awaitIo(blocks, blocks.discard(0, Geometry.BLOCK_BYTES));
      write(volume, download, Optional.empty(), Optional.empty());
    }
    try {
      finish(volume, download);
    } catch (KurveException refusal) {
      // Other volumes, such as standbys that began at the same time, have taken the reserve.
      if (refusal.code() == ErrorCode.NO_SPACE && volume.points().isEmpty()) {
        writer.recordEnd();
      }
      throw refusal;
    }
  }

  /** Finishing an earlier backup's first copy and applying the changes spares a second download. */
  private void completeEarlierCopy(StandbyVolume volume, Description next) {
    byte[] block = RestoreWriter.firstBlock(volume.blocks());
    new Catalog(repository)
        .entries(next.name().volume()).stream()
            .filter(entry -> entry.id().compareTo(next.id()) < 0)
            .filter(entry ->
                ResumePoint.decode(block, entry.id(), volume.blocks().volume().id()).isPresent())
            .findFirst()
            .flatMap(entry -> openBase(entry.id().value()))
            .ifPresent(opened -> {
              try (Download earlier = opened) {
                Description last = earlier.description();
                if (sourceOf(last).equals(sourceOf(next))
                    && last.volumeCreated().equals(next.volumeCreated())
                    && last.source().taken().isBefore(next.source().taken())) {
                  earlier.setKeepsLease(true);
                  fill(volume, earlier, false);
                }
              } catch (KurveException failure) {
                // The damage of an earlier backup must not hold up the next one.
                if (failure.code() != ErrorCode.BAD_STORE
                    && failure.code() != ErrorCode.NOT_FOUND) {
                  throw failure;
                }
                warnOfFullComparison(failure.text());
              }
            });
  }

  private void advance(StandbyVolume volume, Download download, StandbyPoint base) {
    if (volume.points().size() >= MAX_POINTS) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the standby of %s has reached the limit of %d applied backups"
              .formatted(request.name(), MAX_POINTS),
          "add --keep N, with a lower N, to delete the older ones");
    }
    Optional<Download> previous = openBase(base.backup());
    previous.ifPresent(download::leaseWith);
    write(volume, download, previous.map(_ -> base), previous.map(Download::reader));
    finish(volume, download);
    // Only after success, because the next run needs the same base otherwise.
    previous.ifPresent(Download::close);
  }

  private Optional<Download> openBase(String backupId) {
    String cause = "it is deleted";
    for (Catalog.Entry entry : new Catalog(repository).entries(request.backup().name().volume())) {
      if (entry.id().value().equals(backupId)) {
        try {
          return Optional.of(open(new Selection(entry.name(), Optional.of(entry.id()))));
        } catch (KurveException unusable) {
          if (unusable.code() == ErrorCode.UNAVAILABLE) {
            throw unusable;
          }
          cause = unusable.text();
        }
      }
    }
    warnOfFullComparison(cause);
    return Optional.empty();
  }

  private void warnOfFullComparison(String cause) {
    progress.warn(
        "all data is downloaded and compared, because the standby's last backup is unusable: "
            + cause);
  }

  private void write(
      StandbyVolume volume,
      Download download,
      Optional<StandbyPoint> point,
      Optional<BackupReader> base) {
    IntFunction<BitSet> local = volume.changesToApply(point, repository.workers());
    StandbyWriter writer =
        new StandbyWriter(volume, download.reader(), base, repository.workers(), progress);
    download.explainDeletion(() -> writer.run(local));
  }

  private void finish(StandbyVolume volume, Download download) {
    Description backup = download.description();
    backup
        .shape()
        .formatted()
        .ifPresent(made -> await(cluster.recordFileSystem(volume.blocks(), made)));
    volume.addPoint(
        StandbyPoint.name(
            backup.source().taken(), sourceOf(backup), creationOf(backup), backup.id().value()));
    download.setKeepsLease(true);
  }

  private void expire(List<StandbyPoint> points) {
    points.reversed().stream()
        .skip(request.keep().orElse(points.size()))
        .forEach(point -> await(cluster.snapshots().deleteSnapshot(point.snapshot().id())));
    if (request.keep().isEmpty() && points.size() > MAX_POINTS_WITHOUT_WARNING) {
      progress.warn(
          "volume %s has %d snapshots, of at most %d — add --keep N to delete the older ones"
              .formatted(standbyName, points.size(), MAX_POINTS));
    }
  }
}
