package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.CommandCodec;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import io.kurve.core.log.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OutgoingCheckpointTest {
  private final ServiceWorld source = new ServiceWorld().ready(10);
  private int writes;

  private LogPosition writeAndCheckpoint() {
    writes++;
    ServiceWorld.Answer answer = source.write(writes, 101, writes, writes);
    source.log.applyAll();
    assertThat(answer.code()).isEqualTo("Done");
    return source.log.checkpoint().toCompletableFuture().join();
  }

  private LogPosition positionOfPage(int page) {
    return new SynchronousReplica(source)
        .checkpoint(Samples.COPYSET, new CheckpointQuery(page))
        .toCompletableFuture()
        .join()
        .at();
  }

  @Test
  void anInstallFinishesAlthoughItsSourceTakesACheckpointBeforeEachPage() throws Exception {
    // Attachments are the cheapest way to a control state of several pages.
    source.log.propose(
        CommandCodec.encode(Samples.grant(2, LongStream.range(10, 40_000).toArray())),
        source.log.status().term(),
        _ -> {});
    source.log.applyAll();
    CopysetStateMachine original = source.replica.machine();
    ServiceWorld target = new ServiceWorld();
    CopysetStateMachine copy = target.replica.machine();
    target.peers.put(ServiceWorld.SECOND, new SynchronousReplica(source));
    List<LogPosition> checkpoints = new ArrayList<>();
    target.beforeEachPeerCall = () -> checkpoints.add(writeAndCheckpoint());

    var _ = copy.install(ServiceWorld.SECOND, original.restored());

    assertThat(copy.applied()).isEqualTo(checkpoints.getFirst());
    assertThat(copy.blocks().manifest().state().size())
        .isGreaterThan(CheckpointCodec.PAGE_STATE_BYTES);
    target.beforeEachPeerCall = () -> {};
    var _ = copy.install(ServiceWorld.SECOND, original.restored());
    assertThat(copy.digest()).isEqualTo(original.digest());
  }

  @Test
  void aCheckpointIsKeptOnlyWhileItsPagesAreRequested() {
    LogPosition first = writeAndCheckpoint();
    assertThat(positionOfPage(1)).isEqualTo(first);
    LogPosition second = writeAndCheckpoint();
    assertThat(positionOfPage(CheckpointQuery.EVERYTHING.page())).isEqualTo(second);
    for (int page = 2; page <= 3; page++) {
      source.loop.advance(OutgoingCheckpoint.MAX_IDLE.minusSeconds(1));
      source.replica.releaseIdleCheckpoint();
      assertThat(positionOfPage(page)).isEqualTo(first);
    }

    source.loop.advance(OutgoingCheckpoint.MAX_IDLE);
    source.replica.releaseIdleCheckpoint();

    assertThat(positionOfPage(4)).isEqualTo(second);
  }
}
