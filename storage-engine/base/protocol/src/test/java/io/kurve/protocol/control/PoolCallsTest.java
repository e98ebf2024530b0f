package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.convert.InspectionMessages;
import io.kurve.protocol.convert.PoolMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.DiskRecord;
import io.kurve.testkit.golden.GoldenFile;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The calls about pools, and the pools in other messages, arrive as they were sent. */
class PoolCallsTest extends ControlFixture {
  private static final Pool POOL =
      new Pool(
          "ssd", 2, FailureDomain.ZONE, 3, 4, 16, 5, Health.DEGRADED, 3L << 40, 2L << 40, 1L << 40);

  @Test
  void everyCallAndItsAnswerCrossTheWireUnchanged() throws Exception {
    Pools pools = client(identity(Role.CLI), mds()).pools();
    RecordedCalls server = fake.snapshots;

    server.answer = List.of(POOL);
    assertThat(get(pools.listPools())).containsExactly(POOL);
    server.answer = POOL;
    assertThat(get(pools.createPool("ssd", 2, FailureDomain.ZONE))).isEqualTo(POOL);
    assertThat(get(pools.setFailureDomain("ssd", FailureDomain.SERVER))).isEqualTo(POOL);
    server.answer = null;
    get(pools.removePool("ssd"));

    assertThat(server.calls)
        .containsExactly(
            List.of("listPools"),
            List.of("createPool", "ssd", 2, FailureDomain.ZONE),
            List.of("setFailureDomain", "ssd", FailureDomain.SERVER),
            List.of("removePool", "ssd"));
  }

  @Test
  void theEncodingStaysAsItIs() {
    NewVolume volume = new NewVolume("v", 1L << 30, 512, false, "ssd");

    new GoldenFile(PoolCallsTest.class, "control-pool-v1.hex")
        .assertWrites(PoolMessages.pool(POOL).toByteArray());
    new GoldenFile(PoolCallsTest.class, "control-create-volume-in-pool-v1.hex")
        .assertWrites(VolumeMessages.create("r", volume).toByteArray());
    assertThat(VolumeMessages.create(VolumeMessages.create("r", volume))).isEqualTo(volume);
  }

  @Test
  void anEmptyNameIsNotTakenForTheDefaultPool() {
    assertThatThrownBy(
            () -> VolumeMessages.create("r", new NewVolume("v", 1L << 30, 512, false, "")))
        .hasMessageContaining("not a valid pool name");
  }

  @Test
  void aDiskArrivesWithoutItsRemovedPool() {
    DiskRecord record =
        InspectionMessages.disk(Samples.DRAINED_DISK).toBuilder().setPool("ssd").build();
    assertThat(InspectionMessages.disk(record).pool()).contains("ssd");

    DiskRecord removed = record.toBuilder().setPoolRemoved(true).build();
    assertThat(InspectionMessages.disk(removed).pool()).isEmpty();
    assertThat(InspectionMessages.disk(InspectionMessages.disk(removed))).isEqualTo(removed);
  }

  @Test
  void aSnapshotReserveOfZeroDiffersFromNone() throws Exception {
    Pool reserving =
        PoolMessages.pool(PoolMessages.pool(POOL).toBuilder().setSnapshotReservePercent(0).build());
    fake.snapshots.answer = reserving;

    Pool answer = get(client(identity(Role.CLI), mds()).pools().setSnapshotReserve("ssd", 35));

    assertThat(answer.snapshotReservePercent()).contains(0);
    assertThat(fake.snapshots.calls).containsExactly(List.of("setSnapshotReserve", "ssd", 35));
    new GoldenFile(PoolCallsTest.class, "control-pool-with-reserve-v1.hex")
        .assertWrites(PoolMessages.pool(reserving).toByteArray());
  }
}
