package io.kurve.mds.space;

import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.SegmentAllocator;
import java.util.stream.Stream;

/**
 * How much space is left for extents, which hold what is written after a snapshot (rule 49).
 *
 * <pre>
 *   spare(disk)    = min(slots that are neither reserved nor used, slots that its control area can describe)
 *   spare(copyset) = the least spare of its members
 * </pre>
 *
 * An instance describes the moment of its creation.
 */
public final class ExtentSpace {
  private final TopologyTable topologyTable;
  private final SlotUse use;
  private final SegmentAllocator allocator;

  public ExtentSpace(Image image, SlotUse use) {
    this.topologyTable = image.table(TopologyTable.class);
    this.use = use;
    this.allocator = new SegmentAllocator(image, _ -> true, use);
  }

  public int spareSlots(CopysetRecord copyset) {
    return (int) disks(copyset).mapToLong(this::spareSlots).min().orElse(0);
  }

  public long spareSlots(ChunkserverRecord disk) {
    return Math.min(allocator.left(disk), use.describableSlots(disk.id()));
  }

  private Stream<ChunkserverRecord> disks(CopysetRecord copyset) {
    return copyset.members().stream()
        .flatMap(member -> topologyTable.chunkserver(member.chunkserver()).stream());
  }
}
