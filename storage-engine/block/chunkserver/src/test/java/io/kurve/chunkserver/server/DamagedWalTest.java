package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.store.DiskFaults;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.consensus.wal.WalMetrics;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.testkit.disk.PowerLoss;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.time.SeededRandom;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DamagedWalTest {
  private static final CopysetKey COPYSET =
      new CopysetKey(new CopysetId(1), new CopysetGeneration(1));
  private static final ChunkserverId ID = new ChunkserverId(7);
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");
  private static final StoreId OLD = StoreId.parse("51525354-0000-4000-8000-000000000002");

  private final VolatileDisk disk = new VolatileDisk("disk-1", 96L << 20, new SeededRandom(1));
  private final SeededRandom random = new SeededRandom(2);
  private final Mds mds = new Mds();
  private final Region wal;
  private final long middleOfTheLog;

  private static final class Mds implements ChunkserverRegistry {
    final List<DamagedStore> asked = new ArrayList<>();
    boolean permits = true;

    @Override
    public CompletionStage<Void> permitErase(DamagedStore store) {
      asked.add(store);
      return permits
          ? CompletableFuture.completedStage(null)
          : CompletableFuture.failedStage(
              new KurveException(ErrorCode.REFUSED, "disk-2 is down", "start it"));
    }

    @Override
    public CompletionStage<Registration> register(Newcomer newcomer) {
      throw new AssertionError("a damaged store registers");
    }

    @Override
    public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
      throw new AssertionError("a damaged store sends a heartbeat");
    }
  }

  DamagedWalTest() throws Exception {
    StoreCreation.format(
        disk,
        new FormatRequest(
            new StoreIdentity(ChunkserverWorld.CLUSTER, OLD, NOW),
            OptionalLong.empty(),
            OptionalLong.of(64 << 10),
            FormatRequest.ExistingData.REFUSE));
    try (OpenStore store = open()) {
      new StoreMemory(store.chunks()).bind(ID);
      wal = store.chunks().walRegion();
      GroupLog log = store.wal().open(COPYSET);
      log.append(entry(1));
      middleOfTheLog = wal.offset() + store.wal().space().usedBytes() + 100;
      log.append(entry(2));
      log.append(entry(3));
    }
  }

  private static List<LogRecord> entry(long index) {
    return List.of(new LogRecord(index, 1, LogRecord.Kind.DATA, ByteBuffer.allocate(4096)));
  }

  private OpenStore open() throws IOException {
    return OpenStore.open(
        disk,
        ChunkserverWorld.CLUSTER,
        new HaltingFaultHandler(),
        new WalMetrics(new CollectorRegistry()));
  }

  private Optional<DamagedWal> find() {
    return DamagedWal.find(disk, ChunkserverWorld.CLUSTER);
  }

  private boolean erase() throws IOException {
    return find().orElseThrow().resolve(mds, random, NOW);
  }

  private void assertIsANewEmptyStore() throws IOException {
    try (OpenStore store = open()) {
      StoreId id = store.chunks().identity().store();
      assertThat(id).isNotEqualTo(OLD);
      assertThat(id.isOrSucceeds(OLD)).isTrue();
      assertThat(store.chunks().memory().chunkserver()).isEmpty();
      assertThat(store.durableIndexes()).isEmpty();
    }
  }

  @Test
  void anIntactWalAndAStoreOfAnotherClusterAreLeftAlone() {
    assertThat(find()).isEmpty();

    disk.flipBit(middleOfTheLog, 3);

    assertThat(find()).isPresent();
    assertThat(DamagedWal.find(disk, new ClusterId(new UUID(9, 9)))).isEmpty();
  }

  @Test
  void rule53WithoutAPermitNothingIsWritten() throws IOException {
    disk.flipBit(middleOfTheLog, 3);
    mds.permits = false;
    long writes = disk.mutations();
    DamagedWal damaged = find().orElseThrow();

    assertThat(damaged.resolve(mds, random, NOW)).isFalse();

    assertThat(disk.mutations()).isEqualTo(writes);
    assertThat(damaged.state())
        .contains(
            "the WAL of disk-1 is damaged at offset",
            "nothing is erased",
            "disk-2 is down — start it");
    assertThat(mds.asked)
        .singleElement()
        .satisfies(store ->
            assertThat(List.of(store.store(), store.id())).containsExactly(OLD, Optional.of(ID)));
  }

  @Test
  void rule53TheDiskReturnsUnderANewIdentityAndRemembersItsFailedWrites() throws IOException {
    DiskFaults faults = DiskFaults.NONE.plus(NOW, "input/output error");
    faults.save(disk);
    disk.flipBit(middleOfTheLog, 3);

    assertThat(erase()).isTrue();

    assertIsANewEmptyStore();
    assertThat(DiskFaults.load(disk)).isEqualTo(faults);
    assertThat(DiskCheck.run(disk).findings()).isEmpty();
  }

  @Test
  void aWalOfZerosIsDamagedTooAndADiskCanBeErasedTwice() throws IOException {
    for (int round = 0; round < 2; round++) {
      disk.writeDurably(wal.offset(), Disk.allocateAligned(1 << 20));

      assertThat(erase()).isTrue();

      assertIsANewEmptyStore();
    }
  }

  /**
   * The damage heals at the first crash, as a read error might: the old store must be all or
   * nothing.
   */
  @Test
  @Tag("long")
  void rule53APowerCutAtAnyWriteLeavesTheOldStoreOrLeadsToTheNewOne() throws IOException {
    disk.flipBit(middleOfTheLog, 3);
    VolatileDisk.Image damaged = disk.image();
    long before = disk.mutations();
    assertThat(erase()).isTrue();
    long writes = disk.mutations() - before;
    int resumed = 0;

    for (long write = 1; write <= writes; write++) {
      disk.restore(damaged);
      mds.permits = true;
      cutPowerAt(write);
      mds.permits = false;
      if (find().filter(found -> found.state().contains("is damaged at offset")).isPresent()) {
        disk.flipBit(middleOfTheLog, 3);
        try (OpenStore store = open()) {
          assertThat(store.durableIndexes()).isEqualTo(Map.of(COPYSET, 3L));
        }
        continue;
      }
      if (find().isPresent()) {
        assertThatThrownBy(this::open).isInstanceOf(KurveException.class);
        cutPowerAt(1 + write % 3);
        assertThat(erase()).isTrue();
        resumed++;
      }
      assertIsANewEmptyStore();
    }

    assertThat((long) resumed).isGreaterThan(writes - 5);
  }

  private void cutPowerAt(long write) {
    disk.losePowerAt(write);
    assertThatThrownBy(this::erase).isInstanceOf(PowerLoss.class);
    disk.restart();
  }

  @Test
  void rule53AWalThatCanBeReadAgainIsKept() throws IOException {
    disk.failReads(middleOfTheLog, 1);
    DamagedWal damaged = find().orElseThrow();
    disk.healReads();

    assertThat(damaged.resolve(mds, random, NOW)).isTrue();

    assertThat(mds.asked).isEmpty();
    try (OpenStore store = open()) {
      assertThat(store.durableIndexes()).isEqualTo(Map.of(COPYSET, 3L));
    }
  }
}
