package io.kurve.mds.volume;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import java.util.HashMap;
import java.util.Map;

/**
 * The slots of each disk that can be reserved at this moment.
 *
 * <pre>
 *   left(disk) = usable slots - max(chunks reserved in its copysets + extent slots, slots in use)
 * </pre>
 *
 * A reservation counts although nothing is written yet, and also on the disk of a replica that is
 * still being built (rule 9).
 */
public final class DiskSpace {
  private final Map<ChunkserverId, Long> free = new HashMap<>();

  public DiskSpace(Image image, SlotUse use) {
    TopologyTable topology = image.table(TopologyTable.class);
    VolumeTable volumes = image.table(VolumeTable.class);
    Map<ChunkserverId, Long> reserved = new HashMap<>();
    for (CopysetRecord copyset : topology.copysets().values()) {
      long chunks = volumes.reservedChunks(copyset.copyset().id());
      copyset.members().forEach(member -> reserved.merge(member.chunkserver(), chunks, Long::sum));
    }
    for (ChunkserverRecord disk : topology.chunkservers().values()) {
      long needed = reserved.getOrDefault(disk.id(), 0L) + use.extentSlots(disk.id());
      long taken = Math.max(needed, use.used(disk.id()));
      free.put(disk.id(), PoolCapacity.usableSlots(disk.slots()) - taken);
    }
  }

  public long left(ChunkserverRecord disk) {
    return Math.max(0, free.getOrDefault(disk.id(), 0L));
  }
}
