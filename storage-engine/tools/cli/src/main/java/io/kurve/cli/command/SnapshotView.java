package io.kurve.cli.command;

import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The fields of a snapshot on the command line: as JSON (the components) and as text.
 *
 * @param group the id of the first snapshot of its group
 */
record SnapshotView(
    String volume,
    String name,
    long id,
    long volumeId,
    boolean volumeDeleted,
    long sizeBytes,
    Optional<Long> usedBytes,
    Instant created,
    Optional<Long> group,
    Optional<Boolean> synced,
    Optional<String> syncProblem) {

  static SnapshotView of(Snapshot snapshot, boolean volumeDeleted, Optional<Long> usedBytes) {
    return new SnapshotView(
        snapshot.volumeName(),
        snapshot.name(),
        snapshot.id().value(),
        snapshot.volume().value(),
        volumeDeleted,
        snapshot.sizeBytes(),
        usedBytes,
        snapshot.created(),
        snapshot.group().map(group -> group.id().value()),
        snapshot.sync().map(VolumeSync.Result::isSynced),
        snapshot.sync().filter(sync -> !sync.isSynced()).map(VolumeSync.Result::problem));
  }

  static String table(List<SnapshotView> snapshots) {
    Table table = new Table("NAME", "ID", "SIZE", "USED", "CREATED", "GROUP", "VOLUME STATE");
    for (SnapshotView one : snapshots) {
      table.row(
          one.fullName(),
          one.id(),
          new ByteSize(one.sizeBytes()),
          Details.sizeText(one.usedBytes()),
          Moment.toHuman(one.created()),
          one.groupText(),
          one.volumeState());
    }
    return table.toString();
  }

  String info() {
    return new Table("SNAPSHOT", fullName())
        .row("id", id)
        .row("size", new ByteSize(sizeBytes))
        .row("used", Details.sizeText(usedBytes))
        .row("created", Moment.toHuman(created))
        .row("group", groupText())
        .row(
            "synced",
            syncProblem.map(why -> "no (" + why + ")").orElse(synced.isPresent() ? "yes" : "-"))
        .row("volume", volumeState())
        .toString();
  }

  private String fullName() {
    return new SnapshotName(volume, name).toString();
  }

  private String groupText() {
    return group.map(String::valueOf).orElse("-");
  }

  private String volumeState() {
    return volumeDeleted ? "deleted" : "active";
  }
}
