package io.kurve.mds.recovery;

import io.kurve.core.id.ClusterId;
import io.kurve.mds.topology.ChunkserverRecord;
import java.util.List;
import java.util.Set;

/**
 * An administrator's order to fill an empty metadata store from the disks.
 *
 * @param lost the names or ids of disks that will never return
 * @param acceptLoss continue even if a copyset has no majority without those disks
 */
public record DiskRecoveryOrder(ClusterId cluster, Set<String> lost, boolean acceptLoss) {
  public DiskRecoveryOrder {
    lost = Set.copyOf(lost);
  }

  /**
   * A replaced disk and its successor may have one name. That name counts only if just one of them
   * is missing.
   */
  boolean givesUp(ChunkserverRecord disk, List<ChunkserverRecord> missing) {
    return namesById(disk)
        || (lost.contains(disk.diskName())
            && missing.stream().filter(other -> other.diskName().equals(disk.diskName())).count()
                == 1);
  }

  /** Unlike a name, an id that is left from an earlier order can't mean the disk's replacement. */
  boolean namesById(ChunkserverRecord disk) {
    return lost.contains(disk.id().toString()) || lost.contains(Long.toString(disk.id().value()));
  }
}
