package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import io.kurve.consensus.wal.GroupLog;
import io.kurve.consensus.wal.LogRecord;
import io.kurve.consensus.wal.SharedWal;
import io.kurve.consensus.wal.WalConfig;
import io.kurve.consensus.wal.WalMetrics;
import io.kurve.core.disk.Region;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedStateMachine.Checkpoint;
import io.kurve.testkit.disk.VolatileDisk;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.time.SeededRandom;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WalLogStorageTest {

  private final ReplicaId self = new ReplicaId(new ChunkserverId(1), new StoreId(new UUID(0, 1)));
  private final Membership alone = Membership.ofVoters(List.of(self));
  private final HaltingFaultHandler faults = new HaltingFaultHandler();
  private final InMemoryGroupLogs logs = new InMemoryGroupLogs(faults);
  private final DurableIndex durable = new DurableIndex(0);
  private final List<ByteBuffer> announced = new ArrayList<>();

  @Test
  void aCommandIsAnnouncedWhenItIsAppended() {
    GroupLog log =
        logs.bootstrap(new CopysetKey(new CopysetId(1), new CopysetGeneration(1)), alone);
    ByteBuffer command = ByteBuffer.allocate(8).putLong(0, 5);

    storage(log)
        .appendEntries(
            List.of(
                WalLogStorage.entry(
                    new LogRecord(1, 7, LogRecord.Kind.NO_OP, ByteBuffer.allocate(0))),
                WalLogStorage.entry(new LogRecord(2, 7, LogRecord.Kind.DATA, command))));

    assertThat(announced).containsExactly(command);
  }

  @Test
  void rule02AnEntryThatCannotBeReadEndsTheProcess() throws Exception {
    GroupLog log =
        logs.bootstrap(new CopysetKey(new CopysetId(1), new CopysetGeneration(1)), alone);
    WalLogStorage storage = storage(log);
    assertThat(storage.getEntry(1)).as("no such entry").isNull();
    log.append(List.of(new LogRecord(1, 7, LogRecord.Kind.DATA, ByteBuffer.allocate(8))));
    assertThat(Objects.requireNonNull(storage.getEntry(1)).getData().remaining()).isEqualTo(8);
    logs.failReads();
    LogEntry stored = Objects.requireNonNull(storage.getEntry(1));
    assertThat(stored.getId()).as("known without reading").isEqualTo(new LogId(1, 7));
    assertThatThrownBy(stored::getType)
        .isInstanceOf(HaltingFaultHandler.Halted.class)
        .hasCauseInstanceOf(KurveException.class);
    assertThat(faults.isHalted()).isTrue();
  }

  /** Its next entry was found in the log when a checkpoint cut it. */
  @Test
  void aFollowerThatIsBehindDoesNotEndALeaderThatTakesACheckpoint() throws Exception {
    GroupLog log =
        new VolatileWal(self)
            .start(faults)
            .bootstrap(new CopysetKey(new CopysetId(1), new CopysetGeneration(1)), alone);
    WalLogStorage storage = storage(log);
    for (long index = 1; index <= 3; index++) {
      ByteBuffer payload = ByteBuffer.allocate(8).putLong(0, 100 + index);
      log.append(List.of(new LogRecord(index, 7, LogRecord.Kind.DATA, payload)));
    }
    LogEntry next = Objects.requireNonNull(storage.getEntry(2));
    assertThat(storage.truncatePrefix(4)).isTrue();
    assertThat(storage.getEntry(2)).isNull();
    assertThat(next.getData().getLong(0)).isEqualTo(102);
    assertThat(faults.isHalted()).isFalse();
  }

  @Test
  void afterAnInstallTheLogGoesOnBehindTheCheckpointAndNotBehindWhatItHadThere() throws Exception {
    GroupLog log =
        new VolatileWal(self)
            .start(faults)
            .bootstrap(new CopysetKey(new CopysetId(1), new CopysetGeneration(1)), alone);
    for (long index = 1; index <= 5; index++) {
      log.append(List.of(new LogRecord(index, 1, LogRecord.Kind.NO_OP, ByteBuffer.allocate(0))));
    }
    assertThat(storage(log, new LogPosition(2, 3)).reset(4)).isTrue();
    assertThat(log.cutAt()).isEqualTo(new LogPosition(2, 3));
    assertThat(log.lastIndex()).isEqualTo(3);
    assertThat(log.term(3)).hasValue(2);
  }

  /**
   * On the smallest disks. Checkpoints wait for these entries, so no room would ever be made for
   * them.
   */
  @ParameterizedTest
  @CsvSource({"4200, 1000", "524900, 8", "524900, 15", "1049700, 3", "1049700, 7"})
  void allThatTheDoorLetsInFindsRoomWithoutACheckpoint(int entryBytes, int atOnce)
      throws Exception {
    Region region = new Region(0, 64 << 20);
    VolatileDisk disk = new VolatileDisk("disk", region.end(), new SeededRandom(1));
    SharedWal.format(disk, WalConfig.withDefaults(region, self.store(), new StoreGeneration(0)));
    SharedWal wal =
        SharedWal.open(
                disk,
                WalConfig.withDefaults(region, self.store(), new StoreGeneration(1)),
                faults,
                new WalMetrics(new CollectorRegistry()))
            .orThrow();
    GroupLog log = wal.bootstrap(new CopysetKey(new CopysetId(1), new CopysetGeneration(1)), alone);
    WalAdmission admission = new WalAdmission(wal, ReplicationSettings.defaults().fullPercent());
    List<LogEntry> admitted = new ArrayList<>();
    ByteBuffer payload = ByteBuffer.allocate(entryBytes);
    while (admission.enter(entryBytes)) {
      admitted.add(
          WalLogStorage.entry(new LogRecord(admitted.size() + 1, 1, LogRecord.Kind.DATA, payload)));
    }

    durable.close(); // Who would wait for room fails at once.
    WalLogStorage storage = storage(log);
    for (int from = 0; from < admitted.size(); from += atOnce) {
      storage.appendEntries(admitted.subList(from, Math.min(from + atOnce, admitted.size())));
    }

    assertThat(log.lastIndex()).isEqualTo(admitted.size()).isGreaterThan((32 << 20) / entryBytes);
  }

  private WalLogStorage storage(GroupLog log) {
    return storage(log, LogPosition.BEFORE_ALL);
  }

  private WalLogStorage storage(GroupLog log, LogPosition checkpoint) {
    return new WalLogStorage(
        log,
        durable,
        members -> {},
        new CheckpointStorage(self, new Checkpoint(checkpoint, alone), (leader, wanted) -> wanted),
        announced::add,
        (payload, took) -> {},
        faults);
  }
}
