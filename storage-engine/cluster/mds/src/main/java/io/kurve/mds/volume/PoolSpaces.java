package io.kurve.mds.volume;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Takes stock of pools, from the image and from what the disks have reported. */
public final class PoolSpaces {
  private final Image image;
  private final FailureDetector detector;
  private final Duration grace;
  private final Function<CopysetId, Optional<ReplicaId>> movingFrom;

  /**
   * @param grace after which an unresponsive disk is rebuilt elsewhere
   * @param movingFrom the replica that a copyset's running move replaces
   */
  public PoolSpaces(
      Image image,
      FailureDetector detector,
      Duration grace,
      Function<CopysetId, Optional<ReplicaId>> movingFrom) {
    this.image = image;
    this.detector = detector;
    this.grace = grace;
    this.movingFrom = movingFrom;
  }

  /** By name. */
  public List<VolumeSpace> all() {
    SlotUse use = detector.slotUse();
    return PoolLayout.all(image).values().stream()
        .map(layout -> new VolumeSpace(image, space(layout, use)))
        .toList();
  }

  /**
   * @throws KurveException as {@link PoolLayout#of}
   */
  public VolumeSpace of(String pool) {
    return new VolumeSpace(image, space(PoolLayout.of(image, pool), detector.slotUse()));
  }

  /** For one decision. */
  public SegmentAllocator allocator(String pool) {
    SlotUse use = detector.slotUse();
    return new SegmentAllocator(
        image, detector, space(PoolLayout.of(image, pool), use), new DiskSpace(image, use));
  }

  private PoolSpace space(PoolLayout layout, SlotUse use) {
    return new PoolSpace(layout, image.table(VolumeTable.class), use, this::isLeaving, movingFrom);
  }

  public boolean isLeaving(ChunkserverRecord disk) {
    return image.table(TopologyTable.class).drains().containsKey(disk.id())
        || disk.suspended().isPresent()
        || detector.state(disk) == ClusterInspection.DiskState.FAILED
        || detector.silence(disk.id()).compareTo(grace) >= 0;
  }
}
