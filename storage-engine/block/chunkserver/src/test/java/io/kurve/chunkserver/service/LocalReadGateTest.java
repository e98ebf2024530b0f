package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.RequestId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a leader and a follower tell a client that reads from the follower. */
class LocalReadGateTest {
  private final ServiceWorld leader = new ServiceWorld().ready(10);
  private final ServiceWorld follower = new ServiceWorld();

  LocalReadGateTest() {
    follower.peers.put(ServiceWorld.SECOND, new SynchronousReplica(leader));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 64})
  void aFollowerServesOnceItHasAppliedTheIndexOfTheWrite(int blocks) {
    write(1, 1);
    follower.log.replicate(leader.log);
    DataRequest.AnyReplica wanted = new DataRequest.AnyReplica(incarnation(), write(2, 2));
    assertThat(read(follower, wanted, blocks).code()).isEqualTo("NOT_LEADER");

    follower.log.replicate(leader.log);

    DataReply.Data data = (DataReply.Data) read(follower, wanted, blocks).get();
    assertThat(data.data().slice(0, 4096)).isEqualTo(Samples.filled(1, 2));
  }

  @Test
  void d27ADuplicateIsAnsweredWithAnIndexThatCoversTheWrite() {
    long first = write(1, 1);

    assertThat(write(1, 1)).as("the duplicate's index").isGreaterThanOrEqualTo(first);
    assertThat(first).as("the write's index").isEqualTo(leader.replica.machine().applied().index());
  }

  @Test
  void d28TheFloorCoversWhatIsCommittedAndNotYetAppliedByTheLeader() {
    long committed = write(1, 1) + 5;
    leader.log.hears(committed);

    assertThat(floorOf(leader)).as("the floor").isEqualTo(committed);
  }

  @Test
  void d28AnInstallEndsTheIncarnation() throws Exception {
    DataRequest.AnyReplica wanted = new DataRequest.AnyReplica(incarnation(), write(1, 1));
    leader.log.checkpoint().toCompletableFuture().get();

    var _ =
        follower
            .replica
            .machine()
            .install(ServiceWorld.SECOND, leader.replica.machine().restored());

    assertThat(read(follower, wanted, 1).get())
        .as("the reply after the install")
        .isInstanceOf(DataReply.NewIncarnation.class);
    assertThat(
            read(follower, new DataRequest.AnyReplica(incarnation(), wanted.minIndex()), 1).get())
        .isInstanceOf(DataReply.Data.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCachedReadLeavesTheNetworkThreadOnlyForAFloor(boolean wantsFloor) {
    write(1, 1);
    leader.store.cacheAll();
    DataRequest.Read read = new DataRequest.Read(0, 4096, new DataRequest.Leader(wantsFloor));

    ServiceWorld.Answer answer = leader.send(ServiceWorld.id(9999), 101, read);

    assertThat(answer.pending()).isEqualTo(wantsFloor);
  }

  @Test
  void aLeaderWithoutALeaseGivesNoFloor() {
    leader.log.loseLease();

    assertThat(read(leader, DataRequest.Leader.WITH_FLOOR, 1).code()).isEqualTo("NOT_LEADER");
  }

  @Test
  void aFollowerNeverSaysThatAnAttachmentIsFenced() {
    DataRequest.AnyReplica wanted = new DataRequest.AnyReplica(incarnation(), write(1, 1));
    follower.log.replicate(leader.log);

    ServiceWorld.Answer answer =
        follower.send(
            new RequestId(new AttachmentId(11), 1, 0), 101, new DataRequest.Read(0, 4096, wanted));

    assertThat(answer.code()).isEqualTo("NOT_LEADER");
  }

  @Test
  void aDamagedBlockIsReferredToTheLeaderAndRepaired() {
    DataRequest.AnyReplica wanted = new DataRequest.AnyReplica(incarnation(), write(1, 1));
    follower.log.replicate(leader.log);
    follower.store.damage(follower.store.slotOf(101), 0);

    assertThat(read(follower, wanted, 1).code()).isEqualTo("NOT_LEADER");

    assertThat(((DataReply.Data) read(follower, wanted, 1).get()).data())
        .isEqualTo(Samples.filled(1, 1));
  }

  @Test
  void quorumReadsAllowNoLocalReads() {
    ServiceWorld quorum = new ServiceWorld(ServiceLimits.defaults(), ReadMode.QUORUM).ready(10);

    assertThat(floorOf(quorum)).isZero();
    assertThat(read(quorum, new DataRequest.AnyReplica(0, 0), 1).code()).isEqualTo("UNSUPPORTED");
  }

  private long write(long number, int value) {
    ServiceWorld.Answer answer = leader.write(number, 101, 0, value);
    leader.log.applyAll();
    return ((DataReply.Done) answer.get()).index();
  }

  private long incarnation() {
    DataReply reply = read(follower, new DataRequest.AnyReplica(-1, Long.MAX_VALUE), 1).get();
    return ((DataReply.NewIncarnation) reply).incarnation();
  }

  private static long floorOf(ServiceWorld world) {
    return ((DataReply.Data) read(world, DataRequest.Leader.WITH_FLOOR, 1).get()).floor();
  }

  private static ServiceWorld.Answer read(
      ServiceWorld world, DataRequest.Source source, int blocks) {
    ServiceWorld.Answer answer =
        world.send(ServiceWorld.id(9999), 101, new DataRequest.Read(0, blocks * 4096, source));
    world.log.applyAll();
    world.loop.runUntilIdle();
    return answer;
  }
}
