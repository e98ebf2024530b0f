package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads what {@link Encoder} wrote. Every failure is BAD_STORE and names the object. */
final class Decoder {
  private final String key;
  private final ByteBuffer in;
  private final int version;

  Decoder(String key, byte[] content, ObjectKind kind) {
    this.key = key;
    this.in = ByteBuffer.wrap(content);
    if (int32() != ObjectKind.MAGIC) {
      throw damaged(key, "is not a backup object");
    }
    this.version = Byte.toUnsignedInt(bytes(1)[0]);
    if (version > ObjectKind.VERSION) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "object %s has backup format %d, and this release reads formats up to %d"
              .formatted(key, version, ObjectKind.VERSION),
          "use a newer release of Kurve");
    }
    if (version == 0 || bytes(1)[0] != kind.code) {
      throw damaged(key, "has a wrong header");
    }
  }

  /** Checks the hash first, so that a damaged version is not taken for a newer one. */
  static Decoder withHash(String key, byte[] content, ObjectKind kind) {
    int length = content.length - Sha256.BYTES;
    if (length < 0
        || !Sha256.hex(content, length)
            .equals(HexFormat.of().formatHex(content, length, content.length))) {
      throw damaged(key, "does not match its SHA-256 hash");
    }
    return new Decoder(key, Arrays.copyOf(content, length), kind);
  }

  static KurveException damaged(String key, String cause) {
    return new KurveException(
        ErrorCode.BAD_STORE,
        "object " + key + " " + cause,
        "put the object back from a copy of the bucket, or use another backup");
  }

  /** Whether the failure is about one object's content, and not about reaching the bucket. */
  static boolean isUnreadable(KurveException failure) {
    return failure.code() == ErrorCode.BAD_STORE || failure.code() == ErrorCode.UNSUPPORTED;
  }

  void require(boolean condition, String otherwise) {
    if (!condition) {
      throw damaged(key, otherwise);
    }
  }

  int version() {
    return version;
  }

  /** As {@link #rest}, without a copy. */
  ByteBuffer body() {
    return in.duplicate();
  }

  int int32() {
    return ByteBuffer.wrap(bytes(Integer.BYTES)).getInt();
  }

  long int64() {
    return ByteBuffer.wrap(bytes(Long.BYTES)).getLong();
  }

  long positiveInt64() {
    long value = int64();
    if (value < 1) {
      throw damaged(key, "has " + value + " in place of a positive number");
    }
    return value;
  }

  boolean flag() {
    return bytes(1)[0] != 0;
  }

  Instant time() {
    return Instant.ofEpochMilli(int64());
  }

  String text() {
    return new String(bytes(int32()), StandardCharsets.UTF_8);
  }

  String hex(int length) {
    return HexFormat.of().formatHex(bytes(length));
  }

  BackupId id() {
    return new BackupId(hex(BackupId.BYTES));
  }

  <T> Optional<T> optional(Supplier<T> reader) {
    return flag() ? Optional.of(reader.get()) : Optional.empty();
  }

  <T> List<T> list(Supplier<T> reader) {
    List<T> values = new ArrayList<>();
    for (int left = int32(); left > 0; left--) {
      values.add(reader.get());
    }
    return List.copyOf(values);
  }

  byte[] rest() {
    return bytes(in.remaining());
  }

  private byte[] bytes(int length) {
    if (length < 0 || length > in.remaining()) {
      throw damaged(key, "is truncated");
    }
    byte[] value = new byte[length];
    in.get(value);
    return value;
  }
}
