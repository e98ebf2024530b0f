package io.kurve.mds.volume;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Takes stock of pools, from the image and from what the disks have reported. */
public final class PoolSpaces {
  /** A client that waits for a segment asks again well within this time. */
  private static final Duration WAIT_REMEMBERED = Duration.ofSeconds(30);

  private final Map<VolumeId, Long> lastWaitNanos = new HashMap<>();
  private final LongSupplier nanoTime;
  private final Image image;
  private final FailureDetector detector;
  private final Duration grace;
  private final Function<CopysetId, Optional<ReplicaId>> movingFrom;

  /**
   * @param grace after which an unresponsive disk is rebuilt elsewhere
   * @param movingFrom the replica that a copyset's running move replaces
   */
  public PoolSpaces(
      LongSupplier nanoTime,
      Image image,
      FailureDetector detector,
      Duration grace,
      Function<CopysetId, Optional<ReplicaId>> movingFrom) {
    this.nanoTime = nanoTime;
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

  /** As {@link SegmentAllocator#allocate}, and notes whether the volume has to wait for space. */
  SegmentAllocator.Allocation allocate(
      VolumeRecord volume,
      String what,
      int chunksInUse,
      long salt,
      Set<ChunkserverId> writersDisks,
      Supplier<CopysetId> newIds) {
    lastWaitNanos.remove(volume.id());
    return allocator(volume.pool())
        .allocate(
            what,
            chunksInUse,
            salt,
            writersDisks,
            newIds,
            () -> lastWaitNanos.put(volume.id(), nanoTime.getAsLong()));
  }

  /** The volumes whose last request for a segment has found no space. */
  public Set<VolumeId> awaitingSegments() {
    long now = nanoTime.getAsLong();
    lastWaitNanos.values().removeIf(last -> now - last >= WAIT_REMEMBERED.toNanos());
    return Set.copyOf(lastWaitNanos.keySet());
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
