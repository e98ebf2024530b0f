package io.kurve.simulation;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.Backup;
import io.kurve.backup.BackupCreator;
import io.kurve.backup.BackupName;
import io.kurve.backup.Backups;
import io.kurve.backup.EncryptedVolumes;
import io.kurve.backup.EncryptionKey;
import io.kurve.backup.FileSystemBackups;
import io.kurve.backup.Importer;
import io.kurve.backup.Selection;
import io.kurve.backup.spi.Progress;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshot.Kind;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.security.MasterKeyName;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** What {@code kurve fs} does on one cluster. Calls block. */
record FileSystemCommands(FileSystemSite site) {
  static final MasterKeyName MASTER_KEY = new MasterKeyName("default");
  private static final Optional<EncryptionKey> BACKUP_KEY =
      Optional.of(
          EncryptionKey.of(
              "backup.key", "0123456789abcdef".repeat(4).getBytes(StandardCharsets.UTF_8)));
  private static final Map<String, String> LABELS = Map.of("schedule", "daily");
  private static final Duration ABANDON_AFTER = Duration.ofDays(1);
  private static final Progress QUIET = (_, _) -> {};

  List<SharedFileSystem> inState(State state) {
    return site.fileSystems().stream().filter(one -> one.state() == state).toList();
  }

  List<FileSystemSnapshot> snapshots(Kind kind) {
    return await(site.mds().listFileSystemSnapshots(Optional.empty())).stream()
        .filter(one -> one.kind() == kind)
        .toList();
  }

  List<FileSystemSnapshot> snapshotsOf(long fileSystem) {
    return await(site.mds().listFileSystemSnapshots(Optional.of(fileSystem)));
  }

  List<Backup> points() {
    return complete(importer().list(Optional.empty(), Map.of()));
  }

  List<Backup> backups() {
    return complete(backupsAt(Duration.ZERO).list(Optional.empty(), Map.of()));
  }

  private static List<Backup> complete(List<Backup> listed) {
    return listed.stream().filter(one -> one.state() == Backup.State.COMPLETE).toList();
  }

  static UUID ownerOf(Backup point) {
    return UUID.fromString(label(point, Importer.UUID_LABEL).orElseThrow());
  }

  private static Optional<String> label(Backup backup, String key) {
    return backup.description().map(description -> description.labels().get(key));
  }

  /** The other clusters' prefixes that {@code kurve fs prefixes} shows for these file systems. */
  List<String> foreignPrefixes(Stream<SharedFileSystem> fileSystems) {
    return fileSystems
        .flatMap(one -> one.ancestry().ancestors().stream())
        .filter(one -> !one.cluster().equals(site.cluster().id()))
        .map(one -> BucketSlices.folder(one.cluster(), one.uuid()))
        .toList();
  }

  SharedFileSystem create(String name, boolean inBucket, boolean encrypted, boolean earlyReplies) {
    return await(
        site.mds()
            .createFileSystem(
                name,
                new FileSystems.NewFileSystem(
                    name,
                    8 << 20,
                    Optional.of(SimBucket.URL).filter(_ -> inBucket),
                    SharedFileSystem.CacheMode.THROUGH,
                    Optional.empty(),
                    Pool.DEFAULT,
                    Optional.of(MASTER_KEY).filter(_ -> encrypted),
                    earlyReplies)));
  }

  void snapshot(SharedFileSystem fileSystem, String name) {
    await(
        site.mds()
            .createFileSystemSnapshots(
                name, FileSystemSnapshots.NewSnapshots.of(fileSystem.id(), name, Kind.USER)));
  }

  SharedFileSystem cloneOf(Source source, String name) {
    return await(
        site.mds()
            .cloneFileSystem(
                name,
                new FileSystemSnapshots.NewClone(
                    name, source, Optional.empty(), Optional.empty(), Optional.empty())));
  }

  SharedFileSystem rollBack(FileSystemSnapshot snapshot) {
    return await(site.mds().rollbackFileSystem(site.cluster().newRequestId(), snapshot.id()));
  }

  /** What {@code kurve fs flatten} waits for. */
  List<SharedFileSystem> beingFlattened(SharedFileSystem fileSystem) {
    return site.fileSystems().stream()
        .filter(one -> one.firstId() == fileSystem.firstId() && one.ancestry().flattening())
        .filter(one ->
            one.state() == State.READY
                || (one.state() == State.RETAINED && !one.ancestry().ancestors().isEmpty()))
        .toList();
  }

  void delete(SharedFileSystem fileSystem, Duration retention) {
    await(site.mds().deleteFileSystem(fileSystem.id(), Optional.of(retention), true));
  }

  /** Does not block, so later commands can meet the point as they meet an hourly one. */
  CompletionStage<Long> startPoint(SharedFileSystem fileSystem) {
    FileRequest request =
        FileRequest.newBuilder().setMakeRecoveryPoint(Empty.getDefaultInstance()).build();
    return site.askMetaserver(
            fileSystem.id(), served -> served.metadata(fileSystem.id()).call(request))
        .thenApply(FileReply::getRecoveryPoint);
  }

  SharedFileSystem importPoint(Backup point, String name) {
    return importer()
        .importPoint(
            new Importer.Choice(
                point.name().volume(), Optional.of(ownerOf(point)), Optional.of(point.id())),
            SimBucket.URL,
            site,
            name,
            Pool.DEFAULT,
            Optional.empty(),
            Optional.empty(),
            false,
            QUIET)
        .fileSystem();
  }

  Backup backUp(FileSystemSnapshot snapshot) {
    return backupsAt(Duration.ZERO)
        .create(
            new BackupCreator.Request(
                new BackupName(snapshot.fileSystemName(), snapshot.name()),
                LABELS,
                BACKUP_KEY,
                false),
            site.cluster(),
            snapshot,
            snapshotsOf(snapshot.fileSystem()),
            site,
            QUIET);
  }

  SharedFileSystem restore(Backup backup, String name) {
    return backupsAt(Duration.ZERO)
        .restore(
            selection(backup),
            site,
            new FileSystemBackups.Destination(
                name,
                Pool.DEFAULT,
                Optional.empty(),
                label(backup, EncryptedVolumes.LABEL).map(MasterKeyName::new),
                false),
            BACKUP_KEY,
            site,
            QUIET)
        .fileSystem();
  }

  void deleteBackup(Backup backup) {
    var _ = backupsAt(Duration.ZERO).delete(selection(backup), ABANDON_AFTER);
  }

  /** Keeps one backup of each file system. */
  Backups.Deletion prune(Duration clockAhead) {
    return backupsAt(clockAhead).prune(Optional.empty(), LABELS, 1, ABANDON_AFTER);
  }

  private static Selection selection(Backup backup) {
    return new Selection(backup.name(), Optional.of(backup.id()));
  }

  private FileSystemBackups backupsAt(Duration ahead) {
    return new FileSystemBackups(site.repositoryAt(ahead));
  }

  private Importer importer() {
    return new Importer(site.repository(SimBucket.URL));
  }
}
