package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What this leader has heard from whom and when. Kept in memory only: a new leader takes each disk
 * for online until its time without a heartbeat is up.
 */
public final class FailureDetector {
  private static final int MAX_STRANGERS = 64;

  /** A copy that still runs asks again sooner. */
  private static final Duration COPY_IS_NAMED = Duration.ofSeconds(20);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final TopologyTable topologyTable;
  private final OutdatedChunkservers outdated;
  private long sinceNanos;
  private final Map<ChunkserverId, Heard> heard = new HashMap<>();
  private final Map<String, Set<ChunkserverId>> disksByHost = new HashMap<>();
  private final Map<ReplicaId, String> suspects = new LinkedHashMap<>();
  private final Map<ReplicaId, Long> strangerNanos = new LinkedHashMap<>();
  private final Map<ReplicaId, Copy> copies = new LinkedHashMap<>();
  private final Map<ChunkserverId, Long> confirmedNanos = new HashMap<>();

  public FailureDetector(LeaderContext context) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.outdated = new OutdatedChunkservers(context);
    this.sinceNanos = context.loop().nanoTime();
  }

  private record Heard(
      long nanos, Instant at, ChunkserverReport report, Map<CopysetId, CopysetReport> copysets) {}

  private record Copy(long nanos, String why) {}

  public OutdatedChunkservers outdated() {
    return outdated;
  }

  /** No heartbeat is taken while the metadata is loaded, so silence counts only from its end. */
  public void startListening() {
    sinceNanos = context.loop().nanoTime();
  }

  void hear(ChunkserverReport report) {
    Map<CopysetId, CopysetReport> copysets = new HashMap<>();
    report.copysets().forEach(copyset -> copysets.putIfAbsent(copyset.copyset().id(), copyset));
    ChunkserverId disk = report.replica().chunkserver();
    Optional<String> earlierHost = report(disk).flatMap(ChunkserverReport::host);
    heard.put(disk, new Heard(context.loop().nanoTime(), context.now(), report, copysets));
    suspects.remove(report.replica());
    if (!earlierHost.equals(report.host())) {
      earlierHost.ifPresent(this::findDisksOn);
      report.host().ifPresent(this::findDisksOn);
    }
  }

  private void findDisksOn(String host) {
    Set<ChunkserverId> disks =
        heard.keySet().stream()
            .filter(disk ->
                report(disk).flatMap(ChunkserverReport::host).filter(host::equals).isPresent())
            .collect(Collectors.toUnmodifiableSet());
    disksByHost.compute(host, (_, _) -> disks.isEmpty() ? null : disks);
  }

  /** The disks whose last heartbeat has named this volume host. */
  public Set<ChunkserverId> disksOn(String host) {
    return disksByHost.getOrDefault(host, Set.of());
  }

  /** A heartbeat came from a store that the metadata does not know. */
  void hearStranger(ReplicaId replica) {
    if (strangerNanos.size() < MAX_STRANGERS || strangerNanos.containsKey(replica)) {
      strangerNanos.put(replica, context.loop().nanoTime());
    }
  }

  /** A running chunkserver that the metadata did not know, and that has not reported since. */
  public Optional<ReplicaId> stranger() {
    long now = context.loop().nanoTime();
    strangerNanos
        .entrySet()
        .removeIf(last ->
            heard.containsKey(last.getKey().chunkserver())
                || isOffline(Duration.ofNanos(now - last.getValue())));
    return strangerNanos.keySet().stream().findFirst();
  }

  /** Whether every running chunkserver has had the time to send a heartbeat, known or not. */
  public boolean hasListenedLongEnough() {
    return context.loop().nanoTime() - sinceNanos >= context.timings().unstableAfter().toNanos();
  }

  /** Whether a process of this store was heard of lately. */
  public boolean beats(ReplicaId replica) {
    return report(replica.chunkserver())
        .filter(report -> report.replica().equals(replica))
        .filter(
            _ -> silence(replica.chunkserver()).compareTo(context.timings().unstableAfter()) < 0)
        .isPresent();
  }

  /** A store that may not take part, named until it is heard of as a member again. */
  void suspect(ReplicaId replica, String why) {
    if (suspects.size() < MAX_STRANGERS || suspects.containsKey(replica)) {
      suspects.put(replica, why);
    }
  }

  /** Another process than the confirmed one came with the same store and was refused. */
  void copy(ReplicaId replica, String why) {
    if (copies.size() < MAX_STRANGERS || copies.containsKey(replica)) {
      copies.put(replica, new Copy(context.loop().nanoTime(), why));
    }
  }

  /** What is known of a copy of the store that runs beside it. */
  public Optional<String> copyOf(ReplicaId replica) {
    return Optional.ofNullable(copies.get(replica))
        .filter(copy -> context.loop().nanoTime() - copy.nanos() < COPY_IS_NAMED.toNanos())
        .map(Copy::why);
  }

  /** It takes part, and opens its replicas before it sends a heartbeat. */
  void confirmed(ReplicaId replica) {
    suspects.remove(replica);
    confirmedNanos.put(replica.chunkserver(), context.loop().nanoTime());
  }

  /** Whether it has registered lately and not been heard of since. */
  public boolean isStarting(ChunkserverId id) {
    Long confirmed = confirmedNanos.get(id);
    Heard last = heard.get(id);
    return confirmed != null
        && (last == null || last.nanos() < confirmed)
        && !isOffline(Duration.ofNanos(context.loop().nanoTime() - confirmed));
  }

  public Optional<String> suspicion(ReplicaId replica) {
    return Optional.ofNullable(suspects.get(replica));
  }

  /** As the disk reported last. */
  public int slotsInUse(ChunkserverRecord disk) {
    return report(disk.id()).map(report -> report.capacity().slotsUsed()).orElse(0);
  }

  /** What the pool's disks reported last, without counting replicas. */
  public long usedBytes(PoolLayout pool) {
    return pool.disks().stream()
            .filter(disk -> !isForgotten(disk))
            .mapToLong(this::slotsInUse)
            .sum()
        * Geometry.CHUNK_BYTES
        / pool.replicas();
  }

  /** Whether the disk can be given a new copyset now. */
  public boolean isAvailable(ChunkserverRecord disk) {
    return state(disk) == DiskState.ONLINE
        && beats(disk.replica())
        && !topologyTable.drains().containsKey(disk.id());
  }

  public SlotUse slotUse() {
    return new SlotUse(
        topologyTable.copysets().values(), heard.values().stream().map(Heard::report).toList());
  }

  public Optional<ChunkserverReport> report(ChunkserverId id) {
    return Optional.ofNullable(heard.get(id)).map(Heard::report);
  }

  public Optional<CopysetReport> report(ReplicaId replica, CopysetId copyset) {
    Heard last = heard.get(replica.chunkserver());
    return last == null || !last.report().replica().equals(replica)
        ? Optional.empty()
        : Optional.ofNullable(last.copysets().get(copyset));
  }

  /** The time of the disk's last heartbeat, or of its registration if it has sent none. */
  public Instant lastHeard(ChunkserverRecord disk) {
    Heard found = heard.get(disk.id());
    return found == null ? disk.registered() : found.at();
  }

  public DiskState state(ChunkserverRecord disk) {
    if (disk.suspended().isPresent()
        || suspects.containsKey(disk.replica())
        || outdated.contains(disk.replica().store())) {
      return DiskState.UNCONFIRMED;
    }
    // Also when it is silent: a chunkserver whose disk fails says so and ends.
    if (report(disk.id()).flatMap(ChunkserverReport::diskFailure).isPresent()) {
      return DiskState.FAILED;
    }
    Duration silence = silence(disk.id());
    if (isOffline(silence)) {
      return DiskState.OFFLINE;
    }
    return silence.compareTo(context.timings().unstableAfter()) >= 0
        ? DiskState.UNSTABLE
        : DiskState.ONLINE;
  }

  /** Whether the disk was removed permanently and is down. Its replicas may still have to move. */
  boolean isRemoved(ChunkserverRecord disk) {
    DrainRecord drain = topologyTable.drains().get(disk.id());
    return drain != null && drain.forGood() && !beats(disk.replica());
  }

  /** It was removed for good, holds nothing that counts, and is away: nobody is to hear of it. */
  public boolean isForgotten(ChunkserverRecord disk) {
    return isRemoved(disk) && topologyTable.copysetsOf(disk.replica()).isEmpty();
  }

  /** Whether nothing has been heard of it for so long that it counts as gone. */
  public boolean isOffline(ChunkserverId id) {
    return isOffline(silence(id));
  }

  private boolean isOffline(Duration silence) {
    return silence.compareTo(context.timings().offlineAfter()) >= 0;
  }

  public Duration silence(ChunkserverId id) {
    Heard found = heard.get(id);
    long last = found == null ? sinceNanos : found.nanos();
    return Duration.ofNanos(context.loop().nanoTime() - last);
  }

  /** Whether its replicas count: a failed disk's do for as long as it is heard of. */
  public boolean live(ReplicaId replica) {
    ChunkserverRecord disk = topologyTable.chunkserver(replica.chunkserver()).orElse(null);
    return disk != null
        && disk.replica().equals(replica)
        && switch (state(disk)) {
          case ONLINE, UNSTABLE -> true;
          case FAILED -> !isOffline(silence(disk.id()));
          case OFFLINE, UNCONFIRMED -> false;
        };
  }

  /** Whether it has missed no heartbeats: what has may be dead, and offline only later. */
  private boolean lately(ReplicaId replica) {
    return live(replica)
        && silence(replica.chunkserver()).compareTo(context.timings().unstableAfter()) < 0;
  }

  /** Whether the replica counts and has missed no heartbeats. */
  public boolean servesLately(ReplicaId replica, CopysetId copyset) {
    return lately(replica) && !isOutOfService(replica, copyset);
  }

  /** Whether it can commit anything, as far as heartbeats tell. */
  public boolean hasQuorumLately(CopysetRecord copyset) {
    return votersServingLately(copyset) > copyset.membership().voters().size() / 2;
  }

  public int votersServingLately(CopysetRecord copyset) {
    int serving = 0;
    for (ReplicaId member : copyset.membership().voters()) {
      serving += servesLately(member, copyset.copyset().id()) ? 1 : 0;
    }
    return serving;
  }

  /** Whether it answers its leader and lacks next to nothing, in this start of its store. */
  public boolean hasCaughtUp(ReplicaId member, CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    Optional<ReplicaId> leader = leaderLately(copyset);
    return servesLately(member, id)
        && knowsStartOf(member.chunkserver(), member.chunkserver())
        && leader
            .filter(found -> knowsStartOf(member.chunkserver(), found.chunkserver()))
            .flatMap(found -> report(found, id))
            .filter(report ->
                leader.filter(member::equals).isPresent() || report.caughtUp().contains(member))
            .isPresent();
  }

  /** The leader, unless it has missed heartbeats. */
  public Optional<ReplicaId> leaderLately(CopysetRecord copyset) {
    return leader(copyset).filter(this::lately);
  }

  /** Whether the copyset's replica there counts: not one that can't run on a disk that works. */
  public boolean serves(ReplicaId replica, CopysetId copyset) {
    return live(replica) && !isOutOfService(replica, copyset);
  }

  /** Whether its chunkserver said last that the replica there can't run. */
  public boolean isOutOfService(ReplicaId replica, CopysetId copyset) {
    Heard last = heard.get(replica.chunkserver());
    return last != null
        && !last.report().outOfService().isEmpty()
        && last.report().outOfService().stream()
            .anyMatch(failed -> failed.copyset().id().equals(copyset));
  }

  /** Whether volumes can be served, and replicas removed or moved, from what is known. */
  public boolean gathered() {
    return !clusterTable.isRecovering() && heardOfAll();
  }

  /** Whether every disk has been heard of, or has had its time to be. */
  public boolean heardOfAll() {
    return hasListenedLongEnough()
        || topologyTable.chunkservers().values().stream()
            .allMatch(disk -> disk.suspended().isPresent() || heard.containsKey(disk.id()));
  }

  /**
   * Ignores unresponsive disks without replicas. Replaced disks stay on record, and would otherwise
   * outnumber the working ones some day.
   */
  public boolean heardOfHalf() {
    List<ChunkserverRecord> disks =
        topologyTable.chunkservers().values().stream()
            .filter(disk -> disk.suspended().isEmpty())
            .filter(disk ->
                heard.containsKey(disk.id()) || !topologyTable.copysetsOf(disk.replica()).isEmpty())
            .toList();
    return 2 * disks.stream().filter(disk -> heard.containsKey(disk.id())).count() >= disks.size();
  }

  /** Whether what a disk reports can't be about a time before another one's last start. */
  public boolean knowsStartOf(ChunkserverId started, ChunkserverId reporting) {
    Long confirmed = confirmedNanos.get(started);
    Heard last = heard.get(reporting);
    return confirmed == null
        || (last != null
            && last.nanos() - confirmed
                >= context.timings().heartbeatInterval().multipliedBy(2).toNanos());
  }

  /**
   * The member that reported in the highest term that it leads. Who joins may lead before its
   * change is on record.
   */
  public Optional<ReplicaId> leader(CopysetRecord copyset) {
    // A loop, because heartbeats and the status ask this of every copyset.
    ReplicaId leader = null;
    long term = -1;
    for (ReplicaId member : copyset.members()) {
      CopysetReport report = report(member, copyset.copyset().id()).orElse(null);
      if (report != null && report.leading() && report.term() > term && live(member)) {
        leader = member;
        term = report.term();
      }
    }
    return Optional.ofNullable(leader);
  }

  /** Those that can serve: its voters. */
  public CopysetPlacement placement(CopysetRecord copyset) {
    return placement(copyset, copyset.membership().voters());
  }

  /** Those that talk to each other: its learners too. */
  CopysetPlacement allMembers(CopysetRecord copyset) {
    return placement(copyset, copyset.members());
  }

  private CopysetPlacement placement(CopysetRecord copyset, List<ReplicaId> who) {
    List<CopysetPlacement.Member> members = new ArrayList<>(who.size());
    for (ReplicaId member : who) {
      topologyTable
          .chunkserver(member.chunkserver())
          .ifPresent(
              disk -> members.add(new CopysetPlacement.Member(member, disk.addresses().data())));
    }
    return new CopysetPlacement(
        copyset.copyset(), List.copyOf(members), leader(copyset).filter(who::contains));
  }
}
