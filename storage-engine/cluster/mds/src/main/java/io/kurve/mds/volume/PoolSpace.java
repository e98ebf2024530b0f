package io.kurve.mds.volume;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.PoolCapacity;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.SlotUse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a pool can hold once its running moves have ended (rule 55). All figures are in chunks.
 *
 * <pre>
 *   remaining = how many more chunks fit, each on disks in as many failure domains as it has replicas
 *   capacity  = stored + remaining
 * </pre>
 *
 * {@link PoolCapacity} calculates {@code remaining} from the free slots of each domain. A chunk in
 * the wrong place lowers it by more than one: when a domain has more free space than the others can
 * match, every chunk must use that domain. A place is <i>lossless</i> if it lowers {@code
 * remaining} by exactly one. The domains with the most free slots always are such a place, so the
 * capacity can be delivered as long as a copyset can be created there.
 *
 * <p>A disk counts from its first replica until it has to be left.
 */
public final class PoolSpace {
  private static final int UNCOUNTED = -1;

  private final PoolLayout layout;
  private final Function<CopysetId, Optional<ReplicaId>> movingFrom;
  private final Map<ChunkserverId, Disk> disks = new LinkedHashMap<>();

  /** Where the replicas that a copyset lacks are expected to be built. */
  private final Map<CopysetId, List<Disk>> planned = new HashMap<>();

  private final long[] freeByDomain;
  private final long ideal;
  private long stored;
  private long extents;

  /** One disk of the pool. */
  public static final class Disk {
    private final ChunkserverRecord record;
    private final long usable;
    private long taken;
    private int replicas;
    private int domain = UNCOUNTED;

    private Disk(ChunkserverRecord record) {
      this.record = record;
      this.usable = PoolCapacity.usableSlots(record.slots());
    }

    public ChunkserverRecord record() {
      return record;
    }

    public long usable() {
      return usable;
    }

    public long taken() {
      return taken;
    }

    public int replicas() {
      return replicas;
    }

    long free() {
      return Math.max(0, usable - taken);
    }

    boolean isCounted() {
      return domain != UNCOUNTED;
    }
  }

  /**
   * @param isLeaving whether all replicas have to leave a disk
   * @param movingFrom the replica that a copyset's running move replaces
   */
  public PoolSpace(
      PoolLayout layout,
      VolumeTable volumes,
      SlotUse use,
      Predicate<ChunkserverRecord> isLeaving,
      Function<CopysetId, Optional<ReplicaId>> movingFrom) {
    this.layout = layout;
    this.movingFrom = movingFrom;
    layout.disks().forEach(disk -> disks.put(disk.id(), new Disk(disk)));
    for (CopysetRecord copyset : layout.copysets()) {
      CopysetId id = copyset.copyset().id();
      long slots = volumes.reservedChunks(id) + use.extentSlots(id);
      stored += slots;
      extents += use.extentSlots(id);
      for (Disk member : members(copyset)) {
        member.taken += slots;
        member.replicas++;
      }
    }
    for (CopysetRecord copyset : layout.copysets()) {
      if (copyset.membership().voters().size() < layout.replicas()) {
        CopysetId id = copyset.copyset().id();
        planMissingReplicas(copyset, volumes.reservedChunks(id) + use.extentSlots(id), isLeaving);
      }
    }
    List<List<Disk>> domains = domains(isLeaving);
    this.freeByDomain = new long[domains.size()];
    for (int i = 0; i < domains.size(); i++) {
      for (Disk disk : domains.get(i)) {
        disk.domain = i;
        freeByDomain[i] += disk.free();
      }
    }
    this.ideal =
        PoolCapacity.chunks(
            domains.stream()
                .mapToLong(domain -> domain.stream().mapToLong(Disk::usable).sum())
                .toArray(),
            layout.replicas());
  }

  /** Otherwise a pool whose number of replicas has just risen would have no capacity. */
  private void planMissingReplicas(
      CopysetRecord copyset, long slots, Predicate<ChunkserverRecord> isLeaving) {
    for (int count = members(copyset).size(); count < layout.replicas(); count++) {
      List<ChunkserverRecord> others = members(copyset).stream().map(Disk::record).toList();
      disks.values().stream()
          .filter(disk ->
              !isLeaving.test(disk.record)
                  && layout.domainOf(disk.record).isPresent()
                  && !PoolLayout.sharesServer(disk.record, others))
          .min(
              Comparator.comparingInt((Disk disk) -> layout.zoneMates(disk.record, others))
                  .thenComparingLong(disk -> slots == 0 ? disk.replicas : -disk.free()))
          .ifPresent(disk -> {
            disk.taken += slots;
            disk.replicas++;
            planned.computeIfAbsent(copyset.copyset().id(), _ -> new ArrayList<>()).add(disk);
          });
    }
  }

  /** Replicas that have nowhere to go stay on their disks, and in their zones. */
  private List<List<Disk>> domains(Predicate<ChunkserverRecord> isLeaving) {
    List<Disk> holding = disks.values().stream().filter(disk -> disk.replicas > 0).toList();
    List<Disk> staying = holding.stream().filter(disk -> !isLeaving.test(disk.record)).toList();
    Stream<List<List<Disk>>> byZone =
        layout.wantsZones() ? Stream.of(byZone(staying), byZone(holding)) : Stream.empty();
    return Stream.concat(byZone, Stream.of(byServer(staying)))
        .filter(domains -> domains.size() >= layout.replicas())
        .findFirst()
        .orElseGet(() -> byServer(holding));
  }

  private static List<List<Disk>> byZone(List<Disk> disks) {
    return group(
        disks.stream().filter(disk -> disk.record.zone().isPresent()),
        disk -> disk.record.zone().orElseThrow());
  }

  private static List<List<Disk>> byServer(List<Disk> disks) {
    return group(disks.stream(), disk -> disk.record.failureDomain());
  }

  private static List<List<Disk>> group(Stream<Disk> disks, Function<Disk, String> domain) {
    return List.copyOf(
        disks.collect(Collectors.groupingBy(domain, TreeMap::new, Collectors.toList())).values());
  }

  public PoolLayout layout() {
    return layout;
  }

  /** By id. */
  public Collection<Disk> disks() {
    return Collections.unmodifiableCollection(disks.values());
  }

  /**
   * The disks that hold the copyset once its running move has ended and it has all its replicas.
   */
  public List<Disk> members(CopysetRecord copyset) {
    // A move that only adds a replica names the learner as the one that it replaces.
    Optional<ReplicaId> leaving =
        movingFrom.apply(copyset.copyset().id()).filter(copyset.membership().voters()::contains);
    List<Disk> members = new ArrayList<>(planned.getOrDefault(copyset.copyset().id(), List.of()));
    for (ReplicaId member : copyset.members()) {
      Disk disk = disks.get(member.chunkserver());
      if (disk != null && leaving.filter(member::equals).isEmpty()) {
        members.add(disk);
      }
    }
    return members;
  }

  /** The upper bound matters while replicas still have to leave their disks or zones. */
  public long capacity() {
    return Math.min(ideal, stored + remaining());
  }

  /** Reserved chunks and extent slots, without counting replicas. */
  public long stored() {
    return stored;
  }

  public long extents() {
    return extents;
  }

  long remaining() {
    return PoolCapacity.chunks(freeByDomain, layout.replicas());
  }

  /** Tells whether a chunk on these disks is lossless. Valid until the next change. */
  Predicate<List<Disk>> lossless() {
    long after = remaining() - 1;
    long surplus =
        Arrays.stream(freeByDomain).map(free -> Math.min(free, after)).sum()
            - after * layout.replicas();
    return members ->
        after >= 0
            && members.size() == layout.replicas()
            && members.stream().allMatch(disk -> disk.isCounted() && disk.free() > 0)
            && members.stream().mapToInt(disk -> disk.domain).distinct().count() == members.size()
            && members.stream().filter(disk -> freeByDomain[disk.domain] <= after).count()
                <= surplus;
  }

  /** The freest eligible disk in each of the freest domains; too few if there is no such place. */
  List<Disk> freestDisks(Predicate<Disk> eligible) {
    List<Disk> byFreeSpace =
        disks.values().stream()
            .filter(disk -> disk.isCounted() && eligible.test(disk))
            .sorted(
                Comparator.comparingLong((Disk disk) -> -freeByDomain[disk.domain])
                    .thenComparingLong(disk -> -disk.free()))
            .toList();
    List<Disk> chosen = new ArrayList<>();
    for (Disk disk : byFreeSpace) {
      if (chosen.size() < layout.replicas()
          && chosen.stream().noneMatch(other -> other.domain == disk.domain)
          && !PoolLayout.sharesServer(disk.record, chosen.stream().map(Disk::record).toList())) {
        chosen.add(disk);
      }
    }
    return chosen;
  }

  void addChunk(List<Disk> members) {
    stored++;
    members.forEach(member -> take(member, 1));
  }

  void addCopyset(List<Disk> members) {
    members.forEach(member -> member.replicas++);
  }

  public boolean keepsCapacity(Disk from, Disk to, long slots) {
    long before = remaining();
    move(from, to, slots);
    long after = remaining();
    move(to, from, slots);
    return after >= before;
  }

  /** Accounts for the move of a replica. */
  public void move(Disk from, Disk to, long slots) {
    take(from, -slots);
    take(to, slots);
    from.replicas--;
    to.replicas++;
  }

  private void take(Disk disk, long slots) {
    long before = disk.free();
    disk.taken += slots;
    if (disk.isCounted()) {
      freeByDomain[disk.domain] += disk.free() - before;
    }
  }
}
