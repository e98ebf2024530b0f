package io.kurve.fsclient.cache;

import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;

import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Holds the verified slices that a host has fetched ahead, so that readers need no disk.
 *
 * <p>A slice keeps its place until a reader has reached its end or has abandoned it. If newer
 * slices could evict it sooner, many readers at once would fetch everything twice.
 */
public final class ReadAheadMemory {
  private static final long MAX_BYTES = 128 << 20;
  private static final Duration ABANDONED_AFTER = Duration.ofSeconds(5);

  private record Held(ByteBuffer content, long usedNanos, boolean consumed) {}

  private final long limitBytes;
  private final LongSupplier nanoTime;

  // The least recently used comes first.
  private final SequencedMap<SliceId, Held> slices = new LinkedHashMap<>();

  /** Includes the fetches that are under way. */
  private long reservedBytes;

  public ReadAheadMemory(long heapBytes, LongSupplier nanoTime) {
    this.limitBytes = Math.min(MAX_BYTES, heapBytes / 8);
    this.nanoTime = nanoTime;
  }

  long limitBytes() {
    return limitBytes;
  }

  /** Fetches and keeps the slice, unless it is here already or there is no space. */
  public void load(Slice slice, Supplier<Optional<ByteBuffer>> fetch) {
    if (!reserve(slice)) {
      return;
    }
    Optional<ByteBuffer> content = Optional.empty();
    try {
      content = fetch.get();
    } finally {
      settle(slice, content);
    }
  }

  public synchronized Optional<ByteBuffer> read(SliceParts parts) {
    Held held = slices.get(parts.slice().getId());
    if (held == null) {
      return Optional.empty();
    }
    boolean consumed = held.consumed() || parts.to() == parts.slice().getLength();
    slices.putLast(parts.slice().getId(), new Held(held.content(), nanoTime.getAsLong(), consumed));
    return Optional.of(held.content().slice(parts.from(), parts.length()));
  }

  synchronized void dropUnusedFor(Duration time) {
    while (!slices.isEmpty() && isUnusedFor(time, slices.firstEntry().getValue())) {
      reservedBytes -= weight(slices.pollFirstEntry().getValue().content().remaining());
    }
  }

  private synchronized boolean reserve(Slice slice) {
    Held present = slices.get(slice.getId());
    if (present != null) {
      slices.putLast(slice.getId(), new Held(present.content(), nanoTime.getAsLong(), false));
      return false;
    }
    int needed = weight(slice.getLength());
    Iterator<Held> oldestFirst = slices.values().iterator();
    while (reservedBytes + needed > limitBytes) {
      if (!oldestFirst.hasNext()) {
        return false;
      }
      Held held = oldestFirst.next();
      if (held.consumed() || isUnusedFor(ABANDONED_AFTER, held)) {
        oldestFirst.remove();
        reservedBytes -= weight(held.content().remaining());
      }
    }
    reservedBytes += needed;
    return true;
  }

  private synchronized void settle(Slice slice, Optional<ByteBuffer> content) {
    // Another mount of the same file system may have been faster.
    if (content.isEmpty() || slices.containsKey(slice.getId())) {
      reservedBytes -= weight(slice.getLength());
    } else {
      slices.put(slice.getId(), new Held(content.get().slice(), nanoTime.getAsLong(), false));
    }
  }

  private boolean isUnusedFor(Duration time, Held held) {
    return nanoTime.getAsLong() - held.usedNanos() >= time.toNanos();
  }

  /** The minimum bounds the number of slices. */
  private static int weight(int bytes) {
    return Math.max(bytes, CHECKSUM_BYTES);
  }
}
