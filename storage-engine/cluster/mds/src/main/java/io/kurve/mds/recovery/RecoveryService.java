package io.kurve.mds.recovery;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.ClusterRecovery;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The two recoveries that an administrator starts: of the metadata store, and of copysets. */
public record RecoveryService(Recovery metadata, LostMajorities lostMajorities)
    implements ClusterRecovery {
  @Override
  public CompletionStage<Progress> recover(Set<ChunkserverId> lost) {
    return recover(lost, false);
  }

  @Override
  public CompletionStage<Progress> recover(Set<ChunkserverId> lost, boolean acceptLoss) {
    return metadata.recover(lost, acceptLoss);
  }

  @Override
  public CompletionStage<Losses> recoverCopysets(Set<CopysetId> copysets, boolean confirmed) {
    return lostMajorities.recover(copysets, confirmed);
  }
}
