package io.kurve.chunkserver.service;

import io.kurve.core.data.ReplicaMessages.BlockDigests;
import io.kurve.core.data.ReplicaMessages.BlockDigestsQuery;
import io.kurve.core.data.ReplicaMessages.CheckpointManifest;
import io.kurve.core.data.ReplicaMessages.CheckpointQuery;
import io.kurve.core.data.ReplicaMessages.ChunkSums;
import io.kurve.core.data.ReplicaMessages.ChunkSumsQuery;
import io.kurve.core.data.ReplicaMessages.FetchBlocks;
import io.kurve.core.data.ReplicaMessages.FetchedBlocks;
import io.kurve.core.data.ReplicaMessages.Noted;
import io.kurve.core.data.ReplicaMessages.ReadForRepair;
import io.kurve.core.data.ReplicaMessages.RepairBlocks;
import io.kurve.core.data.ReplicaMessages.SlowWrite;
import io.kurve.core.data.ReplicaService;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A replica whose chunkserver is away. */
public record UnreachableReplica() implements ReplicaService {
  private static <T> CompletionStage<T> away() {
    return CompletableFuture.failedStage(
        new KurveException(ErrorCode.UNAVAILABLE, "it is away", "ask another"));
  }

  @Override
  public CompletionStage<RepairBlocks> readForRepair(CopysetKey copyset, ReadForRepair request) {
    return away();
  }

  @Override
  public CompletionStage<CheckpointManifest> checkpoint(CopysetKey copyset, CheckpointQuery query) {
    return away();
  }

  @Override
  public CompletionStage<ChunkSums> chunkSums(CopysetKey copyset, ChunkSumsQuery query) {
    return away();
  }

  @Override
  public CompletionStage<BlockDigests> blockDigests(CopysetKey copyset, BlockDigestsQuery query) {
    return away();
  }

  @Override
  public CompletionStage<FetchedBlocks> fetchBlocks(CopysetKey copyset, FetchBlocks request) {
    return away();
  }

  @Override
  public CompletionStage<Noted> note(CopysetKey copyset, SlowWrite slow) {
    return away();
  }
}
