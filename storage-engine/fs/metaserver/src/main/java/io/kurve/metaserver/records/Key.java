package io.kurve.metaserver.records;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A key of the store, or a prefix of keys. */
public record Key(ByteString content) {
  static Key of(byte[] bytes) {
    return new Key(ByteString.copyFrom(bytes));
  }

  public Key and(long... numbers) {
    ByteBuffer encoded = ByteBuffer.allocate(numbers.length * Long.BYTES);
    encoded.asLongBuffer().put(numbers);
    return and(ByteString.copyFrom(encoded));
  }

  public Key and(ByteString name) {
    return new Key(content.concat(name));
  }

  /** The number at that place after the table's code, from 0. */
  public long number(int index) {
    return ByteBuffer.wrap(bytes()).getLong(1 + index * Long.BYTES);
  }

  /** The next possible key. */
  public Key next() {
    return and(ByteString.copyFrom(new byte[1]));
  }

  /** The first key after all that have this prefix. */
  public Key end() {
    byte[] bytes = bytes();
    int last = bytes.length - 1;
    while (bytes[last] == (byte) 0xff) {
      last--;
    }
    bytes[last]++;
    return of(Arrays.copyOf(bytes, last + 1));
  }

  byte[] bytes() {
    return content.toByteArray();
  }
}
