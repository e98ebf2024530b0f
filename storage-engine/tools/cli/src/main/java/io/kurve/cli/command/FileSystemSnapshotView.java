package io.kurve.cli.command;

import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a file system on the command line: as JSON (the components) and as text.
 *
 * @param sizeBytes the quota when it was taken
 * @param group shared by the snapshots that were taken together
 */
record FileSystemSnapshotView(
    String fileSystem,
    String name,
    long id,
    long fileSystemId,
    boolean fileSystemDeleted,
    long sizeBytes,
    Instant created,
    Optional<Long> group) {

  static FileSystemSnapshotView of(FileSystemSnapshot snapshot, boolean fileSystemDeleted) {
    return new FileSystemSnapshotView(
        snapshot.fileSystemName(),
        snapshot.name(),
        snapshot.id().value(),
        snapshot.fileSystem(),
        fileSystemDeleted,
        snapshot.quotaBytes(),
        snapshot.created(),
        snapshot.group().map(one -> one.id().value()));
  }

  static String table(List<FileSystemSnapshotView> snapshots) {
    Table table = new Table("NAME", "ID", "SIZE", "CREATED", "GROUP", "FILE SYSTEM STATE");
    for (FileSystemSnapshotView one : snapshots) {
      table.row(
          new SnapshotName(one.fileSystem, one.name),
          one.id,
          new ByteSize(one.sizeBytes),
          Moment.toHuman(one.created),
          one.group.map(String::valueOf).orElse("-"),
          one.fileSystemDeleted ? "deleted" : "active");
    }
    return table.toString();
  }
}
