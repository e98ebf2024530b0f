package io.kurve.mds.repair;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.mds.repair.MovePlanner.Proposal;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetCounts;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.volume.PoolSpace;
import io.kurve.mds.volume.PoolSpace.Disk;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Proposes moves that even out the disks of one pool. An instance serves one plan.
 *
 * <pre>
 *   bytes      between disks whose fill differs by more than {@link #TOLERANCE}
 *   replicas   in proportion to the disks' sizes, with moves that leave the bytes no less even
 * </pre>
 *
 * Every move lowers the sum over all disks of {@code bytes * bytes / size}, or keeps it and lowers
 * the same sum of replicas. Balancing therefore ends, and never undoes a move. No move lowers the
 * pool's capacity.
 */
final class Balancer {
  private static final double TOLERANCE = 0.05;

  /** With one half, a move could merely swap the roles of the two disks. */
  private static final double WORTHWHILE = 2.0 / 3;

  /** Only the emptiest disks are tried as targets, so a plan takes linear time. */
  private static final int TARGETS_TRIED = 16;

  private static final int TARGETS_PER_DOMAIN = 2;

  private final PoolSpace pool;
  private final MoveTargets targets;
  private final Copysets copysets;
  private final List<Disk> idle;
  private final int mostReplicas;
  private final Set<CopysetId> moving = new HashSet<>();

  /** What the planner knows of the pool's copysets. */
  interface Copysets {
    /** Those that have a replica on the disk and are free to move. */
    List<CopysetRecord> movableFrom(ChunkserverRecord disk);

    long slots(CopysetRecord copyset);

    MoveTargets.Need needToBalance(CopysetRecord copyset, ChunkserverRecord from);

    /** Counts the move against its source's limit; false if the source is busy. */
    boolean admit(CopysetRecord copyset);
  }

  private enum Measure {
    BYTES("is emptier"),
    REPLICAS("has fewer replicas");

    private final String why;

    Measure(String why) {
      this.why = why;
    }

    double level(Disk disk) {
      return (this == BYTES ? disk.taken() : disk.replicas()) / size(disk);
    }
  }

  /**
   * @param isIdle whether a disk may take part in a new move
   */
  Balancer(
      PoolSpace pool, MoveTargets targets, Copysets copysets, Predicate<ChunkserverRecord> isIdle) {
    this.pool = pool;
    this.targets = targets;
    this.copysets = copysets;
    this.idle =
        pool.disks().stream()
            .filter(disk -> disk.usable() > 0 && isIdle.test(disk.record()))
            .collect(Collectors.toCollection(ArrayList::new));
    int average =
        (int)
            pool.disks().stream()
                .mapToInt(Disk::replicas)
                .filter(count -> count > 0)
                .average()
                .orElse(0);
    this.mostReplicas = Math.max(CopysetCounts.USUAL_PER_DISK, 2 * average);
  }

  /** Each disk takes part in at most one of the moves. */
  List<Proposal> propose(int atMost) {
    List<Proposal> proposals = new ArrayList<>();
    for (Measure measure : Measure.values()) {
      List<Disk> emptiest = emptiest(measure);
      for (Disk from :
          idle.stream().sorted(Comparator.comparingDouble(measure::level).reversed()).toList()) {
        // A disk without replicas would no longer count towards the capacity.
        if (proposals.size() < atMost && from.replicas() > 1 && idle.contains(from)) {
          Optional<Proposal> found = relieve(from, emptiest, measure);
          if (found.isPresent()) {
            proposals.add(found.get());
            emptiest = emptiest(measure);
          }
        }
      }
    }
    return proposals;
  }

  /**
   * By percentage and by free slots, because the emptiest disks may be too small for any copyset.
   */
  private List<Disk> emptiest(Measure measure) {
    return Stream.concat(
            first(Comparator.comparingDouble(measure::level)),
            first(Comparator.comparingLong(disk -> disk.taken() - disk.usable())))
        .distinct()
        .sorted(Comparator.comparingDouble(measure::level))
        .toList();
  }

  private Stream<Disk> first(Comparator<Disk> order) {
    Map<Optional<String>, Integer> perDomain = new HashMap<>();
    List<Disk> first = new ArrayList<>();
    for (Disk disk :
        idle.stream().filter(one -> one.replicas() < mostReplicas).sorted(order).toList()) {
      if (first.size() < TARGETS_TRIED
          && perDomain.merge(pool.layout().domainOf(disk.record()), 1, Integer::sum)
              <= TARGETS_PER_DOMAIN) {
        first.add(disk);
      }
    }
    return first.stream();
  }

  private record Replica(CopysetRecord copyset, long slots) {}

  private Optional<Proposal> relieve(Disk from, List<Disk> emptiest, Measure measure) {
    List<Disk> lower = emptiest.stream().filter(to -> isUneven(from, to, measure)).toList();
    if (lower.isEmpty()) {
      return Optional.empty();
    }
    Comparator<Replica> smallestFirst = Comparator.comparingLong(Replica::slots);
    List<Replica> replicas =
        copysets.movableFrom(from.record()).stream()
            .filter(copyset -> !moving.contains(copyset.copyset().id()))
            .map(copyset -> new Replica(copyset, copysets.slots(copyset)))
            .sorted(measure == Measure.BYTES ? smallestFirst.reversed() : smallestFirst)
            .toList();
    ReplicaId leaving = from.record().replica();
    Map<CopysetId, MoveTargets.Need> needs = new HashMap<>();
    for (Disk to : lower) {
      for (Replica replica : replicas) {
        boolean helps =
            replica.slots() == 0
                ? measure == Measure.REPLICAS
                : evensBytes(from, to, replica.slots());
        if (helps
            && targets.accepts(
                to.record(),
                needs.computeIfAbsent(
                    replica.copyset().copyset().id(),
                    _ -> copysets.needToBalance(replica.copyset(), from.record())))
            && pool.keepsCapacity(from, to, replica.slots())
            && copysets.admit(replica.copyset())) {
          pool.move(from, to, replica.slots());
          idle.removeAll(List.of(from, to));
          moving.add(replica.copyset().copyset().id());
          return Optional.of(
              new Proposal(
                  replica.copyset(),
                  leaving,
                  to.record().replica(),
                  to.record().diskName() + " " + measure.why));
        }
      }
    }
    return Optional.empty();
  }

  private static boolean isUneven(Disk from, Disk to, Measure measure) {
    return switch (measure) {
      case BYTES -> measure.level(from) - measure.level(to) > TOLERANCE;
      case REPLICAS ->
          to.replicas() == 0
              || (2L * from.replicas() - 1) * to.usable()
                  > (2L * to.replicas() + 1) * from.usable();
    };
  }

  private static boolean evensBytes(Disk from, Disk to, long slots) {
    return (from.taken() - WORTHWHILE * slots) / size(from)
        > (to.taken() + WORTHWHILE * slots) / size(to);
  }

  private static double size(Disk disk) {
    return (double) disk.usable();
  }
}
