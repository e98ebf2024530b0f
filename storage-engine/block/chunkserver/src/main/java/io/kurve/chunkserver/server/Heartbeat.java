package io.kurve.chunkserver.server;

import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.chunkserver.service.Copysets;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.core.metadata.ClusterFormat;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the MDS what is here and does what it answers. For one thread, but for the last report. */
final class Heartbeat {
  private static final Logger log = LoggerFactory.getLogger(Heartbeat.class);
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** In heartbeats. */
  private static final int INTRODUCED_AGAIN_EACH = 5;

  private static final int REPAIRED_AGAIN_EACH = 10;

  private final ChunkserverRegistry registry;
  private final Supplier<Newcomer> newcomer;
  private final Reporter reporter;
  private final StoreMemory memory;
  private final KnownAddresses addresses;
  private final Copysets copysets;
  private final RebuildTraffic rebuilds;
  private final WriteLatency latency;
  private final Consumer<ReplicaId> introduction;
  private final Set<CopysetKey> postponed = new TreeSet<>();
  private boolean failing;
  private boolean zoneIsStated;
  private int beats;
  private int refused;
  private volatile @Nullable ChunkserverReport last;
  private volatile boolean caughtUp;

  /**
   * @param introduction told of each member of its copysets, after each answer
   */
  Heartbeat(
      ChunkserverRegistry registry,
      Supplier<Newcomer> newcomer,
      Reporter reporter,
      StoreMemory memory,
      KnownAddresses addresses,
      Copysets copysets,
      RebuildTraffic rebuilds,
      WriteLatency latency,
      Consumer<ReplicaId> introduction) {
    this.registry = registry;
    this.newcomer = newcomer;
    this.reporter = reporter;
    this.memory = memory;
    this.addresses = addresses;
    this.copysets = copysets;
    this.rebuilds = rebuilds;
    this.latency = latency;
    this.introduction = introduction;
  }

  void beat() throws InterruptedException {
    // The MDS holds the store to what it reports: a later start must still know it.
    Seen durable = memory.save();
    if (beats++ % REPAIRED_AGAIN_EACH == 0) {
      copysets.all().forEach(CopysetReplica::repairAgain);
    }
    copysets.all().forEach(CopysetReplica::releaseIdleCheckpoint);
    rebuilds.findNewLearners(copysets.all());
    ChunkserverReport report =
        reporter
            .report(durable)
            .withRebuiltBytes(rebuilds.receivedBytes())
            .withWriteLatency(latency.sustained());
    last = report;
    try {
      HeartbeatReply reply =
          registry
              .heartbeat(report)
              .toCompletableFuture()
              .get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
      if (failing) {
        log.info("the MDS is answering heartbeats again");
        failing = false;
      }
      refused = 0;
      obey(reply);
      stateZone(reply.format());
    } catch (ExecutionException | TimeoutException e) {
      if (!failing) {
        log.warn("no answer from the MDS to a heartbeat: {}", reason(e));
        failing = true;
      }
      introduceAgain(e);
    }
  }

  /**
   * An MDS whose metadata store was restored from a copy may not know this start, or this store.
   * Who it is stays as it was, whatever is answered.
   */
  private void introduceAgain(Exception failure) throws InterruptedException {
    boolean isRefusal =
        failure.getCause() instanceof KurveException known
            && (known.code() == ErrorCode.REFUSED || known.code() == ErrorCode.NOT_FOUND);
    if (!isRefusal || refused++ % INTRODUCED_AGAIN_EACH != 0) {
      return;
    }
    var _ = registerAgain(newcomer.get());
  }

  /** The first registration may have met a cluster of format 1, which stores no zone. */
  private void stateZone(int format) throws InterruptedException {
    if (!zoneIsStated && format >= ClusterFormat.WITH_POOLS) {
      Newcomer self = newcomer.get();
      zoneIsStated = self.labels().zone().isEmpty() || registerAgain(self);
    }
  }

  /** Returns whether the MDS has answered. */
  private boolean registerAgain(Newcomer self) throws InterruptedException {
    try {
      var _ =
          registry
              .register(self)
              .toCompletableFuture()
              .get(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      log.debug("not registered again: {}", reason(e));
      return false;
    }
  }

  /**
   * A report out of turn, from a process that is about to end because of its disk. It looks at
   * nothing that the thread with the failure may have locked.
   */
  void reportFailureBeforeHalt(String diskFailure) {
    ChunkserverReport report = last;
    if (report == null) {
      return;
    }
    var unused =
        registry.heartbeat(report.withDiskFailure(diskFailure)).toCompletableFuture().join();
  }

  private void obey(HeartbeatReply reply) {
    if (!memory.answered(reply.authority())) {
      log.warn(
          "ignoring a heartbeat reply from an MDS of the outdated {}", reply.authority().term());
      return;
    }
    memory.save();
    memory.raiseFormat(reply.format());
    copysets.extents().allowMetadata(reply.metadataReserves());
    copysets.extents().allow(reply.spareSlots());
    rebuilds.limitReceiving(reply.rebuildBytesPerSecond());
    addresses.learn(reply.placements()).forEach(introduction);
    reply.founding().forEach(this::bootstrap);
    reply.successors().forEach(this::handOver);
    if (reply.caughtUp()) {
      caughtUp = true;
    }
  }

  /**
   * Whether an MDS has said so since this start: one that is away takes nothing back. Any thread.
   */
  boolean hasCaughtUp() {
    return caughtUp;
  }

  private void handOver(CopysetKey copyset, ReplicaId successor) {
    copysets
        .find(copyset)
        .ifPresent(replica -> {
          log.info("{}: transferring leadership to {}", copyset, successor);
          var unused = replica.log().transferLeadership(successor);
        });
  }

  /** One that can't be founded now is ordered again with the next answer. */
  private void bootstrap(CopysetKey copyset, Membership initialMembers) {
    try {
      var unused = copysets.open(copyset, initialMembers);
      postponed.remove(copyset);
    } catch (KurveException e) {
      if (postponed.add(copyset)) {
        log.warn("{} can't be created yet: {}", copyset, e.oneLine());
      }
    }
  }

  private static String reason(Exception e) {
    Throwable cause = e.getCause();
    return cause == null ? "the request timed out" : String.valueOf(cause.getMessage());
  }
}
