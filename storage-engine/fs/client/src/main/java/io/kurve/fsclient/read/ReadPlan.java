package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.cache.SliceBytes;
import io.kurve.fsclient.session.PendingSlice;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Where the bytes of a file range are. Sources are offered newest first, and each fills gaps. */
final class ReadPlan {
  /**
   * @param pending the slice's file, unless the slice is committed
   */
  record Source(Slice slice, Optional<SliceBytes> pending) {}

  record Piece(long fileOffset, int length, Source source, int sliceOffset) {}

  private final long from;
  private final long to;
  // From start to end.
  private final NavigableMap<Long, Long> gaps = new TreeMap<>();
  private final List<Piece> pieces = new ArrayList<>();

  ReadPlan(long from, long to) {
    this.from = from;
    this.to = to;
    if (from < to) {
      gaps.put(from, to);
    }
  }

  long end() {
    return to;
  }

  List<Piece> pieces() {
    return pieces;
  }

  /** These ranges read as zeros. */
  Map<Long, Long> gaps() {
    return gaps;
  }

  boolean hasGapBelow(long offset) {
    return !gaps.isEmpty() && gaps.firstKey() < offset;
  }

  void offer(PendingSlice pending) {
    LoggedSlice logged = pending.logged;
    if (logged.isTentative()
        || logged.isAppend()
        || logged.end() <= from
        || logged.block() * BLOCK_BYTES >= to) {
      return;
    }
    Source source = new Source(logged.describe(), Optional.of(pending.content));
    logged.extents().reversed().forEach(extent -> offer(extent, source));
  }

  void offer(ChunkMap map) {
    Map<Long, Source> sources = new HashMap<>();
    for (int i = firstEndingAfter(map, from); i < map.getExtentsCount(); i++) {
      Extent extent = map.getExtents(i);
      if (extent.getFileOffset() >= to) {
        return;
      }
      offer(extent, sources.computeIfAbsent(extent.getSlice(), id -> source(map, id)));
    }
  }

  private void offer(Extent extent, Source source) {
    long start = extent.getFileOffset();
    long end = start + extent.getLength();
    for (Map.Entry<Long, Long> gap = gaps.lowerEntry(end);
        gap != null && gap.getValue() > start;
        gap = gaps.lowerEntry(end)) {
      long first = Math.max(start, gap.getKey());
      long last = Math.min(end, gap.getValue());
      int sliceOffset = extent.getSliceOffset() + (int) (first - start);
      pieces.add(new Piece(first, (int) (last - first), source, sliceOffset));
      gaps.remove(gap.getKey());
      if (gap.getKey() < first) {
        gaps.put(gap.getKey(), first);
      }
      if (last < gap.getValue()) {
        gaps.put(last, gap.getValue());
      }
    }
  }

  private static int firstEndingAfter(ChunkMap map, long offset) {
    int low = 0;
    int high = map.getExtentsCount();
    while (low < high) {
      int middle = (low + high) >>> 1;
      Extent extent = map.getExtents(middle);
      if (extent.getFileOffset() + extent.getLength() > offset) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private static Source source(ChunkMap map, long id) {
    return map.getSlicesList().stream()
        .filter(slice -> slice.getId().getId() == id)
        .map(slice -> new Source(slice, Optional.empty()))
        .findFirst()
        .orElseThrow(() -> new ErrnoException(Errno.EIO));
  }
}
