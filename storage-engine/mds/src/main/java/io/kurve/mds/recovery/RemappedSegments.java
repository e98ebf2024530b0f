package io.kurve.mds.recovery;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the segments that were returned to the pool and mapped again after the copy of the metadata
 * was made. Their old records would hide the new data. Once those records are removed, {@link
 * Comparison} finds the new mappings.
 */
final class RemappedSegments {
  private RemappedSegments() {}

  /** Any prefix of the changes may be committed. */
  static List<Change> unmapping(VolumeTable volumeTable, Collection<CopysetContents> contents) {
    // Chunk ids ascend, so a later mapping has higher ids.
    Map<SegmentRecord, Long> lowestHeld = new LinkedHashMap<>();
    for (CopysetContents held : contents) {
      for (ChunkAddress chunk : held.chunks()) {
        SegmentRecord known =
            volumeTable.segmentsOf(chunk.volume()).get(chunk.index() / Geometry.CHUNKS_PER_SEGMENT);
        if (known != null && chunk.chunk().value() >= known.map().firstChunk().value()) {
          lowestHeld.merge(known, chunk.chunk().value(), Math::min);
        }
      }
    }
    Map<VolumeId, List<SegmentRecord>> remapped = new TreeMap<>();
    lowestHeld.forEach((segment, lowest) -> {
      if (lowest >= segment.map().firstChunk().value() + Geometry.CHUNKS_PER_SEGMENT) {
        remapped.computeIfAbsent(segment.map().volume(), _ -> new ArrayList<>()).add(segment);
      }
    });
    List<Change> changes = new ArrayList<>();
    remapped.forEach((volume, segments) -> changes.addAll(volumeTable.unmapping(volume, segments)));
    return changes;
  }
}
