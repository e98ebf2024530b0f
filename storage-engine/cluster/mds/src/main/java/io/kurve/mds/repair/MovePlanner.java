package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.unit.Count;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.DiskSpace;
import io.kurve.mds.volume.PoolSpace;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says which replica goes where next. Pure: image and what is known of disks in, moves out.
 *
 * <pre>
 *   a copyset  without a move under way, all of whose members serve, or a majority without one
 *   leaves     of its members on disks that have to be left the first, and one that is dead first;
 *              when there is none, one of those that share a server; then one that shares a zone
 *   joins      of the pool's disks that may take replicas, apart from the staying members and with
 *              space for the copyset's reserved chunks and extents: the emptiest
 *
 *   nobody leaves a copyset that has too few members: then who joins stands for both
 * </pre>
 *
 * One replica of a copyset at a time, so that a majority remains while it moves. Only when nothing
 * has to go anywhere does the {@link Balancer} even out what the disks hold.
 */
final class MovePlanner implements Balancer.Copysets {
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final View view;
  private final SlotUse use;
  private final MoveQueue queue;
  private final int atMost;
  private final Map<String, PoolLayout> pools;
  private final Map<String, MoveTargets> targets = new HashMap<>();
  private final Map<ChunkserverId, Optional<String>> whyLeft = new HashMap<>();
  private final List<Proposal> proposals = new ArrayList<>();
  private final Map<CopysetId, String> stuck = new TreeMap<>();
  private final Set<String> waitingPools = new TreeSet<>();
  private int waiting;

  /** What was heard of disks and copysets. */
  interface View {
    /** Why its replicas have to go; empty when they may stay. */
    Optional<String> leave(ChunkserverRecord disk);

    /** Why its disk has no room for this replica; the others may stay. */
    Optional<String> outOfSpace(ReplicaId replica, CopysetId copyset);

    /** Whether replicas may move only to even out what the disks hold. */
    boolean atRest();

    /** Whether it may get replicas. */
    boolean takes(ChunkserverRecord disk);

    boolean serves(ReplicaId replica, CopysetId copyset);

    /** The moves that can make progress. */
    List<MoveRecord> activeMoves();

    SlotUse slotUse();

    /** A new one for each plan. */
    MoveQueue queue();
  }

  record Proposal(CopysetRecord copyset, ReplicaId leaving, ReplicaId joining, String why) {}

  /**
   * @param waiting replicas that have to go, those on their way and those that can't yet included
   * @param pools the names of the pools in which replicas wait
   * @param stuck why there is no disk for a copyset's replica, by copyset; not in waiting
   */
  record Plan(
      List<Proposal> proposals, int waiting, Set<String> pools, Map<CopysetId, String> stuck) {}

  private MovePlanner(Image image, View view, int atMost) {
    this.repairTable = image.table(RepairTable.class);
    this.topologyTable = image.table(TopologyTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.view = view;
    this.use = view.slotUse();
    this.queue = view.queue();
    this.atMost = atMost;
    this.pools = PoolLayout.all(image);
    DiskSpace space = new DiskSpace(image, use);
    Set<ChunkserverId> busy =
        view.activeMoves().stream()
            .map(move -> move.joining().chunkserver())
            .collect(Collectors.toSet());
    Set<Map.Entry<CopysetId, ReplicaId>> retired =
        repairTable.retired().stream()
            .map(old -> Map.entry(old.record().copyset().id(), old.record().replica()))
            .collect(Collectors.toSet());
    pools.forEach((name, pool) ->
        targets.put(
            name,
            new MoveTargets(
                pool,
                pool.disks().stream().filter(disk -> takes(pool, disk)).toList(),
                busy,
                space,
                use,
                (copyset, replica) -> retired.contains(Map.entry(copyset, replica)))));
  }

  /**
   * @param atMost how many moves may begin now
   */
  static Plan plan(Image image, View view, int atMost) {
    return new MovePlanner(image, view, atMost).plan();
  }

  private Plan plan() {
    List<CopysetRecord> intact = new ArrayList<>();
    for (CopysetRecord copyset : queue.byUrgency()) {
      // During a recovery, a copyset's pool may have no record yet.
      if (pools.containsKey(topologyTable.poolOf(copyset))) {
        Map<ReplicaId, String> leaving = leaving(copyset);
        if (leaving.isEmpty() && !lacksReplicas(copyset)) {
          intact.add(copyset);
        } else {
          repair(copyset, leaving);
        }
      }
    }
    intact.forEach(this::spreadOverZones);
    if (waiting == 0 && stuck.isEmpty() && atMost > 0 && view.atRest()) {
      pools.values().forEach(this::balance);
    }
    return new Plan(List.copyOf(proposals), waiting, waitingPools, stuck);
  }

  private void repair(CopysetRecord copyset, Map<ReplicaId, String> leaving) {
    Optional<ReplicaId> first = first(copyset, leaving.keySet());
    if (!isMoving(copyset) && (first.isPresent() || (lacksReplicas(copyset) && serves(copyset)))) {
      MoveTargets.Need need = need(copyset, first);
      MoveTargets.Prospect prospect = targetsOf(copyset).prospect(need);
      if (prospect != MoveTargets.Prospect.SPACE) {
        stuck.put(copyset.copyset().id(), whyStuck(copyset, need, prospect));
        return;
      }
      propose(
          copyset,
          need,
          first,
          first
              .map(member -> leaving.getOrDefault(member, ""))
              .orElse("the copyset has too few replicas"));
    }
    addWaiting(copyset, Math.max(1, leaving.size()));
  }

  private void addWaiting(CopysetRecord copyset, int replicas) {
    waiting += replicas;
    waitingPools.add(topologyTable.poolOf(copyset));
  }

  private String whyStuck(
      CopysetRecord copyset, MoveTargets.Need need, MoveTargets.Prospect prospect) {
    return prospect == MoveTargets.Prospect.NO_SPACE
        ? "no other disk has space for the copyset's " + Count.of(need.slots(), "chunk")
        : "no other healthy disk is %s without a replica of the copyset"
            .formatted(poolOf(copyset).wantsZones() ? "in a zone" : "on a server");
  }

  /** A copyset that finds no better zone is not stuck: it has all its replicas. */
  private void spreadOverZones(CopysetRecord copyset) {
    PoolLayout pool = poolOf(copyset);
    if (!pool.wantsZones()) {
      return;
    }
    Optional<ReplicaId> leaving =
        pool.mostCrowded(topologyTable.voters(copyset)).map(ChunkserverRecord::replica);
    if (leaving.isPresent() && isMoving(copyset)) {
      addWaiting(copyset, 1);
    } else if (leaving.isPresent() && serves(copyset)) {
      MoveTargets.Need need = need(copyset, leaving).inBetterZone();
      if (targetsOf(copyset).prospect(need) == MoveTargets.Prospect.SPACE) {
        addWaiting(copyset, 1);
        propose(copyset, need, leaving, "another replica is in the same zone");
      }
    }
  }

  private void propose(
      CopysetRecord copyset, MoveTargets.Need need, Optional<ReplicaId> leaving, String why) {
    if (proposals.size() >= atMost) {
      return;
    }
    Optional<ChunkserverRecord> target = targetsOf(copyset).best(need);
    if (target.isPresent() && queue.admit(copyset)) {
      ReplicaId joining = target.get().replica();
      proposals.add(new Proposal(copyset, leaving.orElse(joining), joining, why));
      targetsOf(copyset).occupy(target.get());
    }
  }

  private void balance(PoolLayout pool) {
    Set<ReplicaId> busy =
        repairTable.moves().values().stream()
            .flatMap(move -> Stream.of(move.leaving(), move.joining()))
            .collect(Collectors.toSet());
    PoolSpace space =
        new PoolSpace(
            pool, volumeTable, use, disk -> whyLeft(disk).isPresent(), repairTable::leaving);
    proposals.addAll(
        new Balancer(
                space,
                Objects.requireNonNull(targets.get(pool.name())),
                this,
                disk -> takes(pool, disk) && !busy.contains(disk.replica()))
            .propose(atMost - proposals.size()));
  }

  @Override
  public List<CopysetRecord> movableFrom(ChunkserverRecord disk) {
    return topologyTable.copysetsOf(disk.replica()).stream()
        .filter(copyset -> !isMoving(copyset))
        .toList();
  }

  @Override
  public long slots(CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    return volumeTable.reservedChunks(id) + use.extentSlots(id);
  }

  @Override
  public boolean admit(CopysetRecord copyset) {
    return queue.admit(copyset);
  }

  /**
   * Unlike a repair, balancing may not crowd a zone with a replica from a disk without one: {@link
   * #spreadOverZones} would move it again.
   */
  @Override
  public MoveTargets.Need needToBalance(CopysetRecord copyset, ChunkserverRecord from) {
    MoveTargets.Need need = need(copyset, Optional.of(from.replica()));
    return need.withZoneMates(poolOf(copyset).zoneMates(from, need.staying()));
  }

  private MoveTargets.Need need(CopysetRecord copyset, Optional<ReplicaId> leaving) {
    List<ChunkserverRecord> voters = topologyTable.voters(copyset);
    List<ChunkserverRecord> staying =
        voters.stream().filter(disk -> leaving.filter(disk.replica()::equals).isEmpty()).toList();
    return new MoveTargets.Need(
        copyset.copyset().id(),
        voters,
        staying,
        poolOf(copyset).toleratedZoneMates(leaving.flatMap(this::disk), staying),
        false,
        slots(copyset));
  }

  private PoolLayout poolOf(CopysetRecord copyset) {
    return Objects.requireNonNull(pools.get(topologyTable.poolOf(copyset)));
  }

  private MoveTargets targetsOf(CopysetRecord copyset) {
    return Objects.requireNonNull(targets.get(topologyTable.poolOf(copyset)));
  }

  private boolean takes(PoolLayout pool, ChunkserverRecord disk) {
    return view.takes(disk) && pool.domainOf(disk).isPresent();
  }

  private boolean isMoving(CopysetRecord copyset) {
    return repairTable.moves().containsKey(copyset.copyset().id());
  }

  /** The pool's number has risen, or the copyset was recovered from one replica. */
  private boolean lacksReplicas(CopysetRecord copyset) {
    return copyset.membership().voters().size() < poolOf(copyset).replicas();
  }

  private Optional<String> whyLeft(ChunkserverRecord disk) {
    return whyLeft.computeIfAbsent(disk.id(), _ -> view.leave(disk));
  }

  private boolean serves(CopysetRecord copyset) {
    return copyset.membership().voters().stream()
        .allMatch(member -> view.serves(member, copyset.copyset().id()));
  }

  private Map<ReplicaId, String> leaving(CopysetRecord copyset) {
    Map<ReplicaId, String> leaving = new TreeMap<>();
    for (ReplicaId member : copyset.membership().voters()) {
      Optional<String> why =
          disk(member)
              .flatMap(this::whyLeft)
              .or(() -> view.outOfSpace(member, copyset.copyset().id()));
      why.ifPresent(text -> leaving.put(member, text));
    }
    if (leaving.isEmpty()) {
      // Only then: it needs one more server, and must not hold up one that needs only a disk.
      first(copyset, topologyTable.sharingAServer(copyset))
          .ifPresent(member -> leaving.put(member, "another replica is on the same server"));
    }
    return leaving;
  }

  private Optional<ChunkserverRecord> disk(ReplicaId replica) {
    return topologyTable.chunkserver(replica.chunkserver());
  }

  /**
   * One that serves no more before one that does: it is missed, and the others may need that one.
   */
  private Optional<ReplicaId> first(CopysetRecord copyset, Collection<ReplicaId> leaving) {
    // A copyset that lacks replicas gains one before a working one leaves.
    boolean whole = serves(copyset) && !lacksReplicas(copyset);
    return leaving.stream()
        .filter(member -> whole || othersDecide(copyset, member))
        .min(
            Comparator.comparing(
                (ReplicaId member) -> view.serves(member, copyset.copyset().id())));
  }

  private boolean othersDecide(CopysetRecord copyset, ReplicaId leaving) {
    List<ReplicaId> voters = copyset.membership().voters();
    long serving =
        voters.stream()
            .filter(member -> !member.equals(leaving))
            .filter(member -> view.serves(member, copyset.copyset().id()))
            .count();
    return serving > voters.size() / 2;
  }
}
