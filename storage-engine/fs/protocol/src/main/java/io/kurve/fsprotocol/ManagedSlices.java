package io.kurve.fsprotocol;

import io.kurve.fsprotocol.v1.SliceId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The slices of a file system as its metaserver sees them: only the metaserver deletes. */
public interface ManagedSlices extends SliceStore {
  /** Succeeds also if the slice is missing. */
  CompletionStage<Void> delete(SliceId slice);

  /**
   * Lists stored slices, committed or not, in an order that the store chooses.
   *
   * @param after the last slice of the previous page
   * @return at most {@code limit} slices; none at the end
   */
  CompletionStage<List<SliceId>> list(Optional<SliceId> after, int limit);
}
