package io.kurve.mds.space;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeTable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The slots that are set aside for the snapshotted metadata volumes of file systems, because a file
 * system whose metadata can't be written can't even delete files. An instance describes one moment.
 */
final class MetadataReserves {
  private final Map<ChunkserverId, Long> slots = new HashMap<>();
  private final Map<CopysetId, Set<VolumeId>> volumes = new HashMap<>();

  MetadataReserves(
      SnapshotTable snapshotTable, VolumeTable volumeTable, TopologyTable topologyTable) {
    volumeTable.volumes().values().stream()
        .map(Versioned::record)
        .filter(one ->
            one.isFileSystemMetadata()
                && one.state() == Volume.State.ACTIVE
                && snapshotTable.hasSnapshots(one.id()))
        // No volume can outgrow a full reserve, so such a pool needs nothing set aside.
        .filter(one -> !SnapshotAdmission.reservesInFull(topologyTable, one.pool()))
        .forEach(volume ->
            volumeTable
                .reservedChunksOf(volume.id())
                .forEach((copyset, chunks) -> {
                  volumes.computeIfAbsent(copyset, _ -> new HashSet<>()).add(volume.id());
                  // One more for a slot that is partly used.
                  Stream.ofNullable(topologyTable.copysets().get(copyset))
                      .flatMap(one -> one.members().stream())
                      .forEach(member -> slots.merge(member.chunkserver(), chunks + 1, Long::sum));
                }));
  }

  long slotsOn(ChunkserverId disk) {
    return slots.getOrDefault(disk, 0L);
  }

  Set<VolumeId> volumesIn(CopysetId copyset) {
    return volumes.getOrDefault(copyset, Set.of());
  }
}
