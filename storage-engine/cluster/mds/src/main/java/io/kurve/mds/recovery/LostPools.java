package io.kurve.mds.recovery;

import io.kurve.core.metadata.FailureDomain;
import io.kurve.mds.recovery.Comparison.Finding;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.PoolRecord;
import io.kurve.mds.topology.TopologyTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Finds the pools that were created or changed after the copy of the metadata was made. */
final class LostPools {
  private LostPools() {}

  /**
   * The disks of a copyset that name different pools. One of them has a wrong {@code --pool}, which
   * metadata that does not know the disk or the copyset could not refuse.
   *
   * @param isCurrent whether the disk has confirmed its record since the copy was imported
   */
  static Optional<String> disagreement(
      TopologyTable topology, Predicate<ChunkserverRecord> isCurrent) {
    return topology.copysets().values().stream()
        .map(copyset -> topology.voters(copyset).stream().filter(isCurrent).toList())
        .filter(disks -> disks.stream().map(ChunkserverRecord::pool).distinct().count() > 1)
        .findFirst()
        .map(disks ->
            disks.stream()
                .map(disk -> Names.of(disk) + " (pool " + disk.pool() + ")")
                .collect(Collectors.joining(", ")));
  }

  /** A record for each pool that only its disks know, with the settings that its copysets show. */
  static List<Change> records(TopologyTable topology, int defaultReplicas) {
    Map<String, List<CopysetRecord>> lost = new TreeMap<>();
    for (ChunkserverRecord disk : topology.chunkservers().values()) {
      Collection<CopysetRecord> copysets = topology.copysetsOf(disk.replica());
      // The disks of a pool that was removed are drained and empty.
      if (!topology.hasPool(disk.pool())
          && !(copysets.isEmpty() && topology.drains().containsKey(disk.id()))) {
        lost.computeIfAbsent(disk.pool(), _ -> new ArrayList<>()).addAll(copysets);
      }
    }
    List<Change> changes = new ArrayList<>();
    lost.forEach((name, copysets) -> {
      int replicas =
          copysets.stream()
              .mapToInt(copyset -> copyset.membership().voters().size())
              .max()
              .orElse(defaultReplicas);
      boolean spansZones = spanZones(topology, copysets, replicas);
      changes.add(
          new Change.Put(
              new PoolRecord(
                  name, replicas, spansZones ? FailureDomain.ZONE : FailureDomain.SERVER)));
    });
    return changes;
  }

  /** Copysets can span zones by chance, so a pool that has a record is reported, not changed. */
  static List<Finding> failureDomains(Image image) {
    TopologyTable topology = image.table(TopologyTable.class);
    return PoolLayout.all(image).values().stream()
        .filter(pool -> !pool.wantsZones() && pool.replicas() > 1)
        .filter(pool -> spanZones(topology, pool.copysets(), pool.replicas()))
        .map(pool ->
            new Finding(
                "pool " + pool.name(),
                "has the failure domain server, but all its copysets span zones; if it was changed after the backup, run `kurve pool set %s --failure-domain zone`"
                    .formatted(pool.name())))
        .toList();
  }

  private static boolean spanZones(
      TopologyTable topology, List<CopysetRecord> copysets, int replicas) {
    return !copysets.isEmpty()
        && copysets.stream().allMatch(copyset -> zones(topology, copyset) == replicas);
  }

  private static long zones(TopologyTable topology, CopysetRecord copyset) {
    return topology.voters(copyset).stream()
        .flatMap(disk -> disk.zone().stream())
        .distinct()
        .count();
  }
}
