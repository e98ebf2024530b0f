package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.TopologyTable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Asks copysets which chunks of a volume they hold. */
record ChunkLists(LeaderContext context, FailureDetector detector) {
  /** The chunks' ids. Fails for a copyset that is dead or has no leader. */
  CompletionStage<List<Long>> of(CopysetId id, VolumeId volume) {
    return Optional.ofNullable(context.table(TopologyTable.class).copysets().get(id))
        .flatMap(copyset ->
            detector
                .leaderLately(copyset)
                .map(leader ->
                    context.soon(
                        context.ports().commands().chunksOf(leader, copyset.copyset(), volume))))
        .orElseGet(() ->
            CompletableFuture.failedStage(
                new KurveException(
                    ErrorCode.UNAVAILABLE, id + " has no leader", "see `kurve cluster status`")));
  }
}
