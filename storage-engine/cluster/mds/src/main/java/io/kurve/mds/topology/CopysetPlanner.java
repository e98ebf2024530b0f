package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Lays new copysets over a pool's disks, in proportion to the disks' sizes.
 *
 * <p>Each copyset takes its members one after the other: from a failure domain and a server that it
 * does not use yet, the disk with the fewest copysets for its size; among those one of the least
 * loaded domain, then the one that shares the fewest copysets with the members it has (so that many
 * disks help when one is rebuilt); then the lowest id. Its preferred leader is the member with the
 * fewest leaders; at the end {@link LeaderBalance} evens out what that left.
 *
 * <p>A domain that holds more than its share of the space can't be filled: if it holds more than
 * one part in {@code replicas}, it still gets only one replica of each copyset.
 */
final class CopysetPlanner {
  private final Map<ChunkserverId, Disk> disks = new TreeMap<>();
  private final Map<ChunkserverId, Integer> leaders = new TreeMap<>();
  private final int replicas;
  private final int mostPerDisk;

  record Candidate(ChunkserverId id, String server, String failureDomain, int slots) {}

  /**
   * @param members sorted, each of another failure domain
   */
  record Plan(List<ChunkserverId> members, ChunkserverId preferredLeader) {}

  /** Replicas for each slot, of a disk or a domain. */
  private static final class Load {
    private long replicas;
    private long slots;

    double density() {
      return (double) replicas / Math.max(1, slots);
    }
  }

  private record Disk(
      Candidate candidate, Load load, Load domainLoad, Map<ChunkserverId, Integer> shared) {}

  /**
   * @param mostPerDisk a disk with so many replicas gets no more
   */
  CopysetPlanner(Collection<Candidate> candidates, int replicas, int mostPerDisk) {
    this.replicas = replicas;
    this.mostPerDisk = mostPerDisk;
    Map<String, Load> domains = new HashMap<>();
    for (Candidate candidate : candidates) {
      Disk disk =
          new Disk(
              candidate,
              new Load(),
              domains.computeIfAbsent(candidate.failureDomain(), _ -> new Load()),
              new HashMap<>());
      disk.load().slots = candidate.slots();
      disk.domainLoad().slots += candidate.slots();
      disks.put(candidate.id(), disk);
    }
  }

  /** Takes a copyset into account that exists already. */
  void count(Plan copyset) {
    leaders.merge(copyset.preferredLeader(), 1, Integer::sum);
    for (ChunkserverId member : copyset.members()) {
      Disk disk = disks.get(member);
      if (disk != null) {
        disk.load().replicas++;
        disk.domainLoad().replicas++;
        copyset.members().forEach(other -> disk.shared().merge(other, 1, Integer::sum));
      }
    }
  }

  /** Returns fewer when too few failure domains have a disk that can take another replica. */
  List<Plan> plan(int copysets) {
    List<Plan> plans =
        Stream.generate(this::next)
            .limit(copysets)
            .takeWhile(Optional::isPresent)
            .flatMap(Optional::stream)
            .toList();
    return LeaderBalance.of(plans, leaders);
  }

  private Optional<Plan> next() {
    List<Candidate> members = new ArrayList<>();
    while (members.size() < replicas) {
      Optional<Disk> chosen =
          disks.values().stream()
              .filter(
                  disk -> disk.load().replicas < mostPerDisk && isApart(disk.candidate(), members))
              .min(
                  Comparator.comparingDouble((Disk disk) -> disk.load().density())
                      .thenComparingDouble(disk -> disk.domainLoad().density())
                      .thenComparingInt(disk -> sharedWith(disk, members))
                      .thenComparing(disk -> disk.candidate().id()));
      if (chosen.isEmpty()) {
        return Optional.empty();
      }
      members.add(chosen.get().candidate());
    }
    List<ChunkserverId> ids = members.stream().map(Candidate::id).sorted().toList();
    Plan plan =
        new Plan(
            ids, Collections.min(ids, Comparator.comparingInt(id -> leaders.getOrDefault(id, 0))));
    count(plan);
    return Optional.of(plan);
  }

  private static boolean isApart(Candidate disk, List<Candidate> members) {
    for (Candidate member : members) {
      if (member.failureDomain().equals(disk.failureDomain())
          || member.server().equals(disk.server())) {
        return false;
      }
    }
    return true;
  }

  private static int sharedWith(Disk disk, List<Candidate> members) {
    int shared = 0;
    for (Candidate member : members) {
      shared += disk.shared().getOrDefault(member.id(), 0);
    }
    return shared;
  }
}
