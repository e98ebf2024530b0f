package io.kurve.core.metadata;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * What a person orders when something is lost for good. Stages end exceptionally with a {@link
 * io.kurve.core.failure.KurveException}.
 */
public interface ClusterRecovery {
  /**
   * Makes a metadata store usable that knows less than the chunkservers: an older copy. Nothing is
   * served before that. Given again it goes on, or tells what has come of it.
   *
   * @param lost disks that nobody is going to hear of again. REFUSED, with their names, while
   *     others have not been heard of
   */
  CompletionStage<Progress> recover(Set<ChunkserverId> lost);

  /**
   * @param acceptLoss continue although a disk has a newer copy of the metadata, which is then
   *     overwritten
   */
  default CompletionStage<Progress> recover(Set<ChunkserverId> lost, boolean acceptLoss) {
    return recover(lost);
  }

  /**
   * Has copysets that lost the majority of their disks for good go on with the one replica that is
   * left of each, in a new generation. What only the others had is lost then, also when they come
   * back.
   *
   * @param copysets none: all that have no majority. A copyset without any replica must be named
   * @param confirmed false: only says what it would do
   */
  CompletionStage<Losses> recoverCopysets(Set<CopysetId> copysets, boolean confirmed);

  /**
   * @param copysets a line for each: who goes on, and who is given up
   * @param volumes that have data in them, and may lack their last writes
   */
  record Losses(List<String> copysets, List<String> volumes) {
    public Losses {
      copysets = List.copyOf(copysets);
      volumes = List.copyOf(volumes);
    }
  }

  /**
   * @param waitsFor what holds it up; empty when it is done, or was never needed
   * @param findings what the store did not know, and what has become of it
   */
  record Progress(Optional<String> waitsFor, List<String> findings) {
    public Progress {
      findings = List.copyOf(findings);
    }
  }
}
