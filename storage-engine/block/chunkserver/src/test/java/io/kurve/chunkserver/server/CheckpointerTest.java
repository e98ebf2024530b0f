package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Command;
import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.FakeSlotStore;
import io.kurve.chunkserver.copyset.Samples;
import io.kurve.chunkserver.service.Copysets;
import io.kurve.chunkserver.service.ReadMode;
import io.kurve.chunkserver.service.ServiceLimits;
import io.kurve.chunkserver.service.ServiceMetrics;
import io.kurve.chunkserver.service.ServicePools;
import io.kurve.chunkserver.service.UnreachableReplica;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.consensus.wal.SharedWal;
import io.kurve.consensus.wal.WalConfig;
import io.kurve.consensus.wal.WalMetrics;
import io.kurve.core.disk.Region;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.log.Membership;
import io.kurve.core.unit.Geometry;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.log.FakeReplicatedLog;
import io.kurve.testkit.log.FakeReplicatedLogs;
import io.kurve.testkit.time.SeededRandom;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader that has applied a write, and one of whose two followers is down. */
class CheckpointerTest {
  private static final int SEGMENT_BYTES = 64 << 10;
  private static final List<ReplicaId> VOTERS = List.of(replica(1), replica(2), replica(3));

  private final FakeSlotStore store = new FakeSlotStore(16);
  private SharedWal wal;
  private FakeReplicatedLog<CommandReply> log;
  private Checkpointer checkpointer;
  private long nanos;

  private static ReplicaId replica(int number) {
    return new ReplicaId(new ChunkserverId(number), new StoreId(new UUID(0, number)));
  }

  private static WalConfig config(int generation) {
    return new WalConfig(
        new Region(8192, 32 * SEGMENT_BYTES),
        replica(1).store(),
        new StoreGeneration(generation),
        SEGMENT_BYTES,
        new WalConfig.Bounds(SEGMENT_BYTES / 4, 1 << 20, 2, Duration.ofSeconds(20)));
  }

  @BeforeEach
  void lead() throws IOException {
    HaltingFaultHandler faults = new HaltingFaultHandler();
    CollectorRegistry registry = new CollectorRegistry();
    VolatileDisk disk = new VolatileDisk("disk", 33 * SEGMENT_BYTES, new SeededRandom(1));
    SharedWal.format(disk, config(0));
    wal = SharedWal.open(disk, config(1), faults, new WalMetrics(registry)).orThrow();
    FakeReplicatedLogs logs = new FakeReplicatedLogs();
    Copysets copysets =
        new Copysets(
            logs,
            new Copysets.Storage(store, new SharedCheckpoints(store), faults, "disk"),
            new Copysets.Peers(replica(1), _ -> new UnreachableReplica(), ReadMode.LEASE),
            () -> true,
            new ServicePools(Runnable::run, Runnable::run, (_, _) -> {}, () -> nanos),
            ServiceLimits.defaults(),
            new ServiceMetrics(registry));
    assertThat(copysets.open(Samples.COPYSET, Membership.ofVoters(VOTERS))).isPresent();
    checkpointer = new Checkpointer(copysets, wal, () -> nanos);
    log = logs.log(Samples.COPYSET);
    log.lead();
    log.isAnsweredBy(List.of(replica(2)));
    apply(Samples.grant(1, 10));
    apply(Samples.write(Samples.origin(10, 1), Samples.chunk(101), 0, 1, 1));
  }

  @AfterEach
  void close() {
    wal.close();
  }

  private void apply(Command command) {
    log.propose(CommandCodec.encode(command), log.status().term(), _ -> {});
    log.applyAll();
  }

  private int checkpointsAfterAMinute() throws InterruptedException {
    nanos += Duration.ofMinutes(1).toNanos();
    checkpointer.run();
    return store.checkpoints();
  }

  @Test
  void theLogIsKeptUntilTheVoterIsBack() throws Exception {
    assertThat(checkpointsAfterAMinute()).isZero();
    assertThat(checkpointsAfterAMinute()).isZero();
    log.isAnsweredBy(List.of(replica(2), replica(3)));
    assertThat(checkpointsAfterAMinute()).isOne();
  }

  @Test
  void aFollowerDoesNotKeepItsLog() throws Exception {
    log.follow(Optional.of(replica(2)));
    assertThat(checkpointsAfterAMinute()).isOne();
  }

  @Test
  void aDroppedSlotDoesNotWaitForTheVoter() throws Exception {
    checkpointer.takeAll();
    apply(
        new Command.Discard(
            Samples.origin(10, 2), Samples.chunk(101), 0, Geometry.BLOCKS_PER_CHUNK));
    assertThat(checkpointsAfterAMinute()).isEqualTo(2);
    assertThat(store.slotsUsed()).isZero();
  }

  @Test
  void aHalfFullWalDoesNotWaitForTheVoter() throws Exception {
    for (long index = 1; wal.space().usedBytes() <= wal.space().totalBytes() / 2; index++) {
      wal.open(Samples.COPYSET)
          .append(List.of(new LogRecord(index, 1, LogRecord.Kind.DATA, ByteBuffer.allocate(8192))));
    }
    assertThat(checkpointsAfterAMinute()).isOne();
    checkpointer.run();
    assertThat(store.checkpoints()).isEqualTo(2);
  }
}
