package io.kurve.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.client.BlockVolume;
import io.kurve.client.volume.FakeChunkservers.Fate;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.CopysetPlacement.Member;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The host's machine has a follower of the first chunk's copyset. */
class LocalReadsTest {
  private static final Member LOCAL = FakeChunkservers.member(2);
  private static final int LARGE = 512 * 1024;

  private final TestVolume test = new TestVolume();
  private final FakeChunkservers servers = test.chunkservers;
  private final byte[] written = test.bytes(LARGE);

  @BeforeEach
  void writeAndRead() {
    test.mds.localDisks = Set.of(LOCAL.replica().chunkserver());
    test.write(0, written);
    assertThat(test.read(0, LARGE)).isEqualTo(written);
  }

  @Test
  void aScanFetchesOnlyOneBlockASecondFromTheLeader() {
    for (int second = 0; second < 5; second++) {
      test.loop.advance(Duration.ofSeconds(1));
      assertThat(test.read(0, LARGE)).isEqualTo(written);
      assertThat(test.read(0, LARGE)).isEqualTo(written);
    }

    assertThat(remoteReads()).hasSize(6).allMatch(read -> read.length() == 4096);
    assertThat(bytesRead("local")).isEqualTo(11 * LARGE);
    assertThat(bytesRead("remote")).isZero();
  }

  @Test
  void d27AReadWaitsOnlyForTheChangesOfItsOwnBlocks() {
    servers.followersStopAt = servers.committed;
    byte[] changed = test.bytes(4096);
    test.write(4096, changed);

    assertThat(test.read(4096, 4096)).as("the changed block").isEqualTo(changed);
    assertThat(test.read(0, 4096)).isEqualTo(Arrays.copyOf(written, 4096));
    assertThat(bytesRead("remote")).isEqualTo(4096);
  }

  @Test
  void d27AForgottenChangeRaisesTheFloor() {
    servers.followersStopAt = servers.committed;
    test.end(test.volume.discard(0, 4096));
    for (int i = 0; i < ReadFloors.MAX_CHANGES; i++) {
      test.end(test.volume.writeZeroes(LARGE, 4096));
    }

    assertThat(test.read(0, 4096)).as("the block of the forgotten change").containsOnly(0);
  }

  @Test
  void d27AChangeWithoutAnIndexNeedsANewFloor() {
    servers.followersStopAt = servers.committed;
    servers.script = (_, _) -> new Fate.ApplyAndAnswer(new DataReply.Done());
    test.end(test.volume.discard(0, 4096));
    servers.script = FakeChunkservers.GOOD;

    assertThat(test.read(0, 4096)).containsOnly(0);
  }

  @Test
  void d27AChangeThatHasFailedEndsTheLocalReadsOfItsCopyset() {
    servers.followersStopAt = servers.committed;
    servers.script =
        (_, _) ->
            new Fate.ApplyAndAnswer(FakeChunkservers.failed(ErrorCode.DATA_LOST, Optional.empty()));
    test.awaitFailure(test.volume.discard(0, 4096));
    servers.script = FakeChunkservers.GOOD;

    assertThat(test.read(0, 4096)).containsOnly(0);
  }

  @Test
  void d27ASuccessorReadsLocallyOnlyOnceItKnowsItsPredecessorsChanges() {
    BlockVolume next = ResumeTest.resume(test, 2, 2L);
    test.end(next.read(0, ByteBuffer.allocate(LARGE)));
    assertThat(bytesRead("remote")).as("bytes from the leader").isEqualTo(LARGE);

    next.allAskedAgain();
    test.end(next.read(0, ByteBuffer.allocate(LARGE)));

    assertThat(bytesRead("local")).isEqualTo(2 * LARGE);
  }

  @Test
  void d28ANewIncarnationNeedsANewFloor() {
    servers.incarnation++;
    servers.followersStopAt = servers.committed;
    // Such as a fold, whose effects a restarted follower already has on its disk.
    servers.committed++;

    assertThat(test.read(0, LARGE)).isEqualTo(written);
    assertThat(bytesRead("remote")).as("bytes from the leader").isEqualTo(LARGE);

    servers.followersStopAt = servers.committed;
    assertThat(test.read(0, LARGE)).isEqualTo(written);
    assertThat(bytesRead("local")).isEqualTo(2 * LARGE);
  }

  @Test
  void d29ALeaseCountsFromTheSendingOfTheLeadersRead() {
    test.loop.advance(MetadataService.LOCAL_READ_LEASE);
    servers.script =
        (target, _) -> new Fate.Deliver(Duration.ofMillis(target.equals(LOCAL) ? 1 : 900));
    test.read(0, 4096);
    servers.script = FakeChunkservers.GOOD;
    servers.admitted.clear();
    test.loop.advance(Duration.ofMillis(100));

    var read = test.volume.read(0, ByteBuffer.allocate(4096));

    assertThat(test.awaitFailure(read)).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void anUnresponsiveFollowerDelaysOneReadAndIsUsedAgainWhenItAnswers() {
    servers.script =
        (target, request) ->
            target.equals(LOCAL) ? new Fate.Lose() : FakeChunkservers.GOOD.fateOf(target, request);
    assertThat(timeToRead()).isLessThan(Duration.ofSeconds(1));
    for (int second = 0; second < 20; second++) {
      test.loop.advance(Duration.ofSeconds(1));
      assertThat(timeToRead()).isLessThan(Duration.ofMillis(10));
    }

    servers.script = FakeChunkservers.GOOD;
    test.loop.advance(Duration.ofSeconds(6));
    timeToRead();
    timeToRead();

    assertThat(bytesRead("local")).isEqualTo(2 * LARGE);
  }

  @Test
  void aHungDiskWhoseServerAnswersDelaysReadsLessAndLessOften() {
    servers.script =
        (target, request) ->
            request.operation() instanceof DataRequest.Read(_, _, DataRequest.AnyReplica wanted)
                    && wanted.incarnation() == servers.incarnation
                ? new Fate.Lose()
                : FakeChunkservers.GOOD.fateOf(target, request);
    int delayed = 0;

    for (int second = 0; second < 300; second++) {
      test.loop.advance(Duration.ofSeconds(1));
      delayed += timeToRead().toMillis() > 10 ? 1 : 0;
    }

    assertThat(delayed).isBetween(2, 7);
  }

  @Test
  void aReplyThatIsDamagedInTransitIsReplacedByTheLeaders() {
    DataReply damaged = new DataReply.Data(ByteBuffer.allocate(4096), new int[] {1});
    servers.script =
        (target, request) ->
            target.equals(LOCAL)
                ? new Fate.Answer(damaged)
                : FakeChunkservers.GOOD.fateOf(target, request);

    assertThat(test.read(0, 4096)).isEqualTo(Arrays.copyOf(written, 4096));
    assertThat(test.retries("checksum")).isEqualTo(1);
  }

  @Test
  void aLocalLeaderIsAskedDirectly() {
    servers.lead(new CopysetId(1), 2);
    test.write(0, written);
    servers.sent.clear();
    test.loop.advance(Duration.ofSeconds(2));

    assertThat(test.read(0, LARGE)).isEqualTo(written);

    assertThat(servers.sent).hasSize(1);
    assertThat(bytesRead("local")).isEqualTo(2 * LARGE);
  }

  @Test
  void aSharedAttachmentReadsOnlyFromLeaders() {
    OpenVolume shared = test.open(AccessMode.SHARED, VolumeLimits.defaults());

    test.end(shared.read(0, ByteBuffer.allocate(LARGE)));

    assertThat(bytesRead("remote")).isEqualTo(LARGE);
  }

  @Test
  void aRenewalTellsWhichDisksAreLocalNow() {
    test.mds.localDisks = Set.of();
    test.loop.advance(FakeMds.LEASE);

    test.read(0, LARGE);

    assertThat(bytesRead("remote")).isEqualTo(LARGE);
  }

  private Duration timeToRead() {
    long begin = test.loop.nanoTime();
    assertThat(test.read(0, LARGE)).isEqualTo(written);
    return Duration.ofNanos(test.loop.nanoTime() - begin);
  }

  private List<DataRequest.Operation> remoteReads() {
    return servers.sent.stream()
        .filter(sent -> !sent.target().equals(LOCAL))
        .map(sent -> sent.request().operation())
        .filter(DataRequest.Read.class::isInstance)
        .toList();
  }

  private long bytesRead(String replica) {
    return test.registry
        .getSampleValue(
            "kurve_client_read_bytes_total", new String[] {"replica"}, new String[] {replica})
        .longValue();
  }
}
