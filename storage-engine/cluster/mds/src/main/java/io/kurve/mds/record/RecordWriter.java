package io.kurve.mds.record;

import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.HostAndPort;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * Writes the fields of a record with a fixed layout, big-endian.
 *
 * <pre>
 *   number   4 or 8 bytes        instant   8 bytes, milliseconds since 1970
 *   flag     1 byte, 0 or 1      duration  8 bytes, milliseconds
 *   UUID     16 bytes            optional  flag, then the value if the flag is 1
 *   text     4 bytes length, then UTF-8
 *   list     4 bytes count, then the elements
 * </pre>
 */
public final class RecordWriter {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  public RecordWriter u8(int value) {
    out.write(value);
    return this;
  }

  public RecordWriter i32(int value) {
    for (int shift = 24; shift >= 0; shift -= 8) {
      out.write(value >>> shift);
    }
    return this;
  }

  public RecordWriter i64(long value) {
    for (int shift = 56; shift >= 0; shift -= 8) {
      out.write((int) (value >>> shift));
    }
    return this;
  }

  public RecordWriter flag(boolean value) {
    return u8(value ? 1 : 0);
  }

  public RecordWriter text(String value) {
    return bytes(value.getBytes(StandardCharsets.UTF_8));
  }

  /** With their number before them. */
  public RecordWriter bytes(byte[] value) {
    i32(value.length);
    return plain(value);
  }

  public RecordWriter plain(byte[] value) {
    out.write(value, 0, value.length);
    return this;
  }

  public RecordWriter uuid(UUID value) {
    return i64(value.getMostSignificantBits()).i64(value.getLeastSignificantBits());
  }

  public RecordWriter instant(Instant value) {
    return i64(value.toEpochMilli());
  }

  public <T> RecordWriter optional(Optional<T> value, BiConsumer<RecordWriter, T> write) {
    flag(value.isPresent());
    value.ifPresent(present -> write.accept(this, present));
    return this;
  }

  public <T> RecordWriter list(Collection<T> values, BiConsumer<RecordWriter, T> write) {
    i32(values.size());
    values.forEach(value -> write.accept(this, value));
    return this;
  }

  public RecordWriter duration(Duration value) {
    return i64(value.toMillis());
  }

  public RecordWriter copyset(CopysetKey key) {
    return i64(key.id().value()).i64(key.generation().value());
  }

  public RecordWriter replica(ReplicaId replica) {
    return i64(replica.chunkserver().value()).uuid(replica.store().value());
  }

  public RecordWriter address(HostAndPort address) {
    return text(address.host()).i32(address.port());
  }

  public byte[] toBytes() {
    return out.toByteArray();
  }
}
