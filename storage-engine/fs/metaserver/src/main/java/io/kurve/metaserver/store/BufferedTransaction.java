package io.kurve.metaserver.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A transaction that keeps its writes to itself, until a store applies or drops them. */
public final class BufferedTransaction implements Transaction {
  private final SortedView view;
  private final long position;
  private final NavigableMap<byte[], Optional<byte[]>> writes =
      new TreeMap<>(Arrays::compareUnsigned);
  private final List<Runnable> effects = new ArrayList<>();
  private int bytes;
  private boolean neededByReaders;
  private boolean earlyAnswer;
  private ReserveUse reserveUse = ReserveUse.NONE;

  public BufferedTransaction(SortedView base, long position) {
    this.view = new Overlay(base, writes);
    this.position = position;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return view.get(key);
  }

  @Override
  public List<Entry> scan(byte[] from, byte[] to, int limit) {
    List<Entry> found = new ArrayList<>();
    if (limit <= 0 || Arrays.compareUnsigned(from, to) >= 0) {
      return found;
    }
    SortedView.Cursor cursor = view.range(from, to);
    while (found.size() < limit) {
      Entry entry = cursor.next();
      if (entry == null) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  @Override
  public void put(byte[] key, byte[] value) {
    requireAtMost("value", value.length, KeyValueStore.MAX_VALUE_BYTES);
    write(key, Optional.of(value));
  }

  @Override
  public void delete(byte[] key) {
    write(key, Optional.empty());
  }

  private void write(byte[] key, Optional<byte[]> value) {
    requireAtMost("key", key.length, KeyValueStore.MAX_KEY_BYTES);
    Optional<byte[]> earlier = writes.put(key, value);
    bytes += length(value) + (earlier == null ? key.length : -length(earlier));
    requireAtMost("transaction", bytes, KeyValueStore.MAX_TRANSACTION_BYTES);
  }

  private static int length(Optional<byte[]> value) {
    return value.isPresent() ? value.get().length : 0;
  }

  private static void requireAtMost(String what, int length, int limit) {
    if (length > limit) {
      throw new IllegalArgumentException(
          "a " + what + " of " + length + " bytes exceeds the store's limit of " + limit);
    }
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public void useReserve() {
    reserveUse = ReserveUse.ALL;
  }

  @Override
  public void useReserveForWrites() {
    reserveUse = ReserveUse.FOR_WRITES;
  }

  @Override
  public void markNeededByReaders() {
    neededByReaders = true;
  }

  public boolean isNeededByReaders() {
    return neededByReaders;
  }

  @Override
  public void allowEarlyAnswer() {
    earlyAnswer = true;
  }

  public boolean allowsEarlyAnswer() {
    return earlyAnswer;
  }

  @Override
  public void whenApplied(Runnable effect) {
    effects.add(effect);
  }

  /** The last write to each key; a deletion has no value. */
  public NavigableMap<byte[], Optional<byte[]>> writes() {
    return writes;
  }

  public ReserveUse reserveUse() {
    return reserveUse;
  }

  /** The store calls this once it has applied the writes. */
  public void runEffects() {
    effects.forEach(Runnable::run);
  }
}
