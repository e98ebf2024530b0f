package io.kurve.backup;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;

/** Writes the fields of one object, big-endian. */
final class Encoder {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  Encoder(ObjectKind kind) {
    this(kind, kind.version);
  }

  Encoder(ObjectKind kind, int version) {
    int32(ObjectKind.MAGIC);
    out.write(version);
    out.write(kind.code);
  }

  Encoder int32(int value) {
    return bytes(ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
  }

  Encoder int64(long value) {
    return bytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  Encoder flag(boolean value) {
    out.write(value ? 1 : 0);
    return this;
  }

  Encoder time(Instant value) {
    return int64(value.toEpochMilli());
  }

  Encoder text(String value) {
    byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
    return int32(utf8.length).bytes(utf8);
  }

  Encoder hex(String digits) {
    return bytes(HexFormat.of().parseHex(digits));
  }

  Encoder id(BackupId id) {
    return hex(id.value());
  }

  <T> Encoder optional(Optional<T> value, Consumer<T> writer) {
    flag(value.isPresent());
    value.ifPresent(writer);
    return this;
  }

  <T> Encoder list(Collection<T> values, Consumer<T> writer) {
    int32(values.size());
    values.forEach(writer);
    return this;
  }

  Encoder bytes(byte[] value) {
    out.writeBytes(value);
    return this;
  }

  byte[] toBytes() {
    return out.toByteArray();
  }

  /** For an object whose hash no other object records. */
  byte[] toBytesWithHash() {
    return hex(Sha256.hex(toBytes())).toBytes();
  }
}
