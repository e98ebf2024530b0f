package io.kurve.core.metadata;

import io.kurve.core.id.ChunkserverId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The MDS's answer to a look-up, given only after the attachment is granted on every copyset named.
 *
 * @param segment empty: not mapped, reads as zeros (true for as long as this exclusive attachment
 *     is the only writer)
 * @param placements of the copysets that the segment names
 * @param localDisks as in {@link Renewal.Reply}; empty if the segment is not mapped
 */
public record SegmentMapping(
    Optional<SegmentMap> segment,
    List<CopysetPlacement> placements,
    Set<ChunkserverId> localDisks) {
  public SegmentMapping(Optional<SegmentMap> segment, List<CopysetPlacement> placements) {
    this(segment, placements, Set.of());
  }
}
