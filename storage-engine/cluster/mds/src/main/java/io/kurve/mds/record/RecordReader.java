package io.kurve.mds.record;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.HostAndPort;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/** Reads what {@link RecordWriter} wrote. Too few bytes cause a BufferUnderflowException. */
public final class RecordReader {
  private final ByteBuffer in;

  public RecordReader(ByteBuffer in) {
    this.in = in;
  }

  public int u8() {
    return in.get() & 0xff;
  }

  public int i32() {
    return in.getInt();
  }

  public long i64() {
    return in.getLong();
  }

  public boolean flag() {
    return u8() != 0;
  }

  public String text() {
    return new String(bytes(), StandardCharsets.UTF_8);
  }

  public byte[] bytes() {
    byte[] value = new byte[boundedCount()];
    in.get(value);
    return value;
  }

  public UUID uuid() {
    return new UUID(i64(), i64());
  }

  public Instant instant() {
    return Instant.ofEpochMilli(i64());
  }

  public <T> Optional<T> optional(Function<RecordReader, T> read) {
    return flag() ? Optional.of(read.apply(this)) : Optional.empty();
  }

  public <T> List<T> list(Function<RecordReader, T> read) {
    int count = boundedCount();
    List<T> values = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      values.add(read.apply(this));
    }
    return values;
  }

  public Duration duration() {
    return Duration.ofMillis(i64());
  }

  public CopysetKey copyset() {
    return new CopysetKey(new CopysetId(i64()), new CopysetGeneration(i64()));
  }

  public ReplicaId replica() {
    return new ReplicaId(new ChunkserverId(i64()), new StoreId(uuid()));
  }

  public HostAndPort address() {
    return new HostAndPort(text(), i32());
  }

  public <K extends Comparable<K>, V> NavigableMap<K, V> map(
      Function<RecordReader, K> key, Function<RecordReader, V> value) {
    NavigableMap<K, V> map = new TreeMap<>();
    list(in -> Map.entry(key.apply(in), value.apply(in)))
        .forEach(entry -> map.put(entry.getKey(), entry.getValue()));
    return map;
  }

  byte[] rest() {
    byte[] value = new byte[in.remaining()];
    in.get(value);
    return value;
  }

  public int remaining() {
    return in.remaining();
  }

  /** Nothing counted is smaller than a byte, so a count above what is left is damage. */
  private int boundedCount() {
    int count = i32();
    if (count < 0 || count > in.remaining()) {
      throw new BufferUnderflowException();
    }
    return count;
  }
}
