package io.kurve.mds.space;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.mds.state.Image;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The snapshots that hold space, largest first, and how to free that space. */
final class SnapshotHolders {
  private static final int MAX_NAMED = 5;

  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final SpaceUsage.Report usage;
  private final List<SnapshotRecord> ranked;

  SnapshotHolders(Image image, SpaceUsage.Report usage, List<VolumeId> volumes) {
    SnapshotTable snapshots = image.table(SnapshotTable.class);
    this.snapshotTable = snapshots;
    this.volumeTable = image.table(VolumeTable.class);
    this.usage = usage;
    // Data that snapshots share counts for none of them. The volume that holds most then decides.
    this.ranked =
        volumes.stream()
            .flatMap(volume -> snapshots.snapshotsOf(volume).stream())
            .filter(one -> one.state() != SnapshotRecord.State.TAKING)
            .sorted(
                Comparator.comparingLong((SnapshotRecord one) -> -ownBytes(one))
                    .thenComparingLong(one -> -volumeBytes(one))
                    .thenComparing(SnapshotRecord::id))
            .toList();
  }

  /** Empty if there are no snapshots. */
  Optional<String> text() {
    if (ranked.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "space is held by "
            + ranked.stream().limit(MAX_NAMED).map(this::describe).collect(Collectors.joining(", "))
            + (ranked.size() > MAX_NAMED
                ? " and " + Count.of(ranked.size() - MAX_NAMED, "more snapshot")
                : ""));
  }

  /** Never suggests deleting a snapshot that a clone or a running backup would keep. */
  List<String> remedies() {
    List<String> remedies = new ArrayList<>();
    if (ranked.stream().anyMatch(one -> one.state() == SnapshotRecord.State.DROPPING)) {
      remedies.add("wait until the space of deleted snapshots is freed");
    }
    ranked.stream()
        .filter(
            one -> one.state() == SnapshotRecord.State.READY && !snapshotTable.hasDependants(one))
        .findFirst()
        .ifPresent(first ->
            remedies.add(
                "permanently delete snapshots that you no longer need until the writes continue, for example with "
                    + deleteCommand(first)));
    ranked.stream()
        .filter(snapshotTable::hasDependants)
        .findFirst()
        .ifPresent(kept -> remedies.add(release(kept)));
    return remedies;
  }

  private String deleteCommand(SnapshotRecord snapshot) {
    return snapshotTable.owner(snapshot, volumeTable).isHidden()
        ? "`kurve fs snapshot delete`"
        : "`kurve snapshot delete %s@%s --id %d`"
            .formatted(volumeName(snapshot), snapshot.name(), snapshot.id().value());
  }

  private String release(SnapshotRecord kept) {
    String step =
        snapshotTable.clones().stream()
            .filter(clone -> clone.origin().equals(kept.asOrigin()))
            .flatMap(clone -> volumeTable.volume(clone.volume()).stream())
            .filter(clone -> clone.state() == Volume.State.ACTIVE && !clone.isInternal())
            .findFirst()
            .map(clone ->
                "flatten the clones of %s, for example with `kurve volume flatten %s`"
                    .formatted(name(kept), clone.name()))
            .orElse(
                "let the backups of %s finish, and purge its deleted clones and their snapshots"
                    .formatted(name(kept)));
    return kept.state() == SnapshotRecord.State.READY ? step + ", then delete that snapshot" : step;
  }

  private String describe(SnapshotRecord snapshot) {
    long bytes = ownBytes(snapshot);
    return name(snapshot) + (bytes == 0 ? "" : " (" + new ByteSize(bytes) + ")");
  }

  private String name(SnapshotRecord snapshot) {
    return switch (snapshot.state()) {
      case TAKING, READY -> "snapshot " + volumeName(snapshot) + "@" + snapshot.name();
      case HIDDEN -> "a hidden snapshot of " + volumeName(snapshot);
      case DROPPING -> "a deleted snapshot of " + volumeName(snapshot);
    };
  }

  private String volumeName(SnapshotRecord snapshot) {
    return snapshotTable.owner(snapshot, volumeTable).name();
  }

  private long ownBytes(SnapshotRecord snapshot) {
    return usage.snapshotBytes().getOrDefault(snapshot.id(), 0L);
  }

  private long volumeBytes(SnapshotRecord snapshot) {
    SpaceUsage.OfVolume volume = usage.volumes().get(snapshot.volume());
    return volume == null ? 0 : volume.heldBytes();
  }
}
