package io.kurve.mds.repair;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.core.unit.Moment;
import io.kurve.core.unit.TimeSpan;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The permit to stop a server (rule 35): so that people, programs and machines that don't know of
 * each other never stop two at once.
 *
 * <pre>
 *           asked for, and every copyset keeps its majority without the server
 *   nobody ---------------------------------------------------------------------> server-1
 *      ^                                                                          |   ^  |
 *      |   its time is over, it is given back, or all of the server's stores      |   |  | asked again:
 *      +-- have been started anew and lack nothing -------------------------------+   +--+ its time
 *                                                                                          begins anew
 * </pre>
 *
 * That permits end by time hurts nobody: a server that is still away then is missed by the copysets
 * that count, so no other one gets a permit. It is a record, so that the next leader of the MDS
 * knows it; that one gives it its full time again, as by its own clock.
 *
 * <p>While a server may be stopped its disks are not rebuilt elsewhere, however long they are away.
 */
public final class StopPermits {
  private static final Logger LOG = LoggerFactory.getLogger(StopPermits.class);
  private static final Duration LOOK = Duration.ofSeconds(1);

  private final LeaderContext context;
  private final RepairTable repairTable;
  private final TopologyTable topologyTable;
  private final Majorities majorities;
  private long askedNanos;
  private boolean looking;

  public StopPermits(LeaderContext context, FailureDetector detector) {
    this.context = context;
    this.repairTable = context.table(RepairTable.class);
    this.topologyTable = context.table(TopologyTable.class);
    this.majorities = new Majorities(context.image(), detector);
    this.askedNanos = context.loop().nanoTime();
  }

  /** Whenever the image is there anew. */
  public void resume() {
    if (!looking) {
      looking = true;
      look();
    }
  }

  private void look() {
    if (context.gate().ended()) {
      return;
    }
    if (repairTable.stopPermit().isPresent() && held().isEmpty()) {
      context.background(context.gate().write(this::dropWhatIsOver));
    }
    var _ = context.loop().schedule(LOOK, this::look);
  }

  /** As {@link io.kurve.core.metadata.Maintenance#permitStop}. */
  public CompletionStage<StopAnswer> permitStop(String server, Duration length) {
    return context.gate().write(() -> decide(server, length));
  }

  public CompletionStage<Void> endStop(String server) {
    return context
        .gate()
        .write(() -> {
          disks(server);
          return remove(repairTable.stopPermit().filter(permit -> permit.server().equals(server)));
        })
        .thenAccept(_ -> {});
  }

  /** Whether it is away because somebody works on its server. */
  boolean mayBeStopped(ChunkserverRecord disk) {
    return heldFor(disk).isPresent();
  }

  /** For people: that its server has the permit, since when and for how long. */
  public Optional<String> describe(ChunkserverRecord disk) {
    return heldFor(disk).map(this::describe);
  }

  private Optional<StopPermitRecord> heldFor(ChunkserverRecord disk) {
    return held().filter(permit -> permit.server().equals(disk.failureDomain()));
  }

  private Decision<StopAnswer> decide(String server, Duration length) {
    if (!length.isPositive()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "a permit to stop "
              + server
              + " that expires immediately would not prevent another server from being stopped",
          "request the permit for as long as the server will be down");
    }
    List<ChunkserverRecord> disks = disks(server);
    Optional<StopPermitRecord> held = held();
    if (held.isPresent() && !held.get().server().equals(server)) {
      return Decision.reply(
          new StopAnswer.Refused(StopRefusal.ANOTHER_SERVER, describe(held.get())));
    }
    Optional<String> missing = majorities.missingWithout(server);
    if (missing.isPresent()) {
      return Decision.reply(new StopAnswer.Refused(StopRefusal.NO_MAJORITY, missing.get()));
    }
    askedNanos = context.loop().nanoTime();
    StopAnswer permitted = new StopAnswer.Permitted(length);
    // Who asks after all were started anew wants to stop them once more.
    Optional<StopPermitRecord> same = held.filter(permit -> !areStartedAnew(permit, _ -> true));
    if (same.filter(permit -> permit.length().equals(length)).isPresent()) {
      return Decision.reply(permitted);
    }
    StopPermitRecord permit =
        same.map(before -> new StopPermitRecord(server, length, before.since(), before.starts()))
            .orElseGet(() -> new StopPermitRecord(server, length, context.now(), starts(disks)));
    return new Decision<>(List.of(new Change.Put(permit)), () -> permitted);
  }

  private List<ChunkserverRecord> disks(String server) {
    List<ChunkserverRecord> disks =
        topologyTable.chunkservers().values().stream()
            .filter(disk -> disk.failureDomain().equals(server))
            .toList();
    if (disks.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no disk on server " + server,
          "`kurve disk list` shows the servers");
    }
    return disks;
  }

  /** Those that hold something: one that died long ago is not waited for. */
  private NavigableMap<ChunkserverId, StoreGeneration> starts(List<ChunkserverRecord> disks) {
    NavigableMap<ChunkserverId, StoreGeneration> starts = new TreeMap<>();
    disks.stream()
        .filter(disk -> majorities.copysetsOf(disk.replica()).findAny().isPresent())
        .forEach(disk -> starts.put(disk.id(), disk.start().generation()));
    return starts;
  }

  /** The permit that counts. */
  private Optional<StopPermitRecord> held() {
    return repairTable
        .stopPermit()
        .filter(permit -> !left(permit).isZero())
        .filter(permit -> !isBack(permit));
  }

  private Duration left(StopPermitRecord permit) {
    Duration left = permit.length().minusNanos(context.loop().nanoTime() - askedNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  private boolean isBack(StopPermitRecord permit) {
    return areStartedAnew(permit, this::isWhole);
  }

  /**
   * @param also what has to be so of each disk that still is one
   */
  private boolean areStartedAnew(StopPermitRecord permit, Predicate<ChunkserverRecord> also) {
    return permit.starts().entrySet().stream()
        .allMatch(before ->
            topologyTable
                .chunkserver(before.getKey())
                .filter(disk ->
                    disk.start().generation().compareTo(before.getValue()) <= 0 || !also.test(disk))
                .isEmpty());
  }

  private boolean isWhole(ChunkserverRecord disk) {
    return majorities
        .copysetsOf(disk.replica())
        .allMatch(copyset -> majorities.detector().hasCaughtUp(disk.replica(), copyset));
  }

  private String describe(StopPermitRecord permit) {
    return "%s has held the stop permit since %s; the permit ends in %s, or when the server has restarted and caught up"
        .formatted(permit.server(), Moment.toHuman(permit.since()), TimeSpan.toHuman(left(permit)));
  }

  private Decision<Boolean> dropWhatIsOver() {
    return remove(repairTable.stopPermit().filter(_ -> held().isEmpty()));
  }

  private static Decision<Boolean> remove(Optional<StopPermitRecord> permit) {
    permit.ifPresent(there -> LOG.info("the permit to stop {} ends", there.server()));
    return permit
        .map(there -> new Decision<>(List.of(new Change.Remove(there)), () -> true))
        .orElseGet(() -> Decision.reply(false));
  }
}
