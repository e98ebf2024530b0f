package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * What a change needs if it is applied now.
 *
 * @param slots that must exist, and may not yet
 * @param blocks how many free blocks its extents take
 * @param freeBlocks in the slots that the volume has already
 * @param grows whether the control state grows by more than a chunk's entry
 */
public record Demand(List<ChunkAddress> slots, int blocks, long freeBlocks, boolean grows) {
  public static Demand of(List<ChunkAddress> slots) {
    return new Demand(slots, 0, 0, false);
  }

  public Demand without(Predicate<ChunkAddress> existing) {
    List<ChunkAddress> missing = new ArrayList<>(slots);
    missing.removeIf(existing);
    return new Demand(missing, blocks, freeBlocks, grows);
  }
}
