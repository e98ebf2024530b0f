package io.kurve.mds.space;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.unit.Count;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.volume.AttachmentTable;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeSpace;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the attached volumes whose writes wait for space. The MDS itself refuses segments, so it
 * knows which volumes wait for one. A volume on a full disk counts even while it is idle.
 */
public final class WaitingWrites {
  private static final int MAX_NAMED = 10;

  private final Image image;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final ExtentSpace extents;
  private final Set<VolumeId> awaitingSegments;

  public record Shortage(String pool, String text, String remedy) {}

  public WaitingWrites(Image image, SlotUse use, Set<VolumeId> awaitingSegments) {
    this.image = image;
    this.snapshotTable = image.table(SnapshotTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.extents = new ExtentSpace(image, use);
    this.awaitingSegments = awaitingSegments;
  }

  public Optional<Shortage> find(VolumeSpace pool, SpaceUsage.Report usage) {
    if (awaitingSegments.isEmpty() && snapshotTable.snapshots().isEmpty()) {
      return Optional.empty();
    }
    PoolLayout layout = pool.pool().layout();
    Predicate<VolumeId> lacksControlSpace =
        volumeTable.reservesIn(extents.withoutControlSpace(layout.copysets()));
    Predicate<VolumeId> lacksExtents =
        lacksControlSpace.or(volumeTable.reservesIn(extents.withoutSpareSlots(layout.copysets())));
    Predicate<VolumeId> waits =
        lacksExtents
            .and(snapshotTable::hasSnapshots)
            .or(lacksControlSpace.and(id -> snapshotTable.asClone(id).isPresent()))
            .or(volumeTable.reservesIn(extents.overdrawn(layout.disks())))
            .or(awaitingSegments::contains);
    List<VolumeRecord> waiting =
        pool.volumes().filter(volume -> waits.test(volume.id()) && isAttached(volume)).toList();
    if (waiting.isEmpty()) {
      return Optional.empty();
    }
    // A segment can use space on any disk, and an extent only that of its own disks.
    boolean anyDiskHelps = waiting.stream().anyMatch(one -> awaitingSegments.contains(one.id()));
    SnapshotHolders holders =
        new SnapshotHolders(
            image,
            usage,
            pool.volumes()
                .map(VolumeRecord::id)
                .filter(id -> anyDiskHelps || lacksExtents.test(id))
                .toList());
    String text =
        "writes that need new space in %s wait on %s %s%s%s"
            .formatted(
                layout.title(),
                Count.form(waiting.size(), "volume", "volumes"),
                waiting.stream()
                    .limit(MAX_NAMED)
                    .map(VolumeRecord::name)
                    .collect(Collectors.joining(", ")),
                waiting.size() > MAX_NAMED ? " and " + (waiting.size() - MAX_NAMED) + " more" : "",
                holders.text().map(held -> "; " + held).orElse(""));
    List<String> remedies = new ArrayList<>(holders.remedies());
    remedies.add("add disks, and start any that are down");
    return Optional.of(
        new Shortage(layout.name(), text, String.join("; or ", remedies) + pool.purgeHint()));
  }

  private boolean isAttached(VolumeRecord volume) {
    return !image
        .table(AttachmentTable.class)
        .attachments(volume.id())
        .record()
        .entries()
        .isEmpty();
  }
}
