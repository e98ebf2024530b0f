package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Image;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.TopologyTable;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Tells which data of volumes and snapshots was in dead copysets (rule 67).
 *
 * <p>A segment is lost if a dead copyset had one of its chunks before the volume's end. A recovery
 * of the metadata also can't know what the dead copysets held. It therefore maps doubtful chunks to
 * {@link #UNKNOWN_COPYSET}, and every unmapped segment of a volume with such a chunk is lost too.
 */
public final class LostData {
  /** No copyset ever has this id, so it counts as dead. Segment records store it. */
  public static final CopysetId UNKNOWN_COPYSET = new CopysetId(Long.MAX_VALUE);

  private static final String REMEDY =
      "restore the volume from a backup, or copy what is readable to a new volume";

  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;

  public LostData(Image image) {
    this.topologyTable = image.table(TopologyTable.class);
    this.volumeTable = image.table(VolumeTable.class);
  }

  /** Whether the volume's unmapped segments may have had data. */
  public boolean hasUnknownSegments(VolumeId volume) {
    return volumeTable.mayHaveGrant(volume, UNKNOWN_COPYSET);
  }

  /** The volumes with a lost segment, in every state. */
  public List<VolumeRecord> damagedVolumes() {
    List<CopysetId> dead = volumeTable.mappedCopysets().filter(topologyTable::isDead).toList();
    if (dead.isEmpty()) {
      return List.of();
    }
    Predicate<VolumeId> isDamaged = volumeTable.reservesIn(dead).or(this::hasUnknownSegments);
    return volumeTable.volumes().values().stream()
        .map(Versioned::record)
        .filter(volume -> isDamaged.test(volume.id()))
        .toList();
  }

  /** The copysets of {@link VolumeTable#everGranted} that are not dead. */
  public List<CopysetId> liveCopysets(VolumeId volume) {
    return volumeTable.everGranted(volume).stream()
        .filter(copyset -> !topologyTable.isDead(copyset))
        .toList();
  }

  /**
   * @throws KurveException DATA_LOST if any segment of the volume is lost
   */
  public void requireIntact(VolumeRecord volume) {
    if (hasUnknownSegments(volume.id())
        || volumeTable.reservedChunksOf(volume.id()).keySet().stream()
            .anyMatch(topologyTable::isDead)) {
      throw lost("part of volume " + volume.name(), REMEDY);
    }
  }

  /**
   * @throws KurveException DATA_LOST if any segment of the snapshot is lost
   */
  public void requireIntact(SnapshotRecord snapshot, String fullName) {
    if (volumeTable.everGranted(snapshot.volume()).stream().anyMatch(topologyTable::isDead)
        && volumeTable
            .segmentsIn(snapshot, 0)
            .anyMatch(segment -> isLost(segment, snapshot.content().sizeBytes()))) {
      throw lost(
          "part of snapshot " + fullName,
          "use another snapshot or a backup, and delete this snapshot");
    }
  }

  /**
   * @param segment empty if the segment is not mapped
   * @throws KurveException DATA_LOST if the segment is lost
   */
  void requireIntact(VolumeRecord volume, long index, Optional<SegmentMap> segment) {
    if (segment
        .map(mapped -> isLost(mapped, volume.sizeBytes()))
        .orElseGet(() -> hasUnknownSegments(volume.id()))) {
      throw lost("segment " + index + " of volume " + volume.name(), REMEDY);
    }
  }

  private boolean isLost(SegmentMap segment, long sizeBytes) {
    long chunks = sizeBytes / Geometry.CHUNK_BYTES - segment.index() * Geometry.CHUNKS_PER_SEGMENT;
    return segment.copysets().stream().limit(Math.max(0, chunks)).anyMatch(topologyTable::isDead);
  }

  private static KurveException lost(String what, String remedy) {
    return new KurveException(
        ErrorCode.DATA_LOST, what + " is lost, because a copyset has lost every replica", remedy);
  }
}
