package io.kurve.mds.volume;

import io.kurve.core.id.VolumeId;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A read-only view of a volume's segments that unpacks each record when it is asked for. */
@SuppressWarnings("JdkObsolete") // Callers need nothing that NavigableMap adds.
final class UnpackedSegments extends AbstractMap<Long, SegmentRecord>
    implements SortedMap<Long, SegmentRecord> {
  private final VolumeId volume;
  private final SortedMap<Long, PackedSegment> packed;
  private final CopysetTally tally;

  UnpackedSegments(VolumeId volume, SortedMap<Long, PackedSegment> packed, CopysetTally tally) {
    this.volume = volume;
    this.packed = packed;
    this.tally = tally;
  }

  @Override
  public @Nullable SegmentRecord get(Object index) {
    PackedSegment found = packed.get(index);
    return found == null ? null : found.unpack(volume, (Long) index, tally);
  }

  @Override
  public boolean containsKey(Object index) {
    return packed.containsKey(index);
  }

  @Override
  public boolean isEmpty() {
    return packed.isEmpty();
  }

  @Override
  public Set<Map.Entry<Long, SegmentRecord>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return packed.size();
      }

      @Override
      public Iterator<Map.Entry<Long, SegmentRecord>> iterator() {
        return packed.entrySet().stream().map(UnpackedSegments.this::unpack).iterator();
      }
    };
  }

  private Map.Entry<Long, SegmentRecord> unpack(Map.Entry<Long, PackedSegment> entry) {
    return Map.entry(entry.getKey(), entry.getValue().unpack(volume, entry.getKey(), tally));
  }

  @Override
  public Comparator<? super Long> comparator() {
    return Comparator.naturalOrder();
  }

  @Override
  public SortedMap<Long, SegmentRecord> subMap(Long from, Long to) {
    return new UnpackedSegments(volume, packed.subMap(from, to), tally);
  }

  @Override
  public SortedMap<Long, SegmentRecord> headMap(Long to) {
    return new UnpackedSegments(volume, packed.headMap(to), tally);
  }

  @Override
  public SortedMap<Long, SegmentRecord> tailMap(Long from) {
    return new UnpackedSegments(volume, packed.tailMap(from), tally);
  }

  @Override
  public Long firstKey() {
    return packed.firstKey();
  }

  @Override
  public Long lastKey() {
    return packed.lastKey();
  }
}
