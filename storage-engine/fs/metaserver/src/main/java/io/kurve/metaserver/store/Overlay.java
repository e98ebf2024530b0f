package io.kurve.metaserver.store;

import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A view with writes laid over it. A write without a value is a deletion. */
public final class Overlay implements SortedView {
  private final SortedView base;
  private final NavigableMap<byte[], Optional<byte[]>> writes;

  public Overlay(SortedView base, NavigableMap<byte[], Optional<byte[]>> writes) {
    this.base = base;
    this.writes = writes;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    Optional<byte[]> written = writes.get(key);
    return written == null ? base.get(key) : written.orElse(null);
  }

  @Override
  public Cursor range(byte[] from, byte[] to) {
    return merge(base.range(from, to), writes.subMap(from, to));
  }

  /** The cursor's entries as the writes leave them. */
  public static Cursor merge(Cursor stored, Map<byte[], Optional<byte[]>> sortedWrites) {
    return new Merge(stored, sortedWrites.entrySet().iterator());
  }

  private static final class Merge implements Cursor {
    private final Cursor stored;
    private final Iterator<Map.Entry<byte[], Optional<byte[]>>> writes;
    private Transaction.@Nullable Entry old;
    private Map.@Nullable Entry<byte[], Optional<byte[]>> written;

    Merge(Cursor stored, Iterator<Map.Entry<byte[], Optional<byte[]>>> writes) {
      this.stored = stored;
      this.writes = writes;
    }

    @Override
    public Transaction.@Nullable Entry next() {
      while (true) {
        Transaction.Entry below = old == null ? stored.next() : old;
        Map.Entry<byte[], Optional<byte[]>> above =
            written == null && writes.hasNext() ? writes.next() : written;
        int order =
            above == null || below == null
                ? 1
                : Arrays.compareUnsigned(below.key(), above.getKey());
        if (above == null || order < 0) {
          old = null;
          written = above;
          return below;
        }
        old = order == 0 ? null : below;
        written = null;
        if (above.getValue().isPresent()) {
          return new KeyValue(above.getKey(), above.getValue().get());
        }
      }
    }
  }
}
