package io.kurve.backup;

import io.kurve.backup.spi.Slices;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Lays out a file system's slices like a volume, so that they are backed up like one (ADR 169).
 *
 * <pre>
 *   0       header, end of the last slice ever placed (8), count (4),
 *           and by offset: id (8), token (8), offset (8), length (4)
 *   1 TiB   the slices, each from the start of a block
 * </pre>
 *
 * A slice keeps its offset from one backup to the next. New slices are appended, and dead ones
 * leave holes.
 */
final class SliceIndex {
  static final long FIRST_SLICE_OFFSET = 1L << 40;
  static final long SIZE_BYTES = FIRST_SLICE_OFFSET * Place.SLOTS;
  private static final int HEADER_BYTES = ObjectKind.HEADER_BYTES + Long.BYTES + Integer.BYTES;
  private static final int ENTRY_BYTES = 3 * Long.BYTES + Integer.BYTES;
  private static final int MAX_ENTRIES = (Integer.MAX_VALUE - HEADER_BYTES) / ENTRY_BYTES;

  /** One block of a file. */
  private static final int MAX_SLICE_BYTES = 4 << 20;

  private static final Comparator<Slices.Slice> ORDER =
      Comparator.comparingLong(Slices.Slice::id)
          .thenComparingLong(Slices.Slice::token)
          .thenComparingInt(Slices.Slice::length);

  /** A slice and its offset. */
  record Entry(Slices.Slice slice, long offset) {
    long end() {
      return offset + slice.length();
    }
  }

  /** Kept encoded, which takes half the heap of a list. */
  private final ByteBuffer bytes;

  private final long end;
  private final int count;

  private SliceIndex(ByteBuffer bytes, long end, int count) {
    this.bytes = bytes;
    this.end = end;
    this.count = count;
  }

  static SliceIndex empty() {
    return new SliceIndex(header(FIRST_SLICE_OFFSET, 0), FIRST_SLICE_OFFSET, 0);
  }

  private static int encodedBytes(int count) {
    return Math.toIntExact(HEADER_BYTES + (long) count * ENTRY_BYTES);
  }

  private static ByteBuffer header(long end, int count) {
    return ByteBuffer.allocate(encodedBytes(count))
        .put(new Encoder(ObjectKind.SLICE_INDEX).int64(end).int32(count).toBytes());
  }

  /**
   * Collects the ranges of a backup's first TiB, in ascending order. The buffer grows with the
   * valid entries that arrive, because the header's count may be forged.
   */
  static final class Reader implements BiConsumer<Place, byte[]> {
    /**
     * The count is believed once this fraction of the index has arrived, which saves large copies.
     */
    private static final int TRUSTED_FRACTION = 16;

    private final String name;
    private @Nullable SliceIndex index;
    private int receivedBytes;
    private int checkedEntries;
    private long checkedEnd = FIRST_SLICE_OFFSET;

    Reader(BackupName backup) {
      this.name = "with the slices of backup " + backup;
    }

    @Override
    public void accept(Place place, byte[] range) {
      SliceIndex known = place.offset() == 0 ? readHeader(range) : begun();
      int total = encodedBytes(known.count);
      if (place.offset() >= total) {
        return;
      }
      if (place.offset() != receivedBytes) {
        throw Decoder.damaged(name, "has a gap");
      }
      int length = Math.min(range.length, total - receivedBytes);
      int needed = receivedBytes + length;
      if (needed > known.bytes.capacity()) {
        ByteBuffer larger =
            ByteBuffer.allocate(needed >= total / TRUSTED_FRACTION ? total : 2 * needed);
        known =
            new SliceIndex(larger.put(0, known.bytes, 0, receivedBytes), known.end, known.count);
      }
      known.bytes.put(receivedBytes, range, 0, length);
      receivedBytes = needed;
      index = known;
      checkEntries(known, (receivedBytes - HEADER_BYTES) / ENTRY_BYTES);
    }

    SliceIndex index() {
      SliceIndex known = begun();
      // A range of zeros is left out, and the last one may hold only the end of a length.
      if (encodedBytes(known.count) - receivedBytes >= Integer.BYTES) {
        throw Decoder.damaged(name, "is truncated");
      }
      checkEntries(known, known.count);
      return known;
    }

    private SliceIndex begun() {
      if (index == null) {
        throw Decoder.damaged(name, "is missing");
      }
      return index;
    }

    private SliceIndex readHeader(byte[] range) {
      Decoder in = new Decoder(name, range, ObjectKind.SLICE_INDEX);
      long end = in.int64();
      int count = in.int32();
      in.require(end >= FIRST_SLICE_OFFSET && end <= SIZE_BYTES, "has an impossible end");
      in.require(count >= 0 && count <= MAX_ENTRIES, "has an impossible number of slices");
      return new SliceIndex(ByteBuffer.allocate(0), end, count);
    }

    private void checkEntries(SliceIndex known, int entries) {
      for (; checkedEntries < entries; checkedEntries++) {
        Entry entry = known.entry(checkedEntries);
        int length = entry.slice().length();
        if (length < 1
            || length > MAX_SLICE_BYTES
            || entry.offset() < checkedEnd
            || entry.offset() > known.end - length) {
          throw Decoder.damaged(name, "has a slice with an impossible length or offset");
        }
        checkedEnd = entry.end();
      }
    }
  }

  /** The index of the next backup. Empty if its new slices do not fit behind this one's. */
  Optional<SliceIndex> with(List<Slices.Slice> slices) {
    List<Slices.Slice> sorted = slices.stream().sorted(ORDER).toList();
    ByteBuffer next = header(end, sorted.size());
    BitSet placed = new BitSet();
    for (int number = 0; number < count; number++) {
      Entry entry = entry(number);
      int found = Collections.binarySearch(sorted, entry.slice(), ORDER);
      if (found >= 0) {
        placed.set(found);
        append(next, entry);
      }
    }
    long offset = end;
    for (int left = placed.nextClearBit(0);
        left < sorted.size();
        left = placed.nextClearBit(left + 1)) {
      Entry entry = new Entry(sorted.get(left), offset);
      append(next, entry);
      offset = Math.ceilDiv(entry.end(), Geometry.BLOCK_BYTES) * Geometry.BLOCK_BYTES;
    }
    next.putLong(ObjectKind.HEADER_BYTES, offset);
    return offset > SIZE_BYTES
        ? Optional.empty()
        : Optional.of(new SliceIndex(next, offset, sorted.size()));
  }

  private static void append(ByteBuffer index, Entry entry) {
    Slices.Slice slice = entry.slice();
    index.putLong(slice.id()).putLong(slice.token()).putLong(entry.offset()).putInt(slice.length());
  }

  int count() {
    return count;
  }

  Entry entry(int number) {
    int start = HEADER_BYTES + number * ENTRY_BYTES;
    return new Entry(
        new Slices.Slice(
            bytes.getLong(start),
            bytes.getLong(start + Long.BYTES),
            bytes.getInt(start + 3 * Long.BYTES)),
        bytes.getLong(start + 2 * Long.BYTES));
  }

  /** The entries that have bytes from {@code from} up to, but without, {@code to}. */
  List<Entry> within(long from, long to) {
    int low = 0;
    for (int high = count; low < high; ) {
      int middle = (low + high) >>> 1;
      if (entry(middle).end() <= from) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return IntStream.range(low, count)
        .mapToObj(this::entry)
        .takeWhile(entry -> entry.offset() < to)
        .toList();
  }

  /** Copies what the index has at this offset. */
  void copyTo(long offset, ByteBuffer target) {
    int length = Math.clamp(bytes.capacity() - offset, 0, target.remaining());
    if (length > 0) {
      target.put(0, bytes, Math.toIntExact(offset), length);
    }
  }

  /** The segments that differ from those of the parent's index. The index itself always does. */
  SortedMap<Integer, SegmentChanges> changesSince(SliceIndex parent) {
    SortedMap<Integer, SegmentChanges> changes = new TreeMap<>();
    int segments = Math.toIntExact(Math.ceilDiv(end, Geometry.SEGMENT_BYTES));
    for (int segment = 0; segment < segments; segment++) {
      long start = (long) segment * Geometry.SEGMENT_BYTES;
      BitSet allocated = blocksFrom(start);
      BitSet changed = parent.blocksFrom(start);
      if (start < FIRST_SLICE_OFFSET) {
        changed.or(allocated);
      } else {
        // No block is used for a second slice.
        changed.xor(allocated);
      }
      if (!changed.isEmpty()) {
        changes.put(segment, new SegmentChanges(changed, allocated));
      }
    }
    return changes;
  }

  private BitSet blocksFrom(long segmentStart) {
    BitSet blocks = new BitSet();
    set(blocks, -segmentStart, bytes.capacity() - segmentStart);
    within(segmentStart, segmentStart + Geometry.SEGMENT_BYTES)
        .forEach(entry -> set(blocks, entry.offset() - segmentStart, entry.end() - segmentStart));
    return blocks;
  }

  private static void set(BitSet blocks, long from, long to) {
    blocks.set(
        Math.clamp(from / Geometry.BLOCK_BYTES, 0, Place.SEGMENT_BLOCKS),
        Math.clamp(Math.ceilDiv(to, Geometry.BLOCK_BYTES), 0, Place.SEGMENT_BLOCKS));
  }
}
