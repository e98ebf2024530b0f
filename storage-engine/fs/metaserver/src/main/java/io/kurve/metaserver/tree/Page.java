package io.kurve.metaserver.tree;

import io.kurve.metaserver.store.KeyValue;
import io.kurve.metaserver.store.Transaction;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * An immutable node of the tree.
 *
 * <pre>
 * page: level u16 | cells u16 | cell ... | zeros
 * cell: key length u16 | value length u16 | key | value
 * </pre>
 *
 * Leaves have level 0. A cell of an inner page has the lowest key below a child, and the child's
 * {@link PageRef} as its value.
 */
final class Page {
  static final int BYTES = 16 << 10;
  private static final int HEADER_BYTES = 4;
  static final int CELL_HEADER_BYTES = 4;
  static final int CAPACITY_BYTES = BYTES - HEADER_BYTES;

  private final byte[] bytes;
  private final char[] offsets;

  /** The bytes must be well-formed. */
  Page(byte[] bytes) {
    this.bytes = bytes;
    this.offsets = new char[unsignedShort(2)];
    int offset = HEADER_BYTES;
    for (int cell = 0; cell < offsets.length; cell++) {
      offsets[cell] = (char) offset;
      offset += CELL_HEADER_BYTES + unsignedShort(offset) + unsignedShort(offset + 2);
    }
  }

  /** Empty if a cell leaves the page, or an inner cell has no child. */
  static Optional<Page> decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int minValueBytes = in.getChar() == 0 ? 0 : PageRef.BYTES;
    for (int cells = in.getChar(); cells > 0; cells--) {
      if (in.remaining() < CELL_HEADER_BYTES) {
        return Optional.empty();
      }
      int keyBytes = in.getChar();
      int valueBytes = in.getChar();
      if (valueBytes < minValueBytes || keyBytes + valueBytes > in.remaining()) {
        return Optional.empty();
      }
      in.position(in.position() + keyBytes + valueBytes);
    }
    return Optional.of(new Page(bytes));
  }

  static Page of(int level, List<Transaction.Entry> cells) {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putChar((char) level).putChar((char) cells.size());
    for (Transaction.Entry cell : cells) {
      out.putChar((char) cell.key().length).putChar((char) cell.value().length);
      out.put(cell.key()).put(cell.value());
    }
    return new Page(out.array());
  }

  static int bytesOf(Transaction.Entry cell) {
    return CELL_HEADER_BYTES + cell.key().length + cell.value().length;
  }

  byte[] bytes() {
    return bytes;
  }

  int heapBytes() {
    return BYTES + offsets.length * Character.BYTES;
  }

  int level() {
    return unsignedShort(0);
  }

  int size() {
    return offsets.length;
  }

  byte[] key(int cell) {
    return Arrays.copyOfRange(bytes, keyStart(cell), keyEnd(cell));
  }

  byte[] value(int cell) {
    int start = keyEnd(cell);
    return Arrays.copyOfRange(bytes, start, start + unsignedShort(offsets[cell] + 2));
  }

  Transaction.Entry cell(int cell) {
    return new KeyValue(key(cell), value(cell));
  }

  List<Transaction.Entry> cells() {
    return IntStream.range(0, size()).mapToObj(this::cell).toList();
  }

  PageRef child(int cell) {
    return PageRef.read(ByteBuffer.wrap(bytes, keyEnd(cell), PageRef.BYTES));
  }

  /** As {@link Arrays#binarySearch(int[], int)}. */
  int search(byte[] key) {
    int low = 0;
    int high = size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order =
          Arrays.compareUnsigned(bytes, keyStart(middle), keyEnd(middle), key, 0, key.length);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** The cell whose child has the key, or would have it. */
  int route(byte[] key) {
    int found = search(key);
    return found >= 0 ? found : Math.max(0, -found - 2);
  }

  private int keyStart(int cell) {
    return offsets[cell] + CELL_HEADER_BYTES;
  }

  private int keyEnd(int cell) {
    return keyStart(cell) + unsignedShort(offsets[cell]);
  }

  private int unsignedShort(int offset) {
    return (bytes[offset] & 0xff) << 8 | (bytes[offset + 1] & 0xff);
  }
}
