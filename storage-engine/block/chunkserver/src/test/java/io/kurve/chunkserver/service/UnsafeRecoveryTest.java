package io.kurve.chunkserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Samples;
import io.kurve.core.data.DataReply;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetKey;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A copyset that is to go on with this replica alone. */
class UnsafeRecoveryTest {
  private static final CopysetKey NEXT =
      new CopysetKey(Samples.COPYSET.id(), new CopysetGeneration(9));

  private final ServiceWorld world = new ServiceWorld().ready(10);

  /** It has applied what its majority may never have had. */
  @Test
  void aReplicaWithoutRoomForTheNextGenerationWaitsWithoutAVoteForTheNextTry() {
    ServiceWorld.Answer write = world.write(1, 101, 0, 7);
    world.log.applyAll();
    assertThat(write.get()).isInstanceOf(DataReply.Done.class);
    KurveException full = new KurveException(ErrorCode.OVERLOAD, "the log is full", "wait");
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(
              succeed((old, next, last) -> {
                throw full;
              }))
          .contains(full);
      assertThat(world.copysets.find(NEXT)).isEmpty();
      assertThat(world.copysets.find(Samples.COPYSET).orElseThrow().machine().mayVote()).isFalse();
      assertThat(world.store.slotsUsed()).as("a replay takes them anew").isZero();
    }
    assertThat(succeed((old, next, last) -> {})).isEmpty();
    assertThat(world.copysets.find(NEXT).orElseThrow().machine().mayVote()).isTrue();
  }

  private Optional<KurveException> succeed(UnsafeRecovery unsafeRecovery) {
    return world.copysets.succeed(Samples.COPYSET, NEXT, unsafeRecovery);
  }
}
