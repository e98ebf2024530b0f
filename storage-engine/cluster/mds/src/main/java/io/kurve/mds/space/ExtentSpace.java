package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.DiskSpace;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeSpace;
import io.kurve.mds.volume.VolumeTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How much space is left for extents, which hold what is written after a snapshot (rule 49).
 *
 * <pre>
 *   spare(disk)    = min(slots that are neither reserved nor used, slots that its control area can describe)
 *                    less the {@link MetadataReserves}
 *   spare(copyset) = the least spare of its members
 * </pre>
 *
 * A disk is nearly full when extents take 80 % of what they can get there. An instance describes
 * the moment of its creation.
 */
public final class ExtentSpace {
  static final int NEARLY_FULL_PERCENT = 80;

  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final TopologyTable topologyTable;
  private final SlotUse use;
  private final DiskSpace disks;
  private final CopysetLimit copysetLimit;
  private final Map<ChunkserverId, Long> limits = new HashMap<>();
  private @Nullable MetadataReserves metadata;

  public ExtentSpace(Image image, SlotUse use) {
    this.snapshotTable = image.table(SnapshotTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.topologyTable = image.table(TopologyTable.class);
    this.use = use;
    this.disks = new DiskSpace(image, use);
    this.copysetLimit = new CopysetLimit(image, use);
  }

  int spareSlots(CopysetRecord copyset) {
    // A loop, because each heartbeat asks this for every copyset of its disk.
    long least = Integer.MAX_VALUE;
    for (ReplicaId member : copyset.members()) {
      ChunkserverRecord disk = topologyTable.chunkserver(member.chunkserver()).orElse(null);
      if (disk != null) {
        least = Math.min(least, limits.computeIfAbsent(disk.id(), _ -> limitOf(disk)));
      }
    }
    return least == Integer.MAX_VALUE ? 0 : (int) least;
  }

  /** CONTROL_FULL is less than any number of slots. */
  private long limitOf(ChunkserverRecord disk) {
    return use.describableSlots(disk.id()) == 0
        ? ChunkserverRegistry.HeartbeatReply.CONTROL_FULL
        : spareSlots(disk);
  }

  public long spareSlots(ChunkserverRecord disk) {
    return Math.max(0, unusedSlots(disk) - metadata().slotsOn(disk.id()));
  }

  private long unusedSlots(ChunkserverRecord disk) {
    return Math.min(disks.left(disk), use.describableSlots(disk.id()));
  }

  Optional<MetadataReserve> metadataReserve(CopysetRecord copyset) {
    return Optional.of(metadata().volumesIn(copyset.copyset().id()))
        .filter(volumes -> !volumes.isEmpty())
        .map(volumes ->
            new MetadataReserve(
                volumes, (int) disks(copyset).mapToLong(this::unusedSlots).min().orElse(0)));
  }

  private MetadataReserves metadata() {
    if (metadata == null) {
      metadata = new MetadataReserves(snapshotTable, volumeTable, topologyTable);
    }
    return metadata;
  }

  private boolean isNearlyFull(ChunkserverRecord disk) {
    long extents = use.extentSlots(disk.id());
    return extents * 100 >= (extents + spareSlots(disk)) * NEARLY_FULL_PERCENT;
  }

  /** The nearly full disks that hold a part of a volume with snapshots. */
  public List<ChunkserverRecord> shortOfSpace() {
    List<ChunkserverRecord> nearlyFull =
        topologyTable.chunkservers().values().stream().filter(this::isNearlyFull).toList();
    if (nearlyFull.isEmpty()) {
      return nearlyFull;
    }
    List<VolumeId> withSnapshots =
        volumeTable.volumes().keySet().stream().filter(snapshotTable::hasSnapshots).toList();
    return nearlyFull.stream()
        .filter(disk -> withSnapshots.stream().anyMatch(volumeTable.reservesIn(copysetsOf(disk))))
        .toList();
  }

  /** The copysets in which a write that needs an extent waits. */
  List<CopysetId> withoutSpareSlots(List<CopysetRecord> among) {
    return among.stream()
        .filter(copyset -> spareSlots(copyset) <= 0)
        .map(copyset -> copyset.copyset().id())
        .toList();
  }

  /** The copysets that can record no more changes, so that writes to clones wait too. */
  List<CopysetId> withoutControlSpace(List<CopysetRecord> among) {
    return among.stream()
        .filter(copyset ->
            spareSlots(copyset) == ChunkserverRegistry.HeartbeatReply.CONTROL_FULL
                || use.layerPercent(copyset.copyset()) == 100)
        .map(copyset -> copyset.copyset().id())
        .toList();
  }

  /**
   * The copysets of full disks on which a burst of extents has taken reserved slots (ADR 103). The
   * first write to any chunk waits there.
   */
  List<CopysetId> overdrawn(List<ChunkserverRecord> among) {
    return among.stream()
        .filter(disk -> use.extentSlots(disk.id()) > 0)
        .filter(disk -> use.used(disk.id()) >= PoolCapacity.usableSlots(disk.slots()))
        .filter(disk ->
            copysetsOf(disk).stream().mapToLong(volumeTable::reservedChunks).sum()
                > use.used(disk.id()) - use.extentSlots(disk.id()))
        .flatMap(disk -> copysetsOf(disk).stream())
        .toList();
  }

  private List<CopysetId> copysetsOf(ChunkserverRecord disk) {
    return topologyTable.copysetsOf(disk.replica()).stream()
        .map(copyset -> copyset.copyset().id())
        .toList();
  }

  /**
   * Refuses a snapshot after which the volume's writes would soon have to wait.
   *
   * @param reservePercent of the volume's pool
   * @throws KurveException NO_SPACE
   */
  void requireSpaceForSnapshot(VolumeRecord volume, Optional<Integer> reservePercent) {
    copysetLimit.requireSpaceForSnapshot(volume);
    chunksByDisk(volume.id())
        .forEach((id, chunks) -> {
          ChunkserverRecord disk = topologyTable.chunkserver(id).orElseThrow();
          long needed =
              reservePercent.isPresent()
                  ? Math.ceilDiv(chunks * reservePercent.get(), 100)
                  : VolumeSpace.headroom(chunks) - use.extentSlots(id);
          if (isNearlyFull(disk) || disks.left(disk) < needed) {
            throw new KurveException(
                ErrorCode.NO_SPACE,
                "volume " + volume.name() + " can't be snapshotted: " + describe(disk),
                remedy(disk));
          }
        });
  }

  public String describe(ChunkserverRecord disk) {
    return "%s has %s left for what is written after snapshots, and holds %s of such data%s"
        .formatted(
            Names.of(disk),
            size(spareSlots(disk)),
            size(use.extentSlots(disk.id())),
            isLimitedByControlArea(disk) ? "; its control area is the limit" : "");
  }

  public String remedy(ChunkserverRecord disk) {
    return isLimitedByControlArea(disk)
        ? "delete snapshots (`kurve snapshot list` shows their space) or add disks; if the disk was"
            + " formatted before the upgrade to format 2, drain and reformat it for a larger control area"
        : "delete snapshots (`kurve snapshot list` shows their space), delete or purge volumes, or add disks";
  }

  private boolean isLimitedByControlArea(ChunkserverRecord disk) {
    return use.describableSlots(disk.id()) < disks.left(disk);
  }

  private static String size(long slots) {
    return new ByteSize(slots * Geometry.CHUNK_BYTES).toHuman();
  }

  /** How many of the volume's mapped chunks each disk stores. */
  private Map<ChunkserverId, Long> chunksByDisk(VolumeId volume) {
    Map<ChunkserverId, Long> chunks = new TreeMap<>();
    volumeTable
        .reservedChunksOf(volume)
        .forEach((id, count) ->
            Optional.ofNullable(topologyTable.copysets().get(id)).stream()
                .flatMap(this::disks)
                .forEach(disk -> chunks.merge(disk.id(), count, Long::sum)));
    return chunks;
  }

  private Stream<ChunkserverRecord> disks(CopysetRecord copyset) {
    return copyset.members().stream()
        .flatMap(member -> topologyTable.chunkserver(member.chunkserver()).stream());
  }
}
