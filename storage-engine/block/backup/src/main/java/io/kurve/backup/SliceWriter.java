package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.Slices;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Turns the ranges of a backup back into slices; see {@link SliceIndex}. */
final class SliceWriter {
  private static final int MAX_PUTS = 32;
  private static final int MAX_PUT_BYTES = 32 << 20;

  private record Put(CompletionStage<Void> stage, int bytes) {}

  private final Slices target;
  private final SliceIndex index;
  private final Deque<Put> puts = new ArrayDeque<>();
  private long putBytes;
  private int next;

  /** The bytes of the slice with the number {@link #next}. */
  private @Nullable ByteBuffer content;

  private SliceWriter(Slices target, SliceIndex index) {
    this.target = target;
    this.index = index;
  }

  /** Returns or throws only when no upload runs any more. */
  static void restore(Download download, Slices target) {
    SliceIndex.Reader reader = new SliceIndex.Reader(download.backup().name());
    BitSet indexRanges = new BitSet();
    download.readFirstTebibyte(reader.andThen((place, _) -> indexRanges.set(place.firstRange())));
    SliceWriter writer = new SliceWriter(target, reader.index());
    try {
      download.run(writer.skipStored(indexRanges), writer::accept);
      writer.advance(SliceIndex.SIZE_BYTES, new byte[0]);
      writer.puts.forEach(put -> await(put.stage()));
    } finally {
      writer.puts.forEach(put -> put.stage().handle((_, _) -> true).toCompletableFuture().join());
    }
  }

  /**
   * Moves on to the first slice that an interrupted restore has not stored. An object is complete
   * or absent, and only restores of this backup write to the prefix.
   *
   * @param done the ranges of the index; gets those of the skipped slices
   */
  private ResumePoint skipStored(BitSet done) {
    Predicate<Slices.Slice> stored = target.stored();
    for (; next < index.count() && stored.test(index.entry(next).slice()); next++) {
      done.set(rangeOf(index.entry(next).offset()), rangeOf(index.entry(next).end() - 1) + 1);
    }
    int nextRange = next < index.count() ? rangeOf(index.entry(next).offset()) : done.length();
    done.clear(nextRange);
    return next == 0 ? ResumePoint.START : new ResumePoint(nextRange, done.cardinality());
  }

  private static int rangeOf(long offset) {
    return Math.toIntExact(offset / Place.RANGE_BYTES);
  }

  private void accept(Place place, byte[] range) {
    if (place.offset() >= SliceIndex.FIRST_SLICE_OFFSET) {
      advance(place.offset(), range);
    }
  }

  /** Ranges arrive in order, so those that were left out are zeros. */
  private void advance(long offset, byte[] range) {
    long end = offset + range.length;
    for (; next < index.count(); next++) {
      SliceIndex.Entry entry = index.entry(next);
      ByteBuffer filled = content == null ? ByteBuffer.allocate(entry.slice().length()) : content;
      long from = Math.max(offset, entry.offset());
      long to = Math.min(end, entry.end());
      if (from < to) {
        filled.put(
            Math.toIntExact(from - entry.offset()),
            range,
            Math.toIntExact(from - offset),
            Math.toIntExact(to - from));
      }
      if (entry.end() > end) {
        content = filled;
        return;
      }
      content = null;
      put(entry.slice(), filled);
    }
  }

  private void put(Slices.Slice slice, ByteBuffer filled) {
    while (puts.size() >= MAX_PUTS || putBytes >= MAX_PUT_BYTES) {
      Put oldest = puts.removeFirst();
      putBytes -= oldest.bytes();
      await(oldest.stage());
    }
    puts.addLast(new Put(target.put(slice, filled), slice.length()));
    putBytes += slice.length();
  }
}
