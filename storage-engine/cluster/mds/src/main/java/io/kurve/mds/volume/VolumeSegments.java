package io.kurve.mds.volume;

import io.kurve.core.id.ChunkId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.unit.Geometry;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The segments of one volume. Their chunks are counted in the {@link CopysetTally}: all as mapped,
 * and those before the volume's end as reserved, unless they are released.
 */
final class VolumeSegments {
  private final VolumeId volume;
  private final CopysetTally tally;
  private final NavigableMap<Long, PackedSegment> segments = new TreeMap<>();

  /** The copysets that segments name, unless a segment was removed since they were collected. */
  private final BitSet named = new BitSet();

  /** The places of the released chunks, by segment. */
  private final Map<Long, BitSet> released = new HashMap<>();

  private long releasedChunks;
  private boolean namedIsStale;
  private long endChunk;
  private long reservedChunks;

  VolumeSegments(VolumeId volume, CopysetTally tally, long endChunk) {
    this.volume = volume;
    this.tally = tally;
    this.endChunk = endChunk;
  }

  void put(SegmentMap map) {
    remove(map.index());
    int[] numbers = new int[map.copysets().size()];
    Arrays.setAll(numbers, chunk -> tally.number(map.copysets().get(chunk)));
    segments.put(map.index(), new PackedSegment(map.firstChunk(), numbers));
    name(numbers, named);
    count(map.index(), numbers, 1);
  }

  void remove(long index) {
    reserveAgain(index);
    PackedSegment removed = segments.remove(index);
    if (removed != null) {
      count(index, removed.numbers(), -1);
      namedIsStale = true;
    }
  }

  /** Adds to the segment's released chunks. */
  void release(long index, BitSet places) {
    BitSet added = places.get(0, chunksBefore(endChunk, index));
    added.andNot(released.getOrDefault(index, new BitSet()));
    if (segments.containsKey(index) && !added.isEmpty()) {
      countReleased(index, added, 1);
      released.computeIfAbsent(index, _ -> new BitSet()).or(added);
    }
  }

  void reserveAgain() {
    List.copyOf(released.keySet()).forEach(this::reserveAgain);
  }

  private void reserveAgain(long index) {
    BitSet places = released.remove(index);
    if (places != null) {
      countReleased(index, places, -1);
    }
  }

  private void countReleased(long index, BitSet places, int sign) {
    int[] numbers = Objects.requireNonNull(segments.get(index)).numbers();
    places.stream().forEach(place -> tally.addReserved(numbers[place], -sign));
    releasedChunks += (long) sign * places.cardinality();
  }

  long releasedChunks() {
    return releasedChunks;
  }

  /** Visits only the segments between the old and the new end. */
  void moveEnd(long newEndChunk) {
    if (newEndChunk != endChunk) {
      reserveAgain();
    }
    Map<Long, PackedSegment> between =
        segments.subMap(
            Math.min(endChunk, newEndChunk) / Geometry.CHUNKS_PER_SEGMENT,
            Math.max(endChunk, newEndChunk) / Geometry.CHUNKS_PER_SEGMENT + 1);
    between.forEach((index, segment) -> {
      if (chunksBefore(endChunk, index) != chunksBefore(newEndChunk, index)) {
        int[] numbers = segment.numbers();
        reserve(numbers, chunksBefore(endChunk, index), -1);
        reserve(numbers, chunksBefore(newEndChunk, index), 1);
      }
    });
    endChunk = newEndChunk;
  }

  private void count(long index, int[] numbers, int sign) {
    for (int number : numbers) {
      tally.addMapped(number, sign);
    }
    reserve(numbers, chunksBefore(endChunk, index), sign);
  }

  private void reserve(int[] numbers, int chunks, int sign) {
    reservedChunks += (long) sign * chunks;
    for (int chunk = 0; chunk < Math.min(chunks, numbers.length); chunk++) {
      tally.addReserved(numbers[chunk], sign);
    }
  }

  private static int chunksBefore(long end, long segmentIndex) {
    return Math.clamp(
        end - segmentIndex * Geometry.CHUNKS_PER_SEGMENT, 0, Geometry.CHUNKS_PER_SEGMENT);
  }

  private static void name(int[] numbers, BitSet copysets) {
    for (int number : numbers) {
      copysets.set(number);
    }
  }

  boolean isEmpty() {
    return segments.isEmpty();
  }

  SortedMap<Long, SegmentRecord> records() {
    return new UnpackedSegments(volume, segments, tally);
  }

  long reservedChunks() {
    return reservedChunks;
  }

  /** The numbers of the copysets that the segments name. Callers must not change the set. */
  BitSet copysets() {
    if (namedIsStale) {
      named.clear();
      named.or(copysets(_ -> true));
      namedIsStale = false;
    }
    return named;
  }

  /** The numbers of the copysets of those segments whose first chunk passes the test. */
  BitSet copysets(Predicate<ChunkId> firstChunk) {
    BitSet found = new BitSet();
    for (PackedSegment segment : segments.values()) {
      if (firstChunk.test(segment.firstChunk())) {
        name(segment.numbers(), found);
      }
    }
    return found;
  }

  boolean reservesIn(BitSet copysets) {
    return copysets().intersects(copysets)
        && segments.entrySet().stream()
            .anyMatch(segment -> Arrays.stream(reserved(segment)).anyMatch(copysets::get));
  }

  Map<CopysetId, Long> reservedByCopyset() {
    long[] chunks = new long[tally.size()];
    for (Map.Entry<Long, PackedSegment> segment : segments.entrySet()) {
      for (int number : reserved(segment)) {
        chunks[number]++;
      }
    }
    Map<CopysetId, Long> found = new TreeMap<>();
    copysets().stream()
        .filter(number -> chunks[number] > 0)
        .forEach(number -> found.put(tally.id(number), chunks[number]));
    return found;
  }

  private int[] reserved(Map.Entry<Long, PackedSegment> segment) {
    int[] numbers = segment.getValue().numbers();
    int chunks = chunksBefore(endChunk, segment.getKey());
    return chunks < numbers.length ? Arrays.copyOf(numbers, chunks) : numbers;
  }
}
