package io.kurve.backup;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.FileSystemTarget;
import io.kurve.backup.spi.Progress;
import io.kurve.backup.spi.Slices;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Backups of shared file systems (F28, ADR 169). Each is two backups of one cut: first of the data
 * volume or the slices, then of the metadata volume. The second names the first, and stands for
 * both.
 */
public final class FileSystemBackups implements StoredBackups {
  /** A new file system, and the backup or recovery point that it was made of. */
  public record Restored(Backup backup, SharedFileSystem fileSystem) {}

  /** Opens the buckets in which file systems keep their data. */
  public interface Buckets {
    /** Also reads what the file system has inherited. */
    Slices slicesOf(SharedFileSystem fileSystem);

    Slices slicesIn(Bucket bucket, FileSystemPrefix prefix);

    Repository repository(Bucket bucket);
  }

  /**
   * The file system that a restore makes.
   *
   * @param name a valid name
   * @param bucket for the data of a file system in S3; empty: the original's
   * @param masterKey given exactly if the original was encrypted
   * @param earlyReplies a backup does not record whether the original had them
   */
  public record Destination(
      String name,
      String pool,
      Optional<Bucket> bucket,
      Optional<MasterKeyName> masterKey,
      boolean earlyReplies) {}

  static final String METADATA_FOLDER = Repository.FOLDER + "file-systems/metadata/";

  /** Begins the name under which a restore holds its leases. */
  static final String RESTORE_HOLDER = "restore ";

  private final Repository metadata;
  private final Repository data;
  private final DataParts parts;
  private final Backups backups;

  public FileSystemBackups(Repository repository) {
    this.metadata = repository.at(METADATA_FOLDER);
    this.data = repository.at(Repository.FOLDER + "file-systems/data/");
    this.parts = new DataParts(metadata, data);
    this.backups = new Backups(metadata, parts);
  }

  /**
   * Returns the existing backup if the same request has been completed before.
   *
   * @param siblings all snapshots of the same file system
   */
  public Backup create(
      BackupCreator.Request asked,
      ClusterAccess cluster,
      FileSystemSnapshot snapshot,
      List<FileSystemSnapshot> siblings,
      Buckets buckets,
      Progress progress) {
    if (snapshot.kind() != FileSystemSnapshot.Kind.USER) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "snapshot " + snapshot.fullName() + " belongs to a recovery point",
          "take a snapshot with `kurve fs snapshot create`");
    }
    BackupCreator.Request request = EncryptedFileSystems.protect(asked, snapshot.source());
    if (request.labels().keySet().stream()
        .anyMatch(key -> key.startsWith(FileSystemLabels.PREFIX))) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "labels that start with " + FileSystemLabels.PREFIX + " are reserved",
          "choose another key");
    }
    SnapshotSource ofMetadata =
        SnapshotSource.ofPart(metadata, cluster, snapshot, siblings, FileSystemSnapshot::metadata);
    BackupSource ofData =
        snapshot.data().isPresent()
            ? SnapshotSource.ofPart(data, cluster, snapshot, siblings, FileSystemSnapshot::data)
            : new SliceSource(
                data, ofMetadata, buckets.slicesOf(snapshot.source()), request.key(), progress);
    Backup part = new BackupCreator(data, cluster).create(request, ofData, progress);
    Map<String, String> labels = FileSystemLabels.of(snapshot, List.of()).addTo(request.labels());
    labels.put(DataParts.LABEL, part.id().value());
    Backup backup =
        new BackupCreator(metadata, cluster)
            .create(
                new BackupCreator.Request(request.name(), labels, request.key(), request.full()),
                ofMetadata,
                progress);
    return shown(backup, parts.partOf(backup));
  }

  public Restored restore(
      Selection selection,
      FileSystemTarget target,
      Destination destination,
      Optional<EncryptionKey> key,
      Buckets buckets,
      Progress progress) {
    String holder = RESTORE_HOLDER + target.cluster().id() + "/" + destination.name();
    try (Download download = new Download(metadata, usable(selection), key, holder, progress);
        Download part = dataOf(download, key, holder, progress)) {
      Backup backup = download.authenticated();
      FileSystems.NewFileSystem wanted = wanted(backup, destination);
      StagedFileSystem staged = new StagedFileSystem(target, wanted, backup.id(), progress);
      SharedFileSystem restored =
          staged.create(
              metadata,
              download,
              List.of(),
              (prefix, restoredMetadata) -> {
                if (wanted.bucket().isEmpty()) {
                  return Optional.of(staged.restore(data, part, "data").id());
                }

                AbandonedRestores.mark(buckets.repository(wanted.bucket().get()), prefix);
                Slices objects = buckets.slicesIn(wanted.bucket().get(), prefix);
                // The open volume shows the MDS that the restore is not abandoned.
                staged.read(
                    restoredMetadata,
                    opened -> {
                      if (wanted.masterKey().isPresent()) {
                        objects.useKeyOf(opened);
                      }
                      SliceWriter.restore(part, objects);
                    });
                return Optional.empty();
              },
              prefix ->
                  wanted
                      .bucket()
                      .ifPresent(bucket ->
                          AbandonedRestores.deletePrefix(buckets.repository(bucket), prefix)));
      wanted
          .bucket()
          .ifPresent(bucket ->
              AbandonedRestores.unmark(
                  buckets.repository(bucket),
                  new FileSystemPrefix(target.cluster().id(), restored.uuid()),
                  progress));
      return new Restored(shown(backup, part.backup()), restored);
    }
  }

  /** Leases the data before any metadata is read, so that a deletion in between spares both. */
  private Download dataOf(
      Download ofMetadata, Optional<EncryptionKey> key, String holder, Progress progress) {
    Download part =
        new Download(
            data, Selection.of(parts.partOf(ofMetadata.authenticated())), key, holder, progress);
    part.leaseWith(ofMetadata);
    return part;
  }

  /** If a snapshot has several backups, a backup with damaged data is chosen last. */
  private Selection usable(Selection selection) {
    Catalog catalog = new Catalog(metadata);
    List<Backup> copies =
        parts
            .join(selection.unambiguous(catalog, catalog.entries(selection.name().volume())))
            .stream()
            .map(Catalog.Described::backup)
            .toList();
    List<Backup> complete =
        copies.stream().filter(copy -> copy.state() == Backup.State.COMPLETE).toList();
    return complete.isEmpty() || complete.size() == copies.size()
        ? selection
        : Selection.of(complete.getLast());
  }

  private static FileSystems.NewFileSystem wanted(Backup backup, Destination destination) {
    FileSystemLabels stored = FileSystemLabels.of(backup);
    if (destination.bucket().isPresent() && stored.bucket().isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "backup " + backup.name() + " is of a file system on volumes, and is restored as one",
          "omit --data-s3");
    }
    return new FileSystems.NewFileSystem(
        destination.name(),
        stored.quotaBytes(),
        destination.bucket().or(stored::bucket),
        stored.cacheMode(),
        Optional.empty(),
        destination.pool(),
        EncryptedFileSystems.masterKeyFor(backup, destination.masterKey()),
        destination.earlyReplies());
  }

  @Override
  public List<Backup> list(
      Optional<String> fileSystem, Map<String, String> labels, Runnable onRead) {
    return shown(backups.list(fileSystem, labels, onRead));
  }

  /** See {@link Backups#forEach}. */
  void forEach(
      Optional<Set<String>> fileSystems,
      Predicate<Catalog.Entry> isWanted,
      Consumer<Backup> action) {
    backups.forEach(
        fileSystems, isWanted, backup -> action.accept(FileSystemLabels.shown(backup, Map.of())));
  }

  /** See {@link Backups#readAgain}. */
  List<Backup> readAgain(List<BackupSummary> summaries) {
    return shown(backups.readAgain(summaries));
  }

  @Override
  public void requireNoUnknownAfter(String fileSystem, BackupId chosen) {
    backups.requireNoUnknownAfter(fileSystem, chosen);
  }

  @Override
  public Backup verify(Selection selection, Optional<EncryptionKey> key, Progress progress) {
    String holder = metadata.newId(Stream.empty()).value();
    try (Download download = new Download(metadata, usable(selection), key, holder, progress);
        Download part = dataOf(download, key, holder, progress)) {
      return shown(download.verify(), part.verify());
    }
  }

  @Override
  public Backups.Deletion delete(Selection selection, Duration abandonAfter) {
    // A run that was interrupted in its data has no metadata that would name it.
    Catalog catalog = new Catalog(data);
    List<Catalog.Entry> interrupted =
        catalog.entries(selection.name().volume()).stream()
            .filter(entry -> selection.matches(entry) && entry.isUnfinished())
            .toList();
    boolean onlyData =
        !interrupted.isEmpty()
            && new Catalog(metadata)
                .entries(selection.name().volume()).stream().noneMatch(selection::matches);
    Backups.Deletion deletion =
        onlyData
            ? new Backups.Deletion(List.of(), List.of())
            : backups.delete(selection, abandonAfter);
    catalog.abandon(selection.name().volume(), interrupted);
    return shown(deletion).withWarnings(collectData(abandonAfter));
  }

  @Override
  public Backups.Deletion prune(
      Optional<String> fileSystem, Map<String, String> labels, int keep, Duration abandonAfter) {
    return shown(backups.prune(fileSystem, labels, keep, abandonAfter))
        .withWarnings(collectData(abandonAfter));
  }

  @Override
  public Backups.Deletion pruneOnly(String fileSystem, Map<String, String> labels, int keep) {
    return shown(backups.pruneOnly(fileSystem, labels, keep))
        .withWarnings(new Backups(data).collectGarbageOf(fileSystem));
  }

  @Override
  public List<String> collectGarbage(Duration abandonAfter) {
    return new CollectionSteps()
        .run(() -> backups.collectGarbage(abandonAfter))
        .run(() -> collectData(abandonAfter))
        .finish();
  }

  private List<String> collectData(Duration abandonAfter) {
    CollectionSteps steps = new CollectionSteps();
    Instant limit = data.now().minus(abandonAfter);
    for (String name : parts.fileSystems()) {
      steps.run(() -> {
        parts.deleteOrphans(name, limit);
        return List.of();
      });
    }
    return steps.run(() -> new Backups(data).collectGarbage(abandonAfter)).finish();
  }

  private static Backups.Deletion shown(Backups.Deletion deletion) {
    return new Backups.Deletion(shown(deletion.deleted()), deletion.warnings());
  }

  private static Backup shown(Backup backup, Backup part) {
    return FileSystemLabels.shown(DataParts.join(backup, Optional.of(part)), Map.of());
  }

  private static List<Backup> shown(List<Backup> stored) {
    return stored.stream().map(backup -> FileSystemLabels.shown(backup, Map.of())).toList();
  }
}
