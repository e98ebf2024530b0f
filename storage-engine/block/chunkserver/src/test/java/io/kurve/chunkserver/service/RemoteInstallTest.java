package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.DataReply;
import io.kurve.core.log.LogPosition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An install over the messages that chunkservers exchange. */
class RemoteInstallTest {
  @Test
  void rule12InstallsThroughTheReplicaMessages() throws Exception {
    ServiceWorld leader = new ServiceWorld().ready(10);
    for (int n = 0; n < 20; n++) {
      var unused = leader.write(n + 1, 101 + n % 3, n * 7, n);
      leader.log.applyAll();
    }
    leader.log.checkpoint().toCompletableFuture().get();
    ServiceWorld empty = new ServiceWorld();
    empty.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
    var machine = empty.replica.machine();
    var _ = machine.install(ServiceWorld.SECOND, leader.replica.machine().restored());
    assertThat(machine.digest()).isEqualTo(leader.replica.machine().digest());
    assertThat(empty.metric("kurve_catch_up_bytes_total", "kind", "full")).isEqualTo(20 * 4096);
    assertThat(empty.metric("kurve_catch_up_bytes_total", "kind", "delta")).isZero();
  }

  @Test
  void rule16WhatIsDamagedAtTheSourceIsRepairedBeforeItIsGivenAway() throws Exception {
    ServiceWorld leader = new ServiceWorld().ready(10);
    ServiceWorld second = new ServiceWorld();
    ServiceWorld third = new ServiceWorld();
    leader.peers.put(ServiceWorld.SECOND, new SynchronousReplica(second));
    leader.peers.put(ServiceWorld.THIRD, new SynchronousReplica(third));
    for (int block = 0; block < 8; block++) {
      var unused = leader.write(block + 1, 101, block, block + 1);
    }
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    leader.store.damage(leader.store.slotOf(101), 1);
    leader.store.damage(leader.store.slotOf(101), 5);
    leader.store.damageEntry(leader.store.slotOf(101), 3);
    ServiceWorld empty = new ServiceWorld();
    empty.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
    var machine = empty.replica.machine();
    assertThatThrownBy(
            () -> machine.install(ServiceWorld.SECOND, leader.replica.machine().restored()))
        .as("no peer has them yet")
        .hasMessageContaining("is damaged here");

    second.log.replicate(leader.log);
    third.log.replicate(leader.log);
    var _ = machine.install(ServiceWorld.SECOND, leader.replica.machine().restored());
    assertThat(machine.digest()).isEqualTo(second.replica.machine().digest());
    assertThat(leader.metric("kurve_chunkserver_repaired_blocks_total", "disk", "disk-1"))
        .isEqualTo(3);
  }

  /** The entry that tore it is committed only when the new replica is whole, if two are left. */
  @Test
  void rule16WhatALogIsStillToRepeatHoldsNoInstallUpButOtherDamageDoes() throws Exception {
    ServiceWorld leader = new ServiceWorld(ServiceLimits.defaults(), 100).ready(10);
    for (int block = 0; block < 8; block++) {
      var unused = leader.write(block + 1, 101, block, block + 1);
    }
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    var _ = leader.write(9, 101, 1, 1);
    var _ = leader.write(10, 101, 3, 3);
    leader.store.damage(leader.store.slotOf(101), 1);
    leader.store.damageEntry(leader.store.slotOf(101), 3);
    var machine = installedFrom(leader);
    BitSet torn = new BitSet();
    torn.set(1);
    torn.set(3);
    assertThat(
            machine
                .blocks()
                .read(Samples.chunk(101), 0, 8, ByteBuffer.allocate(8 * 4096), new int[8]))
        .isEqualTo(torn);

    leader.store.damage(leader.store.slotOf(101), 5);
    assertThatThrownBy(() -> installedFrom(leader)).hasMessageContaining("is damaged here");
  }

  /** What such an entry changes was not torn by it. */
  @Test
  void rule16WhatIsBadUnderAnEntryThatIsRefusedIsNoOldVersionInTheNewReplica() throws Exception {
    ServiceWorld leader = new ServiceWorld(ServiceLimits.defaults(), 100).ready(10);
    ServiceWorld third = new ServiceWorld();
    ServiceWorld behind = new ServiceWorld();
    for (int number = 1; number <= 4; number++) {
      if (number == 3) {
        behind.log.replicate(leader.log);
      }
      var unused = leader.write(number, 101, number % 2, number);
      leader.log.applyAll();
    }
    leader.log.checkpoint().toCompletableFuture().get();
    third.log.replicate(leader.log);
    List<ByteBuffer> repetitions =
        IntStream.of(3, 4)
            .mapToObj(number ->
                CommandCodec.encode(
                    Samples.write(
                        Samples.origin(10, number), Samples.chunk(101), number % 2, 1, number)))
            .toList();
    for (ByteBuffer repetition : repetitions) {
      leader.log.propose(repetition.duplicate(), leader.log.status().term(), _ -> {});
    }
    leader.store.damage(leader.store.slotOf(101), 0);
    leader.store.damageEntry(leader.store.slotOf(101), 1);

    behind.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
    CopysetStateMachine machine = behind.replica.machine();
    var _ = machine.install(ServiceWorld.SECOND, leader.replica.machine().restored());
    leader.log.applyAll();
    for (ByteBuffer repetition : repetitions) {
      LogPosition next = new LogPosition(leader.log.status().term(), machine.applied().index() + 1);
      var unused = machine.apply(next, repetition);
    }
    assertThat(
            machine.blocks().read(Samples.chunk(101), 0, 2, ByteBuffer.allocate(8192), new int[2]))
        .hasToString("{0, 1}");
    leader.peers.put(ServiceWorld.SECOND, new SynchronousReplica(behind));
    leader.peers.put(ServiceWorld.THIRD, new SynchronousReplica(third));
    assertThat(leader.read(101, 0).get())
        .isInstanceOfSatisfying(
            DataReply.Data.class, read -> assertThat(read.data()).isEqualTo(Samples.filled(1, 4)));
  }

  @Test
  void aLogThatCanNotBeReadEndsTheInstallOnly() throws Exception {
    ServiceWorld leader = new ServiceWorld(ServiceLimits.defaults(), 100).ready(10);
    var _ = leader.write(1, 101, 1, 1);
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    leader.store.damage(leader.store.slotOf(101), 1);
    leader.log.becomeUnreadable();
    assertThatThrownBy(() -> installedFrom(leader)).hasMessageContaining("is damaged here");
  }

  private static CopysetStateMachine installedFrom(ServiceWorld source) throws Exception {
    ServiceWorld empty = new ServiceWorld();
    install(empty, source);
    return empty.replica.machine();
  }

  @Test
  void rule16WhatNoReplicaHasIsDamagedInTheNewOneTooAndAllElseIsCopied() throws Exception {
    ServiceWorld leader = new ServiceWorld().ready(10);
    ServiceWorld second = new ServiceWorld();
    ServiceWorld third = new ServiceWorld();
    leader.peers.put(ServiceWorld.SECOND, new SynchronousReplica(second));
    leader.peers.put(ServiceWorld.THIRD, new SynchronousReplica(third));
    for (int block = 0; block < 40; block++) {
      var unused = leader.write(block + 1, 101, block, block + 1);
    }
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    second.log.replicate(leader.log);
    third.log.replicate(leader.log);
    BitSet lost = new BitSet();
    lost.set(0, 30);
    for (ServiceWorld world : List.of(leader, second, third)) {
      lost.stream().limit(20).forEach(block -> world.store.damage(world.store.slotOf(101), block));
      lost.stream()
          .skip(20)
          .forEach(block -> world.store.damageEntry(world.store.slotOf(101), block));
    }

    ServiceWorld empty = new ServiceWorld();
    empty.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
    var machine = empty.replica.machine();
    var _ = machine.install(ServiceWorld.SECOND, leader.replica.machine().restored());
    assertThat(machine.isInstalling()).isFalse();
    ByteBuffer copied = ByteBuffer.allocate(40 * 4096);
    assertThat(machine.blocks().read(Samples.chunk(101), 0, 40, copied, new int[40]))
        .isEqualTo(lost);
    for (int block = 30; block < 40; block++) {
      assertThat(copied.slice(block * 4096, 4096)).isEqualTo(Samples.filled(1, block + 1));
    }
  }

  /** The third disk is lost, so nothing is committed before the second replica is whole. */
  @Test
  void rule16ABlockThatOnlyASilentPeerMayHaveHoldsAnInstallUpForHalfAMinute() throws Exception {
    ServiceWorld leader = leaderOfEightBlocks();
    ServiceWorld third = new ServiceWorld();
    third.log.replicate(leader.log);
    leader.store.damage(leader.store.slotOf(101), 1);
    leader.store.damage(leader.store.slotOf(101), 2);
    leader.store.damageEntry(leader.store.slotOf(101), 3);
    ServiceWorld behind = new ServiceWorld();
    leader.peers.put(ServiceWorld.SECOND, new SynchronousReplica(behind));

    tryInVain(behind, leader, 30);
    install(behind, leader);

    assertThat(damagedOfEight(behind)).hasToString("{1, 2, 3}");
    assertThat(leader.read(101, 1).code()).as("not lost yet").isEqualTo("UNAVAILABLE");
    leader.peers.put(ServiceWorld.THIRD, new SynchronousReplica(third));
    assertThat(leader.read(101, 1).code()).as("not asked for each block").isEqualTo("UNAVAILABLE");
    leader.loop.advance(Duration.ofSeconds(5));
    assertThat(leader.read(101, 1).get())
        .isInstanceOfSatisfying(
            DataReply.Data.class, read -> assertThat(read.data()).isEqualTo(Samples.filled(1, 2)));
  }

  @Test
  void rule16TheLastGoodCopyOutlivesAnInstallFromOneThatWasGivenADamagedBlock() throws Exception {
    ServiceWorld leader = leaderOfEightBlocks();
    ServiceWorld third = new ServiceWorld();
    third.log.replicate(leader.log);
    leader.store.damage(leader.store.slotOf(101), 1);
    ServiceWorld second = new ServiceWorld();
    tryInVain(second, leader, 30);
    install(second, leader);

    install(third, second);

    assertThat(damagedOfEight(second)).hasToString("{1}");
    assertThat(damagedOfEight(third)).hasToString("{}");
  }

  @Test
  void aPeerThatWasSilentAboutABlockThatIsGoodAgainHasItsFullTime() throws Exception {
    ServiceWorld leader = leaderOfEightBlocks();
    ServiceWorld second = new ServiceWorld();
    leader.store.damage(leader.store.slotOf(101), 1);
    tryInVain(second, leader, 29);
    var _ = leader.write(9, 101, 1, 9);
    leader.log.applyAll();
    assertThat(leader.replica.damagedBlocks()).isZero();

    leader.store.damage(leader.store.slotOf(101), 2);

    tryInVain(second, leader, 30);
  }

  @Test
  void aBlockThatWasGivenDamagedIsFetchedByTheNextInstall() throws Exception {
    ServiceWorld leader = leaderOfEightBlocks();
    ServiceWorld second = new ServiceWorld();
    install(second, leader);
    var _ = leader.write(9, 101, 1, 9);
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    leader.store.damage(leader.store.slotOf(101), 1);
    tryInVain(second, leader, 30);
    install(second, leader);
    var _ = leader.write(10, 101, 1, 9);
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();

    install(second, leader);

    assertThat(damagedOfEight(second)).hasToString("{}");
  }

  /** Otherwise every chunk would count as discarded, and the replica as complete. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void rule12ASourceWhoseReplicaIsRemovedEndsTheInstall(int answered) throws Exception {
    ServiceWorld leader = leaderOfEightBlocks();
    ServiceWorld removed = new ServiceWorld();
    assertThat(removed.copysets.purge(Samples.COPYSET)).isEmpty();
    for (ServiceWorld afterwards : List.of(removed, new ServiceWorld())) {
      ServiceWorld target = new ServiceWorld();
      AtomicInteger calls = new AtomicInteger();
      target.beforeEachPeerCall =
          () ->
              target.peers.put(
                  ServiceWorld.SECOND,
                  new SynchronousReplica(calls.incrementAndGet() > answered ? afterwards : leader));

      assertThatThrownBy(() -> install(target, leader)).hasMessageContaining("has no replica of");
      assertThat(target.replica.machine().isInstalling()).isTrue();
    }
  }

  @Test
  void comparisonsHaveTheirOwnThreadsAndARateLimit() throws Exception {
    ServiceWorld leader = new ServiceWorld().ready(10);
    int chunks = 4;
    for (int n = 0; n < chunks * 8; n++) {
      var _ = leader.write(n + 1, 101 + n / 8, n % 8, n);
    }
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    ServiceWorld behind = new ServiceWorld();
    behind.log.replicate(leader.log);
    List<Duration> waits = new ArrayList<>();
    behind.waiting =
        (_, time) -> {
          waits.add(time);
          behind.loop.advance(time);
        };

    install(behind, leader);

    assertThat(leader.digestTasks).isEqualTo(chunks);
    assertThat(waits)
        .hasSize(chunks - 1)
        .containsOnly(Duration.ofSeconds(8 * 4096).dividedBy(DigestRateLimit.BYTES_PER_SECOND));
  }

  private static void tryInVain(ServiceWorld target, ServiceWorld source, int seconds) {
    for (int second = 0; second < seconds; second++) {
      assertThatThrownBy(() -> install(target, source)).hasMessageContaining("is damaged here");
      source.loop.advance(Duration.ofSeconds(1));
    }
  }

  private static ServiceWorld leaderOfEightBlocks() throws Exception {
    ServiceWorld leader = new ServiceWorld().ready(10);
    for (int block = 0; block < 8; block++) {
      var unused = leader.write(block + 1, 101, block, block + 1);
    }
    leader.log.applyAll();
    leader.log.checkpoint().toCompletableFuture().get();
    return leader;
  }

  private static void install(ServiceWorld target, ServiceWorld source) throws Exception {
    target.peers.put(ServiceWorld.SECOND, new SynchronousReplica(source));
    var _ =
        target.replica.machine().install(ServiceWorld.SECOND, source.replica.machine().restored());
  }

  private static BitSet damagedOfEight(ServiceWorld world) throws Exception {
    return world
        .replica
        .machine()
        .blocks()
        .read(Samples.chunk(101), 0, 8, ByteBuffer.allocate(8 * 4096), new int[8]);
  }
}
