package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.volume.DiskSpace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * The disks of one pool that can take a replica. They are kept by zone and in order, so that
 * finding one does not visit them all. An instance serves one plan.
 */
final class MoveTargets {
  private final PoolLayout pool;
  private final DiskSpace space;
  private final SlotUse use;
  private final BiPredicate<CopysetId, ReplicaId> isRetired;
  private final Map<String, Zone> zones = new TreeMap<>();
  private final Comparator<ChunkserverRecord> emptiestFirst;

  /**
   * @param staying the disks of the voters that stay
   * @param zoneMates how many of them may be in the target's zone
   * @param needsZone whether a disk without a zone is no target
   * @param slots the copyset's reserved chunks and extent slots
   */
  record Need(
      CopysetId copyset,
      List<ChunkserverRecord> voters,
      List<ChunkserverRecord> staying,
      int zoneMates,
      boolean needsZone,
      long slots) {
    /** A disk without a zone may be in any, so it is no improvement. */
    Need inBetterZone() {
      return new Need(copyset, voters, staying, zoneMates - 1, true, slots);
    }

    Need withZoneMates(int tolerated) {
      return new Need(copyset, voters, staying, tolerated, needsZone, slots);
    }
  }

  enum Prospect {
    NO_DISK,
    NO_SPACE,
    /** A disk can take the replica, now or after its current move. */
    SPACE
  }

  /**
   * @param idle the emptiest first
   */
  private record Zone(List<ChunkserverRecord> byFreeSlots, List<ChunkserverRecord> idle) {}

  /**
   * @param takers the disks that may get replicas
   * @param busy the disks that are receiving one
   * @param isRetired whether an earlier replica of the copyset has yet to be removed from a disk
   */
  MoveTargets(
      PoolLayout pool,
      List<ChunkserverRecord> takers,
      Set<ChunkserverId> busy,
      DiskSpace space,
      SlotUse use,
      BiPredicate<CopysetId, ReplicaId> isRetired) {
    this.pool = pool;
    this.space = space;
    this.use = use;
    this.isRetired = isRetired;
    this.emptiestFirst =
        Comparator.comparingDouble(disk ->
            -space.left(disk) / (double) Math.max(1, PoolCapacity.usableSlots(disk.slots())));
    takers.stream()
        .collect(Collectors.groupingBy(disk -> pool.wantsZones() ? disk.zone().orElse("") : ""))
        .forEach((name, disks) ->
            zones.put(
                name,
                new Zone(
                    disks.stream()
                        .sorted(Comparator.comparingLong(space::left).reversed())
                        .toList(),
                    disks.stream()
                        .filter(disk -> !busy.contains(disk.id()))
                        .sorted(emptiestFirst)
                        .collect(Collectors.toCollection(ArrayList::new)))));
  }

  Prospect prospect(Need need) {
    Prospect best = Prospect.NO_DISK;
    for (Zone zone : zonesFor(need)) {
      for (ChunkserverRecord disk : zone.byFreeSlots()) {
        if (mayHold(disk, need)) {
          if (fits(disk, need)) {
            return Prospect.SPACE;
          }
          best = Prospect.NO_SPACE;
          if (space.left(disk) < need.slots()) {
            break;
          }
        }
      }
    }
    return best;
  }

  /** The emptiest idle disk, in a zone with the fewest other replicas. */
  Optional<ChunkserverRecord> best(Need need) {
    return zonesFor(need).stream()
        .flatMap(zone ->
            zone.idle().stream()
                .filter(disk -> fits(disk, need) && mayHold(disk, need))
                .findFirst()
                .stream())
        .min(
            Comparator.comparingInt(
                    (ChunkserverRecord disk) -> pool.zoneMates(disk, need.staying()))
                .thenComparing(emptiestFirst));
  }

  /** Whether one of the pool's takers could hold the replica, busy or not. */
  boolean accepts(ChunkserverRecord disk, Need need) {
    return fits(disk, need)
        && mayHold(disk, need)
        && pool.zoneMates(disk, need.staying()) <= need.zoneMates();
  }

  void occupy(ChunkserverRecord disk) {
    zones.values().forEach(zone -> zone.idle().remove(disk));
  }

  private List<Zone> zonesFor(Need need) {
    return zones.values().stream()
        .filter(zone ->
            pool.zoneMates(zone.byFreeSlots().getFirst(), need.staying()) <= need.zoneMates())
        .toList();
  }

  private boolean mayHold(ChunkserverRecord disk, Need need) {
    return !PoolLayout.sharesServer(disk, need.staying())
        && (disk.zone().isPresent() || !need.needsZone())
        && need.voters().stream().noneMatch(voter -> voter.id().equals(disk.id()))
        && !isRetired.test(need.copyset(), disk.replica());
  }

  private boolean fits(ChunkserverRecord disk, Need need) {
    return space.left(disk) >= need.slots() && use.canDescribe(disk.id(), need.copyset());
  }
}
