package io.kurve.mds.recovery;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterRecovery.Losses;
import io.kurve.core.telemetry.LogMarkers;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.repair.MoveRecord;
import io.kurve.mds.repair.RepairTable;
import io.kurve.mds.repair.RetiredRecord;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Versioned;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.Fencing;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MarkerFactory;

/**
 * Has copysets go on that have lost the majority of their replicas for good.
 *
 * <pre>
 *   order     one transaction: the next generation, of which the best replica that is left is the
 *             only member; tombstones for all others
 *   succeed   that replica is told so until it reports in the new generation
 *   audit     the snapshots that the replica missed are marked ({@link SnapshotAudits})
 *   then      the copyset serves; what it lacks is rebuilt as on any other day
 * </pre>
 *
 * The best is whoever has the newest log, be it no member on record: the group may have taken it in
 * when nobody could tell the MDS any more, and written without the one that left.
 *
 * <p>A copyset without any replica is given up instead ({@link DeadCopysets}).
 *
 * <p>A store that comes back is told with its registration which of its replicas may not run any
 * more.
 */
public final class LostMajorities {
  private static final Logger LOG = LoggerFactory.getLogger(LostMajorities.class);
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** Each is some records: well below the number of writes that a transaction takes. */
  private static final int AT_ONCE = 12;

  /** The control plane cuts an error's remedy at 1,500 characters. */
  private static final int MAX_NAMES_IN_ERROR = 40;

  /** As raft elects: whoever has the newest end lacks nothing that the others have committed. */
  private static final Comparator<CopysetReport> BY_LOG =
      Comparator.comparing(CopysetReport::copyset)
          .thenComparingLong(report -> end(report).term())
          .thenComparingLong(report -> end(report).index());

  private final LeaderContext context;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final VolumeTable volumeTable;
  private final FailureDetector detector;
  private final ChunkserverCommands commands;
  private final SnapshotAudits audits;
  private final Fencing fencing;
  private final DeadCopysets deadCopysets;
  private final Set<CopysetId> told = new TreeSet<>();
  private boolean looking;

  public LostMajorities(
      LeaderContext context,
      FailureDetector detector,
      ChunkserverCommands commands,
      Fencing fencing) {
    this.audits = new SnapshotAudits(context, detector, fencing);
    this.fencing = fencing;
    this.context = context;
    this.repairTable = context.table(RepairTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.detector = detector;
    this.commands = commands;
    this.deadCopysets = new DeadCopysets(context, detector);
  }

  /** Whenever the image has been read. */
  public void resume() {
    if (!looking) {
      looking = true;
      look();
    }
  }

  private void look() {
    if (!context.gate().ended()) {
      topologyTable.copysets().values().forEach(this::tell);
      audits.resume();
      EventLoop.Timer _ = context.loop().schedule(LOOK, this::look);
    }
  }

  private void tell(CopysetRecord copyset) {
    List<ReplicaId> voters = copyset.membership().voters();
    CopysetId id = copyset.copyset().id();
    if (voters.size() != 1 || told.contains(id)) {
      return;
    }
    ReplicaId last = voters.getFirst();
    detector
        .report(last, id)
        .map(CopysetReport::copyset)
        .filter(old -> old.compareTo(copyset.copyset()) < 0)
        .ifPresent(old -> {
          boolean _ = told.add(id);
          context.background(
              context
                  .soon(commands.succeed(last, context.authority(), old, copyset.copyset()))
                  .whenComplete((_, failure) -> {
                    boolean _ = told.remove(id);
                    if (failure != null) {
                      LOG.warn("recovery of {} can't continue yet: {}", id, failure.toString());
                    }
                  }));
        });
  }

  // ---- the order

  /** See {@link io.kurve.core.metadata.ClusterRecovery}. */
  public CompletionStage<Losses> recover(Set<CopysetId> wanted, boolean confirmed) {
    return context
        .gate()
        .read(() -> {
          requireKnown(wanted);
          List<CopysetRecord> chosen = chosen(wanted);
          if (!wanted.isEmpty()) {
            requireNamed(withoutReplica(chosen), wanted);
          }
          return losses(chosen, wanted, confirmed);
        })
        .thenCompose(losses ->
            confirmed
                ? order(wanted).thenCompose(_ -> awaitFences(wanted)).thenApply(_ -> losses)
                : CompletableFuture.completedStage(losses));
  }

  private Losses losses(List<CopysetRecord> chosen, Set<CopysetId> wanted, boolean confirmed) {
    List<String> lines = new ArrayList<>();
    Set<CopysetId> offered = new TreeSet<>(wanted);
    for (CopysetRecord copyset : chosen) {
      String line = describe(copyset);
      if (!confirmed && best(copyset).isEmpty() && !offered.contains(copyset.copyset().id())) {
        List<CopysetId> group = ids(sharingDisks(List.of(copyset)));
        offered.addAll(group);
        line += "; to give up the copysets of these disks, run " + giveUpCommand(group);
      }
      lines.add(line);
    }
    // A client repeats the order while a fence is outstanding.
    List<CopysetId> dead = dead(wanted);
    dead.forEach(id -> lines.add(id + " has been given up: all its data is lost"));
    return new Losses(lines, volumes(Stream.concat(ids(chosen).stream(), dead.stream()).toList()));
  }

  private List<CopysetId> dead(Set<CopysetId> among) {
    return among.stream().filter(topologyTable::isDead).sorted().toList();
  }

  /** Until then, a holder could still write to the live chunks of a lost segment (rule 67). */
  private CompletionStage<Void> awaitFences(Set<CopysetId> wanted) {
    return context.table(ClusterTable.class).isRecovering()
        ? CompletableFuture.completedStage(null)
        : fencing.awaitSoon(volumeTable.reservesIn(dead(wanted)));
  }

  private static List<CopysetId> ids(List<CopysetRecord> copysets) {
    return copysets.stream().map(copyset -> copyset.copyset().id()).toList();
  }

  private static String giveUpCommand(List<CopysetId> ids) {
    return ids.stream()
        .map(CopysetId::toString)
        .collect(Collectors.joining(" ", "`kurve copyset recover --accept-loss ", "`"));
  }

  private List<CopysetRecord> chosen(Set<CopysetId> wanted) {
    // Also while the metadata store is being recovered: that waits for these copysets.
    if (!detector.heardOfAll()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "not all chunkservers have reported to this MDS yet",
          "try again in a few seconds");
    }
    return topologyTable.copysets().values().stream()
        .filter(copyset -> wanted.isEmpty() || wanted.contains(copyset.copyset().id()))
        .filter(this::hasLostItsMajority)
        .toList();
  }

  /** A dead copyset is known by its tombstones or segments, so that the order can be repeated. */
  private void requireKnown(Set<CopysetId> wanted) {
    wanted.stream()
        .filter(
            id -> !topologyTable.copysets().containsKey(id) && volumeTable.mappedChunks(id) == 0)
        .filter(id ->
            repairTable.retired().stream().noneMatch(old -> old.record().copyset().id().equals(id)))
        .findFirst()
        .ifPresent(id -> {
          throw new KurveException(
              ErrorCode.NOT_FOUND,
              id + " does not exist",
              "`kurve cluster status` names the affected copysets");
        });
  }

  /** A chunkserver of an earlier version does not tell it. */
  private static LogPosition end(CopysetReport report) {
    return report.end().index() > 0
        ? report.end()
        : new LogPosition(report.term(), report.durableIndex());
  }

  private boolean hasLostItsMajority(CopysetRecord copyset) {
    if (detector.leader(copyset).isPresent()) {
      return false;
    }
    List<ReplicaId> voters =
        newest(copyset)
            .map(newest -> newest.membership().voters())
            .orElse(copyset.membership().voters());
    return voters.stream().filter(voter -> whole(voter, copyset).isPresent()).count()
        <= voters.size() / 2;
  }

  /**
   * What it says of its replica, unless that can't go on: an install broke off, or did not begin.
   */
  private Optional<CopysetReport> whole(ReplicaId member, CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    return detector
        .report(member, id)
        .filter(_ -> detector.serves(member, id))
        .filter(report -> !report.installing())
        .filter(
            report -> copyset.membership().voters().contains(member) || end(report).index() > 0);
  }

  /** What the best says, if it is of the generation on record: then it knows its members better. */
  private Optional<CopysetReport> newest(CopysetRecord copyset) {
    return holder(copyset)
        .flatMap(holder -> whole(holder, copyset))
        .filter(report -> report.copyset().equals(copyset.copyset()));
  }

  private Optional<ReplicaId> holder(CopysetRecord copyset) {
    return Stream.concat(
            copyset.members().stream(),
            topologyTable.chunkservers().values().stream().map(ChunkserverRecord::replica))
        .filter(replica -> whole(replica, copyset).isPresent())
        .filter(replica -> !wasMovedAway(replica, copyset))
        .max(Comparator.comparing(member -> whole(member, copyset).orElseThrow(), BY_LOG));
  }

  /** The group itself has let it go, and has written without it since. */
  private boolean wasMovedAway(ReplicaId replica, CopysetRecord copyset) {
    RetiredRecord tombstone = new RetiredRecord(copyset.copyset(), replica);
    return repairTable.retired().stream().map(Versioned::record).anyMatch(tombstone::equals);
  }

  /**
   * Empty if the copyset has lost every replica.
   *
   * @throws KurveException if no replica can continue, but one may be left
   */
  private Optional<ReplicaId> best(CopysetRecord copyset) {
    Optional<ReplicaId> best = holder(copyset);
    Optional<KurveException> obstacle =
        best.isPresent() ? Optional.empty() : deadCopysets.obstacle(copyset);
    if (obstacle.isPresent()) {
      throw obstacle.get();
    }
    return best;
  }

  private String describe(CopysetRecord copyset) {
    CopysetId id = copyset.copyset().id();
    return best(copyset)
        .map(best ->
            "%s continues from the replica on %s; abandoned: %s"
                .formatted(id, name(best), names(others(copyset, best))))
        .orElseGet(() ->
            "%s has no replica left: if the command names it, all its data is lost; abandoned permanently: %s"
                .formatted(id, names(copyset.members())));
  }

  private List<String> volumes(List<CopysetId> ids) {
    return volumeTable.volumes().values().stream()
        .map(Versioned::record)
        .filter(volume -> ids.stream().anyMatch(id -> volumeTable.mayHaveGrant(volume.id(), id)))
        .filter(volume -> !volume.isReader() && !volume.isUnfinishedClone())
        .map(VolumeRecord::name)
        .distinct()
        .toList();
  }

  /** Members on record, and those that the best knows of: the record may be older. */
  private List<ReplicaId> others(CopysetRecord copyset, ReplicaId best) {
    return Stream.concat(
            copyset.members().stream(),
            newest(copyset).stream().flatMap(report -> report.membership().voters().stream()))
        .distinct()
        .filter(one -> !one.equals(best))
        .toList();
  }

  private String names(List<ReplicaId> replicas) {
    return replicas.stream().map(this::name).collect(Collectors.joining(", "));
  }

  private String name(ReplicaId replica) {
    return topologyTable
        .chunkserver(replica.chunkserver())
        .map(ChunkserverRecord::diskName)
        .orElse(replica.chunkserver().toString());
  }

  private CompletionStage<Boolean> order(Set<CopysetId> wanted) {
    return context
        .gate()
        .write(() -> {
          List<CopysetRecord> chosen = chosen(wanted);
          for (CopysetRecord copyset : chosen) {
            best(copyset).ifPresent(best -> requireOthersGone(copyset, best));
          }
          List<CopysetRecord> dead = withoutReplica(chosen);
          requireNamed(dead, wanted);
          if (!dead.isEmpty()) {
            return new Decision<>(deadCopysets.giveUp(dead), () -> true);
          }
          return new Decision<>(
              chosen.stream().limit(AT_ONCE).flatMap(one -> next(one).stream()).toList(),
              () -> chosen.size() > AT_ONCE);
        })
        .thenCompose(more -> {
          if (!context.table(ClusterTable.class).isRecovering()) {
            fencing.resume();
          }
          return more ? order(wanted) : CompletableFuture.completedStage(true);
        });
  }

  private List<CopysetRecord> withoutReplica(List<CopysetRecord> copysets) {
    return copysets.stream().filter(copyset -> best(copyset).isEmpty()).toList();
  }

  /**
   * A removed disk may only be restarting, so an order for another failure must not give its
   * copysets up. Giving one copyset up also suspends its disks, which other copysets may need.
   */
  private void requireNamed(List<CopysetRecord> dead, Set<CopysetId> wanted) {
    if (dead.isEmpty()) {
      return;
    }
    // The remedy for an order without names covers one failure, not all of them.
    List<CopysetRecord> affected = sharingDisks(wanted.isEmpty() ? dead.subList(0, 1) : dead);
    List<CopysetId> ids = ids(affected);
    if (!wanted.containsAll(ids)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "copysets without a replica are given up only if the command names all %d of them on %s"
              .formatted(ids.size(), names(members(affected))),
          "start the chunkservers, or name only other copysets; if the disks are permanently lost, give up their copysets"
              + (ids.size() <= MAX_NAMES_IN_ERROR
                  ? ", which `kurve copyset recover` lists: " + giveUpCommand(ids)
                  : " with the command that `kurve copyset recover` prints"));
    }
  }

  /** Adds the copysets without an online replica that share a disk, directly or through others. */
  private List<CopysetRecord> sharingDisks(List<CopysetRecord> copysets) {
    Set<ReplicaId> disks = Set.copyOf(members(copysets));
    List<CopysetRecord> wider =
        topologyTable.copysets().values().stream()
            .filter(copyset -> copyset.members().stream().anyMatch(disks::contains))
            .filter(copyset -> hasLostItsMajority(copyset) && holder(copyset).isEmpty())
            .toList();
    return wider.size() > copysets.size() ? sharingDisks(wider) : copysets;
  }

  private static List<ReplicaId> members(List<CopysetRecord> copysets) {
    return copysets.stream().flatMap(copyset -> copyset.members().stream()).distinct().toList();
  }

  private void requireOthersGone(CopysetRecord copyset, ReplicaId best) {
    for (ReplicaId other : others(copyset, best)) {
      requireGone(other);
      requireNotNewer(copyset, best, other);
    }
  }

  /**
   * A chunkserver that is only started again has all, and would lose it. Just after a change of the
   * MDS nothing has been heard of it, as of one that is lost; and an older copy of the metadata may
   * not know it at all.
   */
  private void requireGone(ReplicaId replica) {
    ChunkserverId id = replica.chunkserver();
    Optional<ChunkserverRecord> known = topologyTable.chunkserver(id);
    boolean mayComeBack =
        known
            .map(disk -> detector.state(disk) == DiskState.UNSTABLE)
            .orElseGet(() -> !detector.isOffline(id));
    if (detector.isStarting(id) || mayComeBack) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          name(replica)
              + (detector.isStarting(id)
                  ? " is coming back: it has just registered"
                  : " may come back: it has been unresponsive for only "
                      + detector.silence(id).toSeconds()
                      + " s"),
          "try again in a few seconds");
    }
  }

  /** One that has no room, say, goes on where it stopped: with what the best may lack. */
  private void requireNotNewer(CopysetRecord copyset, ReplicaId best, ReplicaId other) {
    CopysetId id = copyset.copyset().id();
    boolean newer =
        detector.live(other)
            && detector.isOutOfService(other, id)
            && detector
                .report(other, id)
                .filter(report -> !report.installing())
                .filter(report -> BY_LOG.compare(report, whole(best, copyset).orElseThrow()) > 0)
                .isPresent();
    if (newer) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the replica of %s on %s is out of service, but has writes that the replica on %s lacks"
              .formatted(id, name(other), name(best)),
          "free space on that disk or restart its chunkserver, so that the replica resumes; if it"
              + " can't resume, stop that chunkserver permanently, then try again");
    }
  }

  private List<Change> next(CopysetRecord copyset) {
    ReplicaId best = best(copyset).orElseThrow();
    CopysetKey old = copyset.copyset();
    CopysetKey next = new CopysetKey(old.id(), new CopysetGeneration(old.generation().value() + 1));
    LOG.warn(
        MarkerFactory.getMarker(LogMarkers.ALWAYS),
        "{} continues with {} as its only replica, as {}",
        old,
        best,
        next);
    List<Change> changes = new ArrayList<>();
    changes.add(
        new Change.Put(
            new CopysetRecord(
                next,
                Membership.ofVoters(List.of(best)),
                best.chunkserver(),
                copyset.epoch() + 1)));
    others(copyset, best)
        .forEach(given -> changes.add(new Change.Put(new RetiredRecord(old, given))));
    audits.request(old.id()).ifPresent(changes::add);
    MoveRecord move = repairTable.moves().get(old.id());
    if (move != null) {
      changes.add(new Change.Remove(move));
    }
    return changes;
  }
}
