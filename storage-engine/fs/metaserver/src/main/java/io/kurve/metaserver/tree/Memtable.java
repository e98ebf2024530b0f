package io.kurve.metaserver.tree;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Writes that are in the journal and not yet in the tree, and their encoding in a frame:
 *
 * <pre>
 * key length u16 | value length u16, or 0xFFFF for a deletion | key | value
 * </pre>
 */
final class Memtable {
  private static final char DELETION = 0xffff;

  /** A map entry, an Optional, two array headers, and about the key of a deletion. */
  private static final int ENTRY_HEAP_BYTES = 128;

  private final NavigableMap<byte[], Optional<byte[]>> writes =
      new TreeMap<>(Arrays::compareUnsigned);
  private Puts puts = Puts.NONE;

  /** What may make the tree larger. */
  record Puts(int count, long bytes) {
    static final Puts NONE = new Puts(0, 0);

    static Puts of(Map<byte[], Optional<byte[]>> writes) {
      Puts sum = NONE;
      for (Map.Entry<byte[], Optional<byte[]>> write : writes.entrySet()) {
        sum = sum.plus(of(write.getKey(), write.getValue()));
      }
      return sum;
    }

    private static Puts of(byte[] key, Optional<byte[]> value) {
      return value.isPresent() ? new Puts(1, bytesOf(key, value)) : NONE;
    }

    Puts plus(Puts other) {
      return new Puts(count + other.count, bytes + other.bytes);
    }

    private Puts minus(Puts other) {
      return new Puts(count - other.count, bytes - other.bytes);
    }
  }

  static int bytesOf(byte[] key, Optional<byte[]> value) {
    return Page.CELL_HEADER_BYTES + key.length + (value.isPresent() ? value.get().length : 0);
  }

  static byte[] encode(Map<byte[], Optional<byte[]>> writes) {
    ByteBuffer out =
        ByteBuffer.allocate(
            writes.entrySet().stream()
                .mapToInt(write -> bytesOf(write.getKey(), write.getValue()))
                .sum());
    writes.forEach((key, value) -> {
      out.putChar((char) key.length)
          .putChar(value.isPresent() ? (char) value.get().length : DELETION);
      out.put(key);
      value.ifPresent(out::put);
    });
    return out.array();
  }

  void replay(byte[] payload) {
    ByteBuffer in = ByteBuffer.wrap(payload);
    while (in.hasRemaining()) {
      byte[] key = new byte[in.getChar()];
      char length = in.getChar();
      Optional<byte[]> value =
          length == DELETION ? Optional.empty() : Optional.of(new byte[length]);
      in.get(key);
      value.ifPresent(in::get);
      write(key, value);
    }
  }

  void write(byte[] key, Optional<byte[]> value) {
    Optional<byte[]> earlier = writes.put(key, value);
    puts =
        puts.plus(Puts.of(key, value)).minus(earlier == null ? Puts.NONE : Puts.of(key, earlier));
  }

  NavigableMap<byte[], Optional<byte[]>> writes() {
    return writes;
  }

  long heapBytes() {
    return puts.bytes() + (long) writes.size() * ENTRY_HEAP_BYTES;
  }

  Puts puts() {
    return puts;
  }
}
