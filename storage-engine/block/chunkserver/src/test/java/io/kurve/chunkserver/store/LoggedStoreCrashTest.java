package io.kurve.chunkserver.store;

import static io.kurve.chunkserver.store.StoreFixture.COPYSET_A;
import static io.kurve.chunkserver.store.StoreFixture.blocks;
import static io.kurve.chunkserver.store.StoreFixture.chunk;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.FormatRequest.ExistingData;
import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.chunkserver.store.SlotStore.Slot;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.consensus.wal.SharedWal;
import io.kurve.consensus.wal.WalConfig;
import io.kurve.consensus.wal.WalMetrics;
import io.kurve.core.log.LogPosition;
import io.kurve.testkit.disk.PowerLoss;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Data, its checksums and the log on one disk, which loses power in each of its operations. */
final class LoggedStoreCrashTest {
  private static final int ENTRIES = 16;
  private static final int BLOCKS_A_WRITE = 3;

  /** One start of the disk, with the log written before anything is written in place. */
  private static final class Life {
    final ChunkStore store;
    final GroupLog log;
    final Slot slot;
    long applied;

    Life(VolatileDisk disk) throws Exception {
      store = StoreFixture.open(disk);
      WalConfig config =
          WalConfig.withDefaults(store.walRegion(), StoreFixture.STORE, store.generation());
      WalMetrics metrics = new WalMetrics(new CollectorRegistry());
      log =
          SharedWal.open(disk, config, new HaltingFaultHandler(), metrics)
              .orThrow()
              .open(COPYSET_A);
      CopysetControl control = store.controls().get(COPYSET_A);
      applied = control == null ? 0 : control.at().index();
      slot = control == null ? store.allocate(chunk(101), COPYSET_A) : control.slots().getFirst();
      while (applied < log.lastIndex()) {
        apply(log.read(applied + 1).orElseThrow());
      }
    }

    void write(long index) throws Exception {
      LogRecord record =
          new LogRecord(
              index, 2, LogRecord.Kind.DATA, ByteBuffer.allocate(8).putLong(index).flip());
      log.append(List.of(record));
      apply(record);
    }

    private void apply(LogRecord record) {
      long index = record.payload().duplicate().getLong();
      StoreFixture.write(store, slot, firstBlock(index), blocks(index, BLOCKS_A_WRITE));
      applied = index;
    }

    void checkpoint() {
      LogPosition at = new LogPosition(2, applied);
      store.checkpoint(List.of(StoreFixture.control(COPYSET_A, applied, List.of(slot))), Set.of());
      log.truncatePrefix(at);
    }
  }

  /** Most writes overlap others. */
  private static int firstBlock(long index) {
    return (int) (index * 5 % 13);
  }

  /**
   * @return the last entry that was durable in the log when the power went, or all was done
   */
  private static long play(VolatileDisk disk) throws Exception {
    long acknowledged = 0;
    try {
      Life life = new Life(disk);
      for (long index = 1; index <= ENTRIES; index++) {
        life.write(index);
        acknowledged = index;
        if (index % 6 == 0) {
          life.checkpoint();
        }
      }
    } catch (PowerLoss expected) {
      return acknowledged;
    }
    return acknowledged;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void rule05EveryTornCombinationOfDataChecksumsAndLogIsMendedByTheReplay(long seed)
      throws Exception {
    VolatileDisk whole = StoreFixture.emptyDisk(seed);
    StoreCreation.format(whole, StoreFixture.request(ExistingData.REFUSE));
    VolatileDisk.Image formatted = whole.image();
    long before = whole.mutations();
    assertThat(play(whole)).isEqualTo(ENTRIES);
    long operations = whole.mutations() - before;
    assertThat(operations).isGreaterThan(3 * ENTRIES);
    for (long cut = 1; cut <= operations; cut++) {
      VolatileDisk disk = StoreFixture.emptyDisk(seed * 1_000 + cut);
      disk.restore(formatted);
      disk.losePowerAt(cut);
      long acknowledged = play(disk);
      assertThat(disk.hasPower()).as("cut %d", cut).isFalse();
      disk.restart();
      Life next = new Life(disk);
      assertThat(next.applied).as("cut %d", cut).isBetween(acknowledged, acknowledged + 1);
      for (int block = 0; block < 16; block++) {
        assertThat(StoreFixture.read(next.store, next.slot, block, 1))
            .as("block %d after cut %d", block, cut)
            .isEqualTo(expected(block, next.applied));
      }
    }
  }

  private static ByteBuffer expected(int block, long entries) {
    for (long index = entries; index >= 1; index--) {
      int at = block - firstBlock(index);
      if (at >= 0 && at < BLOCKS_A_WRITE) {
        return blocks(index, BLOCKS_A_WRITE).slice(at * StoreFixture.BLOCK, StoreFixture.BLOCK);
      }
    }
    return StoreFixture.zeros(1);
  }
}
