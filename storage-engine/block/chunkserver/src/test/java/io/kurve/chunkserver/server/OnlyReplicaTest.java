package io.kurve.chunkserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A copyset of a pool with one replica, on a real disk. */
@Tag("slow")
class OnlyReplicaTest {
  private static final CopysetKey COPYSET = Samples.COPYSET;

  @Test
  void itIsRemovedAlthoughItLeadsButNotWhileItHoldsData(@TempDir Path folder) throws Exception {
    try (ChunkserverWorld world = ChunkserverWorld.ofOne(folder, COPYSET)) {
      ReplicaId only = world.mds.replica(1);
      Supplier<CompletionStage<Void>> removal =
          () -> world.commands().purgeReplica(only, FakeMds.AUTHORITY, COPYSET, 99);
      world.write(COPYSET, 1, 101, 0, Samples.filled(1, 7));

      assertThatThrownBy(removal.get().toCompletableFuture()::join)
          .hasMessageContaining("has its leader here");
      world.assertReads(COPYSET, 101, 0, Samples.filled(1, 7));

      world.command(
          "the volume is purged",
          () ->
              Optional.of(
                  world
                      .commands()
                      .purgeVolume(only, FakeMds.AUTHORITY, COPYSET, Samples.VOLUME, 98)));
      removal.get().toCompletableFuture().join();

      ChunkserverWorld.await(
          "the replica is gone", () -> world.mds.report(only).orElseThrow().copysets().isEmpty());
      assertThat(world.mds.report(only).orElseThrow().outOfService()).isEmpty();
    }
  }

  @Test
  void itMovesToAnotherDiskByWayOfTwoVoters(@TempDir Path folder) throws Exception {
    try (ChunkserverWorld world = ChunkserverWorld.ofOne(folder, COPYSET)) {
      ReplicaId old = world.mds.replica(1);
      world.write(COPYSET, 1, 101, 0, Samples.filled(1, 7));
      world.create(2);
      ChunkserverWorld.await("the new disk is known", () -> world.mds.beats(2) > 0);
      ReplicaId joins = world.mds.replica(2);
      Membership learner = new Membership(List.of(), List.of(joins));
      world.command(
          "the new disk makes a replica",
          () ->
              Optional.of(
                  world.commands().createCopyset(joins, FakeMds.AUTHORITY, COPYSET, learner)));

      world.change(COPYSET, new Membership(List.of(old), List.of(joins)));
      world.change(COPYSET, Membership.ofVoters(List.of(old, joins)));
      world.change(COPYSET, Membership.ofVoters(List.of(joins)));
      world
          .commands()
          .purgeReplica(old, FakeMds.AUTHORITY, COPYSET, 99)
          .toCompletableFuture()
          .join();
      world.stop(1);
      world.mds.forget(1);

      world.write(COPYSET, 2, 101, 1, Samples.filled(1, 8));
      world.assertReads(COPYSET, 101, 0, Samples.filled(1, 7));
      world.assertReads(COPYSET, 101, 1, Samples.filled(1, 8));
    }
  }
}
