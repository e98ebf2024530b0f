package io.kurve.simulation;

import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.service.CopysetReplica;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.scrub.DiskScrubRecord;
import io.kurve.mds.scrub.Findings;
import io.kurve.mds.scrub.ScrubSettingsRecord;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.testkit.world.SimNetwork;
import io.kurve.testkit.world.SimProcess;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Has the cluster scrubbed over and over while everything else goes on. Only the first disk rots,
 * so every other finding is false.
 */
final class ScrubUser {
  private static final Duration PAUSE = Duration.ofSeconds(2);
  private static final Duration PASS = Duration.ofSeconds(120);

  private final SimCluster cluster;
  private final boolean firstMayRot;
  private final SimProcess process;
  private final RemoteMds mds;
  private boolean over;

  ScrubUser(SimCluster cluster, boolean firstMayRot) {
    this.cluster = cluster;
    this.firstMayRot = firstMayRot;
    this.process = cluster.world().process("scrub-user");
    this.mds = new RemoteMds(cluster, process);
  }

  void begin() {
    var _ = process.start();
    again();
  }

  void kill() {
    process.kill("the run ends");
  }

  private void again() {
    if (!over) {
      assertNoFalseFinding();
      var _ = start();
      cluster.world().schedule(PAUSE, "scrub", this::again);
    }
  }

  private CompletionStage<ScrubStatus> start() {
    return mds.ask(
        SimNetwork.Kind.ONCE, "start a scrub", services -> services.scrubbing().startScrub());
  }

  private Stream<DiskScrubRecord> records() {
    return cluster
        .records()
        .filter(DiskScrubRecord.class::isInstance)
        .map(DiskScrubRecord.class::cast);
  }

  private void assertNoFalseFinding() {
    for (DiskScrubRecord record : records().toList()) {
      boolean mayRot = firstMayRot && isOn(record, cluster.chunkservers().getFirst());
      if ((record.repairedBlocks() > 0 && !mayRot)
          || record.findings().listed().stream()
              .anyMatch(finding -> !mayRot || finding.kind() != Findings.Kind.WAITING)) {
        throw new AssertionError("the scrub has a false finding: " + record);
      }
    }
  }

  private boolean isOn(DiskScrubRecord record, SimChunkserver server) {
    return cluster
        .records()
        .anyMatch(other ->
            other instanceof ChunkserverRecord disk
                && disk.id().equals(record.disk())
                && server.hasBeen(disk.replica().store()));
  }

  /**
   * In a healed cluster in which no client reads: damages a follower, and has the scrub repair it.
   */
  void finish() {
    over = true;
    scrubAll();
    assertNoFalseFinding();
    long before = repairedBlocks();
    int damaged = cluster.raft().copysets().stream().mapToInt(this::damageAFollower).sum();
    scrubAll();
    if (repairedBlocks() - before != damaged
        || records()
            .anyMatch(record -> isRunning(record) && !record.findings().listed().isEmpty())) {
      throw new AssertionError(
          "the scrub did not repair exactly "
              + damaged
              + " more than "
              + before
              + " blocks: "
              + records().toList());
    }
    new Scrub(cluster, false).run();
  }

  private long repairedBlocks() {
    return records().mapToLong(DiskScrubRecord::repairedBlocks).sum();
  }

  private boolean isRunning(DiskScrubRecord record) {
    return cluster.chunkservers().stream()
        .flatMap(server -> server.running().stream())
        .anyMatch(life -> life.self().chunkserver().equals(record.disk()));
  }

  private void scrubAll() {
    CompletableFuture<ScrubStatus> started = start().toCompletableFuture();
    boolean _ = cluster.world().runUntil(started::isDone, PASS);
    for (int attempt = 0; attempt < 20 && !isStarted(started); attempt++) {
      cluster.world().run(PAUSE);
      started = start().toCompletableFuture();
      boolean _ = cluster.world().runUntil(started::isDone, PASS);
    }
    long request =
        cluster
            .records()
            .filter(ScrubSettingsRecord.class::isInstance)
            .mapToLong(record -> ((ScrubSettingsRecord) record).requests())
            .sum();
    long running =
        cluster.chunkservers().stream().filter(server -> server.running().isPresent()).count();
    for (long second = 0; second < PASS.toSeconds(); second++) {
      cluster.world().run(Duration.ofSeconds(1));
      if (records()
              .filter(record ->
                  record.pass().requests() == request && record.pass().remaining().isEmpty())
              .count()
          == running) {
        return;
      }
    }
    throw new AssertionError("the scrub does not end: " + records().toList());
  }

  private static boolean isStarted(CompletableFuture<?> request) {
    return request.isDone() && !request.isCompletedExceptionally();
  }

  /** The last written block of the last slot, which holds extents if the copyset has any. */
  private int damageAFollower(CopysetKey copyset) {
    for (SimChunkserver server : cluster.chunkservers()) {
      Optional<SimChunkserver.Life> life = server.running();
      Optional<CopysetStateMachine> follower =
          life.flatMap(running -> running.copysets().find(copyset))
              .map(CopysetReplica::machine)
              .filter(machine -> machine.leadingTerm().isEmpty() && !machine.hasDroppedSlots());
      if (follower.isPresent()) {
        ChunkStore store = life.orElseThrow().chunks();
        Optional<Slot> last =
            follower.get().slots().stream()
                .filter(slot -> !store.written(slot).isEmpty())
                .max(Comparator.comparing(slot -> slot.address().chunk()));
        last.ifPresent(slot ->
            server
                .disk()
                .flipBit(
                    store.layout().slots().offset()
                        + (long) slot.number() * Geometry.CHUNK_BYTES
                        + (store.written(slot).length() - 1L) * Geometry.BLOCK_BYTES,
                    0));
        return last.isPresent() ? 1 : 0;
      }
    }
    return 0;
  }
}
