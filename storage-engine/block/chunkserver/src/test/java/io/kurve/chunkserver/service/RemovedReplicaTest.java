package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.DataRequest;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.id.ChunkId;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Who still waits for a slow disk when a replica is removed from it. */
class RemovedReplicaTest {
  private final ServiceWorld world = new ServiceWorld().ready(10);

  @Test
  void whatWaitsForItsBlocksIsToldSoAndReadsNobodyElses() {
    var unused = world.write(1, 101, 0, 7);
    world.log.applyAll();
    ServiceWorld.Answer read = world.send(ServiceWorld.id(2), 101, new DataRequest.Read(0, 4096));
    CompletableFuture<?> fetched =
        world
            .endpoint
            .fetchBlocks(Samples.COPYSET, new FetchBlocks(new ChunkId(101), new int[] {0}))
            .toCompletableFuture();
    assertThat(read.pending()).isTrue();

    world.log.follow(Optional.of(ServiceWorld.SECOND));
    world
        .commands
        .purgeReplica(
            ServiceWorld.SELF, new Authority(world.seen.seen().term(), 9, 1), Samples.COPYSET, 9)
        .toCompletableFuture()
        .join();
    assertThat(world.store.slotsUsed()).isZero();
    world.loop.runUntilIdle();
    assertThat(read.code()).isEqualTo("UNAVAILABLE");
    assertThatThrownBy(fetched::join).hasMessageContaining("was removed from this disk");
  }
}
