package io.kurve.metaserver.tree;

import java.util.concurrent.CompletionStage;

/** How a store gets a larger volume. */
public interface VolumeGrowth {
  /**
   * Enlarges the volume to at least this size, and refreshes the store's {@code BlockVolume}. Must
   * not block. The stage may end on any thread. After a failure the store asks again later.
   */
  CompletionStage<?> growTo(long sizeBytes);
}
