package io.kurve.simulation;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ChunkserverCommands;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers a grant as soon as it is proposed, if it is not refused at once. */
final class HastyGrants extends ForwardedCommands {
  HastyGrants(ChunkserverCommands behind) {
    super(behind);
  }

  @Override
  public CompletionStage<Void> grant(
      ReplicaId target, Authority authority, CopysetKey copyset, Grant grant) {
    CompletionStage<Void> granted = super.grant(target, authority, copyset, grant);
    return granted.toCompletableFuture().isCompletedExceptionally()
        ? granted
        : CompletableFuture.completedStage(null);
  }
}
