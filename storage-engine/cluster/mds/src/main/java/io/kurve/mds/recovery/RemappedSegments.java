package io.kurve.mds.recovery;

import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Finds the segments that were returned to the pool and mapped again after the copy of the metadata
 * was made. Their old records would hide the new data. Once those records are removed, {@link
 * Comparison} finds the new mappings.
 */
final class RemappedSegments {
  private RemappedSegments() {}

  /** Any prefix of the changes may be committed. */
  static List<Change> unmapping(VolumeTable volumeTable, Survey survey) {
    List<Change> changes = new ArrayList<>();
    survey
        .volumes()
        .forEach((volume, held) -> {
          List<SegmentRecord> remapped =
              held.unmapped.keySet().stream()
                  .flatMap(index -> Stream.ofNullable(volumeTable.segmentsOf(volume).get(index)))
                  .filter(known -> isRemapped(known.map(), held))
                  .toList();
          if (!remapped.isEmpty()) {
            changes.addAll(volumeTable.unmapping(volume, remapped));
          }
        });
    return changes;
  }

  /** Chunk ids ascend, so a later mapping has higher ids. */
  private static boolean isRemapped(SegmentMap known, Survey.Held held) {
    long first = known.firstChunk().value();
    OptionalLong lowest =
        held.unmapped.getOrDefault(known.index(), List.of()).stream()
            .mapToLong(Survey.Placed::chunk)
            .filter(chunk -> chunk >= first)
            .min();
    return !held.confirmedSegments.get(Math.toIntExact(known.index()))
        && lowest.orElse(first) >= first + Geometry.CHUNKS_PER_SEGMENT;
  }
}
