package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.security.DataKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The recovery points of one file system in S3. A point is a backup of the metadata volume in the
 * file system's own prefix, and its snapshot name is the number of the pin that keeps its objects
 * (F28, ADR 168). Only the prefix's owner may call the public methods.
 */
public final class RecoveryPoints {
  private static final String FOLDER = "recovery-points/";

  /** The snapshot of an interrupted point is deleted, which retires the point much earlier. */
  private static final Duration ABANDON_AFTER = Duration.ofDays(7);

  private final Repository repository;
  private final Catalog catalog;
  private final KeepMarks marks;
  private final Optional<DataKey> volumeKey;

  public RecoveryPoints(Repository bucket, FileSystemPrefix prefix) {
    this(bucket, prefix, Optional.empty());
  }

  /**
   * @param volumeKey of an encrypted file system's metadata volume; only {@link #add} needs it
   */
  public RecoveryPoints(Repository bucket, FileSystemPrefix prefix, Optional<DataKey> volumeKey) {
    this.volumeKey = volumeKey;
    this.repository = prefix.folder(bucket, FOLDER);
    this.catalog = new Catalog(repository);
    this.marks = new KeepMarks(bucket, prefix);
  }

  Repository repository() {
    return repository;
  }

  /** The points that have a manifest and are not retired, oldest first. Reads no record. */
  List<Catalog.Entry> finished() {
    return catalog.entries().stream()
        .filter(entry -> entry.has(Catalog.Mark.MANIFEST) && !entry.isEnded())
        .toList();
  }

  /** When the newest point was begun. */
  public Optional<Instant> newestTime() {
    return finished().stream().map(entry -> entry.id().time()).max(Comparator.naturalOrder());
  }

  /**
   * Takes a snapshot and stores its point. Then deletes the snapshots of surplus points, whereupon
   * the MDS orders their pins released. Calls must not overlap.
   *
   * @param ancestors those whose objects the file system still needs
   * @param key an encrypted file system uses its own instead
   * @param keep how many points stay; 0: all
   * @return the point's number
   */
  public long add(
      ClusterAccess cluster,
      FileSystemSnapshots mds,
      SharedFileSystem fileSystem,
      List<Ancestry.Ancestor> ancestors,
      Map<String, String> labels,
      Optional<EncryptionKey> key,
      int keep,
      Progress progress) {
    // First, so that no snapshot is taken while the bucket is down.
    List<FileSystemSnapshot> earlier = deleteUnfinished(mds, fileSystem);
    // The ancestors' pins must outlast the point, even if their MDS forgets this clone.
    marks.write(ancestors);
    String name = "recovery-point-" + repository.newId(Stream.empty());
    FileSystemSnapshot snapshot =
        await(
                mds.createFileSystemSnapshots(
                    name,
                    FileSystemSnapshots.NewSnapshots.of(
                        fileSystem.id(), name, FileSystemSnapshot.Kind.RECOVERY_POINT)))
            .fileSystems()
            .getFirst();
    long pin = snapshot.id().value();
    var _ =
        new BackupCreator(repository, cluster)
            .create(
                EncryptedFileSystems.protectPoint(
                    new BackupCreator.Request(
                        new BackupName(fileSystem.name(), Long.toString(pin)),
                        FileSystemLabels.of(snapshot, ancestors).addTo(labels),
                        key,
                        false),
                    snapshot.source(),
                    volumeKey),
                SnapshotSource.ofPart(
                    repository, cluster, snapshot, earlier, FileSystemSnapshot::metadata),
                progress);
    int surplus = keep == 0 ? 0 : Math.max(0, earlier.size() + 1 - keep);
    earlier.stream().limit(surplus).forEach(old -> await(mds.deleteFileSystemSnapshot(old.id())));
    earlier.stream()
        .skip(surplus)
        .filter(old -> old.metadata().isPresent())
        .forEach(old -> await(mds.dropBlockSnapshots(old.id())));
    return pin;
  }

  /** Returns the snapshots of the other points, with those from before a rollback, oldest first. */
  private List<FileSystemSnapshot> deleteUnfinished(
      FileSystemSnapshots mds, SharedFileSystem fileSystem) {
    Set<String> listed =
        finished().stream().map(entry -> entry.name().snapshot()).collect(Collectors.toSet());
    List<FileSystemSnapshot> others = new ArrayList<>();
    for (FileSystemSnapshot snapshot :
        await(mds.listFileSystemSnapshots(Optional.of(fileSystem.id())))) {
      if (snapshot.kind() != FileSystemSnapshot.Kind.RECOVERY_POINT) {
        continue;
      }
      if (snapshot.source().id() == fileSystem.id()
          && !listed.contains(Long.toString(snapshot.id().value()))) {
        await(mds.deleteFileSystemSnapshot(snapshot.id()));
      } else {
        others.add(snapshot);
      }
    }
    return others;
  }

  /**
   * Must precede the release of any pin (F29). Retires the pin's point, if it has one.
   *
   * @return the keys of the keep marks that forbid the release
   */
  public List<String> retire(long pin) {
    retireEach(entry -> entry.name().snapshot().equals(Long.toString(pin)));
    return marks.on(pin);
  }

  /**
   * Must precede a purge of the prefix (F29).
   *
   * @throws KurveException IN_USE while the prefix has a keep mark
   */
  public void retireAll() {
    retireEach(_ -> true);
    List<String> kept = marks.onAnyPin();
    if (!kept.isEmpty()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "another file system or an unfinished import may need its objects, and has left the keep mark "
              + kept.getFirst(),
          "flatten or purge the file system whose cluster and UUID end the mark's name; if its import was given up, run `kurve backup abandon NAME --s3 URL` on that cluster; if that cluster is gone, delete the mark from the bucket");
    }
    // A purge goes by key, and would delete a tombstone before the manifest that it cancels.
    catalog.entries().forEach(catalog::remove);
  }

  private void retireEach(Predicate<Catalog.Entry> which) {
    catalog.entries().stream()
        .filter(entry -> which.test(entry) && !entry.has(Catalog.Mark.DELETED))
        .forEach(catalog::markDeleted);
  }

  /** Deletes the metadata that only retired points need. Returns why some is left. */
  public List<String> collectGarbage() {
    return new Backups(repository).collectGarbage(ABANDON_AFTER);
  }

  /** Keeps the ancestors' pins for this file system, even if their MDS forgets it. */
  public void keep(List<Ancestry.Ancestor> ancestors) {
    marks.write(ancestors);
  }

  /** Removes this file system's keep marks, once neither it nor its points need the ancestors. */
  public void release(List<Ancestry.Ancestor> ancestors) {
    marks.remove(ancestors);
  }
}
