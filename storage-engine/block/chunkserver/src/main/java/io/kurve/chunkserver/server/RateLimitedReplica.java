package io.kurve.chunkserver.server;

import io.kurve.core.data.ReplicaMessages;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * A replica whose blocks are fetched with a delay.
 *
 * @param isLimited for which copysets
 * @param delay before a fetch of so many bytes
 */
record RateLimitedReplica(
    ReplicaService replica, Predicate<CopysetKey> isLimited, LongFunction<Duration> delay)
    implements ReplicaService {
  @Override
  public CompletionStage<ReplicaMessages.RepairBlocks> readForRepair(
      CopysetKey copyset, ReplicaMessages.ReadForRepair request) {
    return replica.readForRepair(copyset, request);
  }

  @Override
  public CompletionStage<ReplicaMessages.CheckpointManifest> checkpoint(
      CopysetKey copyset, ReplicaMessages.CheckpointQuery query) {
    return replica.checkpoint(copyset, query);
  }

  @Override
  public CompletionStage<ReplicaMessages.ChunkSums> chunkSums(
      CopysetKey copyset, ReplicaMessages.ChunkSumsQuery query) {
    return replica.chunkSums(copyset, query);
  }

  @Override
  public CompletionStage<ReplicaMessages.BlockDigests> blockDigests(
      CopysetKey copyset, ReplicaMessages.BlockDigestsQuery query) {
    return replica.blockDigests(copyset, query);
  }

  @Override
  public CompletionStage<ReplicaMessages.Noted> note(
      CopysetKey copyset, ReplicaMessages.SlowWrite slow) {
    return replica.note(copyset, slow);
  }

  @Override
  public CompletionStage<ReplicaMessages.FetchedBlocks> fetchBlocks(
      CopysetKey copyset, ReplicaMessages.FetchBlocks request) {
    Duration wait =
        isLimited.test(copyset)
            ? delay.apply((long) request.blocks().length * Geometry.BLOCK_BYTES)
            : Duration.ZERO;
    return wait.isZero()
        ? replica.fetchBlocks(copyset, request)
        : CompletableFuture.supplyAsync(
                () -> replica.fetchBlocks(copyset, request),
                CompletableFuture.delayedExecutor(wait.toNanos(), TimeUnit.NANOSECONDS))
            .thenCompose(answer -> answer);
  }
}
