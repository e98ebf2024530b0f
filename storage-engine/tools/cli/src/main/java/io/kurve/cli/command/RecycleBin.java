package io.kurve.cli.command;

import static io.kurve.cli.command.VolumeCommand.call;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.InBin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Moment;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What {@code kurve volume} does with deleted volumes. Several of them may have had one name. */
final class RecycleBin {
  private static final String RECLAIMED =
      "; its space is reclaimed in the background, once no clone needs it";

  private final VolumeAdmin volumes;
  private final Details details;
  private final Console console;

  RecycleBin(VolumeAdmin volumes, Details details, Console console) {
    this.volumes = volumes;
    this.details = details;
    this.console = console;
  }

  /** A deleted volume as programs see it. */
  record DeletedView(
      String name,
      long id,
      long sizeBytes,
      long mappedBytes,
      Instant deleted,
      long leftS,
      String pool) {
    static DeletedView of(Volume volume, InBin bin) {
      return new DeletedView(
          volume.name(),
          volume.id().value(),
          volume.sizeBytes(),
          volume.mappedBytes(),
          bin.deleted(),
          bin.left().toSeconds(),
          volume.pool());
    }
  }

  record DeletionView(String name, boolean deleted, long leftS, Optional<Integer> snapshots) {}

  void show(OutputOption output) {
    List<DeletedView> deleted = deleted();
    console.result(
        output.json(),
        Map.of("volumes", deleted),
        () -> {
          Table table = new Table("NAME", "ID", "SIZE", "MAPPED", "DELETED", "LEFT");
          deleted.forEach(one ->
              table.row(
                  one.name(),
                  one.id(),
                  human(one.sizeBytes()),
                  human(one.mappedBytes()),
                  Moment.toHuman(one.deleted()),
                  TimeSpan.toHuman(Duration.ofSeconds(one.leftS()))));
          return table.toString();
        });
  }

  void delete(String name, Optional<Duration> retention, OutputOption output) {
    VolumeId id = call(volumes.info(name)).volume().id();
    Optional<Integer> snapshots = details.snapshotCount(id);
    call(volumes.delete(id, retention));
    Optional<Long> leftS =
        deleted().stream()
            .filter(one -> one.id() == id.value())
            .findFirst()
            .map(DeletedView::leftS);
    Optional<String> undo =
        leftS.map(left ->
            "; it can be restored within %s with `kurve volume undelete %s`"
                .formatted(TimeSpan.toHuman(Duration.ofSeconds(left)), name));
    String outcome =
        undo.map(text -> text + remaining(name, snapshots).orElse(""))
            .orElse(remaining(name, snapshots).orElse(RECLAIMED));
    console.result(
        output.json(),
        new DeletionView(name, true, leftS.orElse(0L), snapshots),
        () -> "volume " + name + " deleted" + outcome);
  }

  private static Optional<String> remaining(String volume, Optional<Integer> snapshots) {
    return snapshots
        // A standby's snapshots go with its volume.
        .filter(count -> count > 0 && !RestoreVolumeNames.isStandby(volume))
        .map(count ->
            "; %s: see `kurve snapshot list %s`"
                .formatted(
                    Count.of(
                        count,
                        "snapshot remains and keeps its space",
                        "snapshots remain and keep their space"),
                    volume));
  }

  void undelete(String name, @Nullable Long id, String newName, OutputOption output) {
    Volume volume = call(volumes.undelete(find(name, id), newName));
    if (RestoreVolumeNames.isStandby(name) && !newName.equals(name)) {
      console.progress(
          "volume %1$s was a standby, and may hold a half-applied backup: before you use it, roll it back to its newest snapshot from `kurve snapshot list %1$s`"
              .formatted(newName));
    }
    console.result(
        output.json(),
        details.view(volume, List.of()),
        () -> "volume " + volume.name() + " of " + human(volume.sizeBytes()) + " is restored");
  }

  void purge(String name, @Nullable Long id, OutputOption output) {
    VolumeId volume = find(name, id);
    Optional<Integer> snapshots = details.snapshotCount(volume);
    call(volumes.purge(volume));
    console.result(
        output.json(),
        Map.of("name", name, "purged", true),
        () -> "volume " + name + " is destroyed" + remaining(name, snapshots).orElse(RECLAIMED));
  }

  private List<DeletedView> deleted() {
    return call(volumes.list()).stream()
        .filter(use -> use.volume().state() == Volume.State.DELETED)
        .flatMap(use -> use.bin().stream().map(bin -> DeletedView.of(use.volume(), bin)))
        .toList();
  }

  private VolumeId find(String name, @Nullable Long id) {
    List<DeletedView> found =
        deleted().stream()
            .filter(one -> one.name().equals(name) && (id == null || one.id() == id))
            .toList();
    if (found.size() > 1) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          found.size()
              + " deleted volumes have the name "
              + name
              + ": "
              + found.stream()
                  .map(one -> one.id() + " deleted " + Moment.toHuman(one.deleted()))
                  .collect(Collectors.joining(", ")),
          "say which one with --id");
    }
    return found.stream()
        .map(one -> new VolumeId(one.id()))
        .findFirst()
        .orElseThrow(() -> none(name));
  }

  private KurveException none(String name) {
    boolean going =
        call(volumes.list()).stream()
            .map(VolumeUse::volume)
            .anyMatch(
                volume -> volume.name().equals(name) && volume.state() == Volume.State.DELETING);
    return new KurveException(
        ErrorCode.NOT_FOUND,
        going
            ? "volume " + name + " is being destroyed: it can't be restored"
            : "no deleted volume has the name " + name,
        "`kurve volume list --deleted` shows the volumes that can be restored");
  }

  private static String human(long bytes) {
    return new ByteSize(bytes).toHuman();
  }
}
