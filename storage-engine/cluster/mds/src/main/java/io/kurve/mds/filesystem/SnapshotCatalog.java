package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.Snapshot;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Content;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Purpose;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.State;
import io.kurve.mds.snapshot.BackingSnapshots;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.VolumeRules;
import java.util.List;
import java.util.stream.Stream;

/** Looks up the snapshots of file systems as callers name and see them, and deletes them. */
record SnapshotCatalog(FileSystemTable table, FileSystemViews views, BackingSnapshots blocks) {

  /** By id. The recovery points of a file system that is being purged are gone already. */
  Stream<FileSystemSnapshotRecord> listed() {
    return table.snapshots().filter(this::isListed);
  }

  /** Under all ids that the file system has had. */
  Stream<FileSystemSnapshotRecord> listed(long fileSystem) {
    return table.current(fileSystem).stream()
        .flatMap(one -> one.ids().stream())
        .flatMap(table::snapshotsOf)
        .filter(this::isListed);
  }

  boolean isListed(FileSystemSnapshotRecord snapshot) {
    return snapshot.isListed() && hasSource(snapshot);
  }

  boolean hasSource(FileSystemSnapshotRecord snapshot) {
    return table
        .byId(snapshot.fileSystem())
        .filter(one -> one.phase().state() != SharedFileSystem.State.PURGING)
        .isPresent();
  }

  /**
   * @throws KurveException NOT_FOUND
   */
  FileSystemSnapshotRecord byId(SnapshotId id) {
    return table.snapshot(id).filter(this::isListed).orElseThrow(() -> notFound(id.toString()));
  }

  /**
   * Never guesses: a repeated delete must not reach the snapshot of a namesake.
   *
   * @throws KurveException NOT_FOUND, or INVALID_ARGUMENT if several deleted file systems match
   */
  FileSystemSnapshotRecord byName(String fileSystem, String name) {
    String fullName = fileSystem + "@" + name;
    List<FileSystemSnapshotRecord> named =
        listed()
            .filter(one -> one.request().name().equals(name) && fullName(one).equals(fullName))
            .toList();
    List<FileSystemSnapshotRecord> meant =
        table.byName(fileSystem).isEmpty()
            ? named
            : named.stream().filter(one -> owner(one).phase().hasName()).toList();
    if (meant.size() == 1) {
      return meant.getFirst();
    }
    if (named.isEmpty()) {
      throw notFound("snapshot " + fullName);
    }
    throw new KurveException(
        meant.isEmpty() ? ErrorCode.NOT_FOUND : ErrorCode.INVALID_ARGUMENT,
        meant.isEmpty()
            ? "snapshot " + fullName + " exists only for a deleted file system of that name"
            : meant.size() + " deleted file systems have a snapshot " + fullName,
        "choose the snapshot by its ID from `kurve fs snapshot list`, with --id or --snapshot-id");
  }

  static KurveException notFound(String what) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        what + " does not exist",
        "list the snapshots with `kurve fs snapshot list`; for a block volume, see"
            + " `kurve snapshot --help` and `kurve backup --help`");
  }

  /** The file system that was cut. */
  FileSystemRecord source(FileSystemSnapshotRecord snapshot) {
    return table.byId(snapshot.fileSystem()).orElseThrow();
  }

  /** The file system that the snapshot is listed under. */
  FileSystemRecord owner(FileSystemSnapshotRecord snapshot) {
    return table.current(snapshot.fileSystem()).orElseThrow();
  }

  /** Only the file system's name for a hidden snapshot. */
  String fullName(FileSystemSnapshotRecord snapshot) {
    return owner(snapshot).name() + (snapshot.isListed() ? "@" + snapshot.request().name() : "");
  }

  FileSystemSnapshot describe(FileSystemSnapshotRecord snapshot) {
    FileSystemRecord owner = owner(snapshot);
    Content content = snapshot.content();
    String name = snapshot.request().name();
    return new FileSystemSnapshot(
        snapshot.id(),
        owner.id(),
        owner.name(),
        name,
        snapshot.request().purpose() == Purpose.RECOVERY_POINT
            ? FileSystemSnapshot.Kind.RECOVERY_POINT
            : FileSystemSnapshot.Kind.USER,
        content.quotaBytes(),
        content.created(),
        content.group().map(first -> new Snapshot.Group(first, name)),
        content.blocks().stream().findFirst().flatMap(blocks::find),
        content.blocks().stream().skip(1).findFirst().flatMap(blocks::find),
        views.describe(source(snapshot)));
  }

  /** The block snapshots go at once, whether or not a metaserver releases the pin. */
  List<Change> delete(FileSystemSnapshotRecord snapshot) {
    return dropBlocks(snapshot.in(State.DELETED));
  }

  List<Change> dropBlocksOfPoint(SnapshotId id) {
    FileSystemSnapshotRecord point = byId(id);
    if (point.request().purpose() != Purpose.RECOVERY_POINT) {
      throw VolumeRules.invalid(
          "snapshot " + fullName(point) + " is not a recovery point, and needs its block snapshots",
          "delete the snapshot instead");
    }
    return dropBlocks(point);
  }

  private List<Change> dropBlocks(FileSystemSnapshotRecord snapshot) {
    return Stream.concat(
            Stream.of(new Change.Put(snapshot.withoutBlocks())),
            snapshot.content().blocks().stream().flatMap(id -> blocks.delete(id).stream()))
        .toList();
  }
}
