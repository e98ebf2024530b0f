package io.kurve.metaserver.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One operation's view of the store, with its own writes. Nobody changes an array once passed. */
public interface Transaction {
  byte @Nullable [] get(byte[] key);

  /** The first entries with {@code from <= key < to}, in ascending order. */
  List<Entry> scan(byte[] from, byte[] to, int limit);

  void put(byte[] key, byte[] value);

  void delete(byte[] key);

  /** The number of earlier transactions that wrote, since the store was created. */
  long position();

  /** Lets this transaction use the space that is kept for deletions. */
  void useReserve();

  /** Lets the records of answered writes use most of that space, so that deleting still works. */
  void useReserveForWrites();

  /** Lets this transaction write while damage keeps the store read-only. */
  void markNeededByReaders();

  /** Lets a {@link JournaledStore} answer before this transaction and earlier ones are durable. */
  void allowEarlyAnswer();

  /** Runs once, when this transaction has taken effect and before any other operation runs. */
  void whenApplied(Runnable effect);

  /** A key with its value. */
  interface Entry {
    byte[] key();

    byte[] value();
  }
}
