package io.kurve.metaserver.store;

import org.jspecify.annotations.Nullable;

/** What a transaction reads where it has not written. */
public interface SortedView {
  byte @Nullable [] get(byte[] key);

  /** The entries with {@code from <= key < to}. */
  Cursor range(byte[] from, byte[] to);

  /** Entries in ascending order, fetched as they are asked for. */
  interface Cursor {
    /** Null at the end, however often it is called. */
    Transaction.@Nullable Entry next();
  }
}
