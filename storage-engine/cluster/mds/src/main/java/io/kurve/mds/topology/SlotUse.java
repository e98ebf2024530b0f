package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterFormat;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the disks last reported about their slots. Building it takes time in proportion to the
 * number of replicas in the cluster.
 *
 * <p>Every member of a copyset will hold the copyset's extents. A member that is down, lagging or
 * joining is therefore charged for the extents of the replica that has applied the most. The
 * largest report would not do: the last one of a lost disk never changes.
 */
public final class SlotUse {
  private final Map<ChunkserverId, Capacity> reported = new HashMap<>();
  private final Map<CopysetId, Long> ofCopyset = new HashMap<>();
  private final Map<ChunkserverId, Long> charged = new HashMap<>();
  private final Map<CopysetKey, CopysetReport> furthest = new HashMap<>();
  private final Map<CopysetId, Long> layerBytes = new HashMap<>();

  /** The layers of each disk's copysets, less those that the disk reports. */
  private final Map<ChunkserverId, Long> awaitedLayerBytes = new HashMap<>();

  SlotUse(Collection<CopysetRecord> copysets, List<ChunkserverReport> reports) {
    // Each new volume and segment builds this, so copysets without extents get no entries.
    Set<CopysetKey> withExtents = new HashSet<>();
    for (ChunkserverReport report : reports) {
      reported.put(report.replica().chunkserver(), report.capacity());
      for (CopysetReport replica : report.copysets()) {
        if (replica.extentSlots() != 0
            || replica.layerBytes() != 0
            || replica.layerPercent() != 0) {
          withExtents.add(replica.copyset());
        }
      }
    }
    for (ChunkserverReport report : reports) {
      for (CopysetReport replica : report.copysets()) {
        if (!withExtents.contains(replica.copyset())) {
          continue;
        }
        awaitedLayerBytes.merge(report.replica().chunkserver(), -replica.layerBytes(), Long::sum);
        furthest.merge(
            replica.copyset(),
            replica,
            (one, other) -> one.appliedIndex() >= other.appliedIndex() ? one : other);
      }
    }
    for (CopysetRecord copyset : copysets) {
      CopysetReport newest = furthest.get(copyset.copyset());
      if (newest == null) {
        continue;
      }
      long slots = newest.extentSlots();
      ofCopyset.put(copyset.copyset().id(), slots);
      long bytes = newest.layerBytes();
      layerBytes.put(copyset.copyset().id(), bytes);
      copyset
          .members()
          .forEach(member -> awaitedLayerBytes.merge(member.chunkserver(), bytes, Long::sum));
      copyset.members().forEach(member -> charged.merge(member.chunkserver(), slots, Long::sum));
    }
  }

  /** Slots of every kind. */
  public long used(ChunkserverId disk) {
    return capacity(disk).map(Capacity::slotsUsed).orElse(0);
  }

  /** The extent slots that one replica of the copyset needs. */
  public long extentSlots(CopysetId copyset) {
    return ofCopyset.getOrDefault(copyset, 0L);
  }

  /**
   * See {@link CopysetReport#layerPercent}. The replica that has applied the most decides, because
   * one that is down has not seen the latest deletions.
   */
  public int layerPercent(CopysetKey copyset) {
    return Optional.ofNullable(furthest.get(copyset)).map(CopysetReport::layerPercent).orElse(0);
  }

  /** The extent slots that the disk holds or is about to receive. */
  public long extentSlots(ChunkserverId disk) {
    return Math.max(
        charged.getOrDefault(disk, 0L), capacity(disk).map(Capacity::extentSlots).orElse(0));
  }

  /** The extent slots of the whole pool, without counting replicas. */
  public long extentSlots() {
    return ofCopyset.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * How many more extent slots the disk's control area can describe. A disk that has not reported
   * this sets no limit, so that a disk that is down does not stall writes.
   */
  public long describableSlots(ChunkserverId disk) {
    return capacity(disk)
        .filter(capacity -> capacity.format() >= ClusterFormat.WITH_SNAPSHOTS)
        .map(capacity ->
            Math.max(
                0, (long) capacity.extentSlots() + capacity.extentSlotsLeft() - extentSlots(disk)))
        .orElse((long) Integer.MAX_VALUE);
  }

  /** Whether the disk's heap and control area can hold one more replica's extents (rule D11). */
  public boolean canDescribe(ChunkserverId disk, CopysetId copyset) {
    long needed = layerBytes.getOrDefault(copyset, 0L);
    long awaited = Math.max(0, awaitedLayerBytes.getOrDefault(disk, 0L));
    long left = capacity(disk).map(Capacity::layerBytesLeft).orElse(0L);
    return describableSlots(disk) >= extentSlots(copyset)
        && (needed == 0 || left >= needed + awaited);
  }

  private Optional<Capacity> capacity(ChunkserverId disk) {
    return Optional.ofNullable(reported.get(disk));
  }
}
