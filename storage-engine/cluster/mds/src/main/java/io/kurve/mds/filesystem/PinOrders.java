package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Content;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Pin;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Purpose;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.Request;
import io.kurve.mds.filesystem.FileSystemSnapshotRecord.State;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.VolumeRules;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What the records require of the pins in a file system's metaserver (rule F25). */
record PinOrders(FileSystemTable table) {
  List<PinOrder> orders(FileSystemRecord fileSystem) {
    return fileSystem.phase() instanceof Phase.Ready || fileSystem.phase() instanceof Phase.Retained
        ? table
            .snapshotsOf(fileSystem.id())
            .flatMap(one -> order(fileSystem, one).stream())
            .toList()
        : List.of();
  }

  private Optional<PinOrder> order(FileSystemRecord fileSystem, FileSystemSnapshotRecord snapshot) {
    Pin pin = snapshot.pin();
    boolean unused =
        snapshot.state() == State.DELETED && !isInherited(fileSystem, snapshot.id().value());
    Optional<Step> step;
    if (pin == Pin.NONE) {
      step = Optional.empty();
    } else if (unused) {
      step = Optional.of(Step.RELEASE);
    } else if (snapshot.state() == State.TAKING) {
      step = Optional.of(Step.OPEN).filter(_ -> pin == Pin.REQUESTED);
    } else {
      step = Optional.of(Step.CLOSE).filter(_ -> pin == Pin.OPEN);
    }
    return step.map(due -> new PinOrder(snapshot.id().value(), due));
  }

  private boolean isInherited(FileSystemRecord fileSystem, long pin) {
    return table.heirs(fileSystem).anyMatch(ancestor -> ancestor.pin() == pin);
  }

  /** Nothing changes for an order that is outdated. */
  List<Change> confirm(FileSystemRecord fileSystem, PinOrder done) {
    Pin reached =
        switch (done.step()) {
          case OPEN -> Pin.OPEN;
          case CLOSE -> Pin.CLOSED;
          case RELEASE -> Pin.NONE;
        };
    return table
        .snapshotsOf(fileSystem.id())
        .filter(one ->
            one.id().value() == done.pin() && order(fileSystem, one).equals(Optional.of(done)))
        .<Change>map(one -> new Change.Put(one.with(reached)))
        .toList();
  }

  /** The pins of snapshots that were taken after the copy from which the MDS was restored. */
  List<Long> unknown(FileSystemRecord fileSystem, Report report) {
    Set<Long> known =
        table.snapshotsOf(fileSystem.id()).map(one -> one.id().value()).collect(Collectors.toSet());
    return report.pins().ids().stream()
        .filter(pin -> !known.contains(pin) && !isInherited(fileSystem, pin))
        .sorted()
        .toList();
  }

  /** Records an unknown pin as that of a deleted snapshot. */
  List<Change> release(FileSystemRecord fileSystem, long pin, Instant now) {
    if (pin < 1 || fileSystem.origin().bucket().isEmpty()) {
      throw VolumeRules.invalid(
          "file system " + fileSystem.name() + " has no pin " + pin,
          "`kurve cluster status` lists the pins that no snapshot owns");
    }
    Optional<FileSystemSnapshotRecord> known = table.snapshot(new SnapshotId(pin));
    if (isInherited(fileSystem, pin)
        || known.filter(one -> one.state() != State.DELETED).isPresent()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "pin " + pin + " belongs to a snapshot or a clone",
          "delete the snapshot and flatten its clones; see `kurve fs snapshot list`");
    }
    return known.isPresent()
        ? List.of()
        : List.of(
            new Change.Put(
                new FileSystemSnapshotRecord(
                    new SnapshotId(pin),
                    fileSystem.id(),
                    new Request("", "", Purpose.USER),
                    State.DELETED,
                    Pin.CLOSED,
                    new Content(fileSystem.quotaBytes(), now, Optional.empty(), List.of()))));
  }
}
