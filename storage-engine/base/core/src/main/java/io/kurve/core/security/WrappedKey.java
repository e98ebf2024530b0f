package io.kurve.core.security;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.UUID;

/**
 * A {@link DataKey} that is encrypted by one version of a master key, and so may be stored.
 *
 * <pre>
 *   format u8 (1)   name: length u8, ASCII   version i32   id 2 x i64   ciphertext: length u16, bytes
 * </pre>
 *
 * Numbers are big-endian. The record, command or object that holds these bytes has the checksum.
 *
 * @param id identifies the data key: clones share it, and rotation keeps it
 */
public record WrappedKey(MasterKeyName masterKey, int version, UUID id, Bytes ciphertext) {
  private static final byte FORMAT = 1;
  private static final int MAX_CIPHERTEXT_BYTES = 1024;

  public WrappedKey {
    if (version < 1 || ciphertext.size() == 0 || ciphertext.size() > MAX_CIPHERTEXT_BYTES) {
      throw new IllegalArgumentException(
          "a wrapped key can't have version " + version + " and " + ciphertext);
    }
  }

  /**
   * @throws IllegalArgumentException unless the bytes are exactly one wrapped key
   */
  public static WrappedKey parse(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    WrappedKey key = read(in);
    if (in.hasRemaining()) {
      throw new IllegalArgumentException(in.remaining() + " bytes follow a wrapped key");
    }
    return key;
  }

  /**
   * Reads one wrapped key, and leaves the buffer's position after it.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   */
  public static WrappedKey read(ByteBuffer in) {
    try {
      byte format = in.get();
      if (format != FORMAT) {
        throw new IllegalArgumentException("a wrapped key has the unknown format " + format);
      }
      byte[] name = take(in, Byte.toUnsignedInt(in.get()));
      return new WrappedKey(
          new MasterKeyName(new String(name, StandardCharsets.US_ASCII)),
          in.getInt(),
          new UUID(in.getLong(), in.getLong()),
          Bytes.copyOf(take(in, Short.toUnsignedInt(in.getShort()))));
    } catch (BufferUnderflowException truncated) {
      throw new IllegalArgumentException("a wrapped key is truncated", truncated);
    }
  }

  private static byte[] take(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  /** The same key, for a copy of its master key that has another name. */
  public WrappedKey under(MasterKeyName otherName) {
    return new WrappedKey(otherName, version, id, ciphertext);
  }

  /** One word, for labels and text files. */
  public String toText() {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(toBytes());
  }

  /**
   * @throws KurveException BAD_STORE unless the text is from {@link #toText}
   */
  public static WrappedKey parseText(String text) {
    try {
      return parse(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException malformed) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "a stored wrapped key is unreadable: " + malformed.getMessage(),
          "use another copy, or the release that wrote it",
          malformed);
    }
  }

  public byte[] toBytes() {
    byte[] name = masterKey.value().getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.allocate(
            2 + name.length + Integer.BYTES + 2 * Long.BYTES + Short.BYTES + ciphertext.size())
        .put(FORMAT)
        .put((byte) name.length)
        .put(name)
        .putInt(version)
        .putLong(id.getMostSignificantBits())
        .putLong(id.getLeastSignificantBits())
        .putShort((short) ciphertext.size())
        .put(ciphertext.view())
        .array();
  }
}
