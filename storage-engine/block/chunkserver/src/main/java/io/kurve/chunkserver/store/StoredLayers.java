package io.kurve.chunkserver.store;

import io.kurve.core.checksum.BlockChecksum;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The layers of one chunk, as arrays that are opaque to the store. Nobody changes an array, so a
 * replica and its checkpoints hold each layer only once.
 *
 * <p>An entry describes the layers by their difference from an earlier version, which may be empty.
 *
 * <pre>
 *    0  u32 bytes of this entry from 4 on
 *    4  0xffffffff, which starts no other entry of an image or a delta
 *    8  chunk id
 *   16  u32 layers kept from the start, u32 layers kept from the end
 *   24  the layers between them, each: u32 length, bytes
 *       u32 CRC32C of all before it
 * </pre>
 */
public final class StoredLayers {
  private static final int MARKER = -1;
  private static final int FIXED_BYTES = 28;
  private static final byte[][] NO_LAYERS = {};

  /** An array's header and padding, and references from the replica and two checkpoints. */
  private static final int HEAP_BYTES_PER_LAYER = 28;

  private final long chunk;
  private final byte[][] layers;
  private final int entryBytes;

  private StoredLayers(long chunk, byte[][] layers) {
    this.chunk = chunk;
    this.layers = layers;
    this.entryBytes = layers.length == 0 ? 0 : sizeOfEntry(layers, 0, layers.length);
  }

  public static StoredLayers none(long chunk) {
    return new StoredLayers(chunk, NO_LAYERS);
  }

  public static NavigableMap<Long, StoredLayers> byChunk(List<StoredLayers> all) {
    NavigableMap<Long, StoredLayers> byChunk = new TreeMap<>();
    all.forEach(one -> byChunk.put(one.chunk, one));
    return byChunk;
  }

  public long chunk() {
    return chunk;
  }

  public int count() {
    return layers.length;
  }

  /** Not a copy. */
  public byte[] get(int position) {
    return layers[position];
  }

  /** Replaces the layers from one position up to another, which is excluded. */
  public StoredLayers replace(int from, int to, List<byte[]> replacement) {
    byte[][] next = Arrays.copyOf(layers, layers.length - (to - from) + replacement.size());
    for (int n = 0; n < replacement.size(); n++) {
      next[from + n] = replacement.get(n);
    }
    System.arraycopy(layers, to, next, from + replacement.size(), layers.length - to);
    return new StoredLayers(chunk, next);
  }

  /** Equal layers, in the other's arrays wherever those have the same content. */
  public StoredLayers sharing(StoredLayers other) {
    Map<ByteBuffer, byte[]> known = new HashMap<>();
    for (byte[] layer : other.layers) {
      known.put(ByteBuffer.wrap(layer), layer);
    }
    byte[][] shared = new byte[layers.length][];
    Arrays.setAll(shared, n -> known.getOrDefault(ByteBuffer.wrap(layers[n]), layers[n]));
    return new StoredLayers(chunk, shared);
  }

  /** What the layers take in an image. */
  public int entryBytes() {
    return entryBytes;
  }

  /** Writes replace the last layer, so two checkpoints may each hold an older version of it. */
  public long heapBytes() {
    return layers.length == 0
        ? 0
        : entryBytes
            + (layers.length + 2L) * HEAP_BYTES_PER_LAYER
            + 2L * layers[layers.length - 1].length;
  }

  private static int sizeOfEntry(byte[][] layers, int from, int to) {
    int bytes = FIXED_BYTES;
    for (int n = from; n < to; n++) {
      bytes += Integer.BYTES + layers[n].length;
    }
    return bytes;
  }

  /** The entry that needs no earlier version. */
  public byte[] entry() {
    return entrySince(none(chunk));
  }

  public int entryBytesSince(StoredLayers old) {
    Unchanged unchanged = unchangedSince(old);
    return sizeOfEntry(layers, unchanged.front(), count() - unchanged.back());
  }

  /** The numbers of layers at each end that an earlier version has too. */
  private record Unchanged(int front, int back) {}

  private Unchanged unchangedSince(StoredLayers old) {
    int common = Math.min(count(), old.count());
    int front = 0;
    while (front < common && Arrays.equals(get(front), old.get(front))) {
      front++;
    }
    int back = 0;
    while (front + back < common
        && Arrays.equals(get(count() - 1 - back), old.get(old.count() - 1 - back))) {
      back++;
    }
    return new Unchanged(front, back);
  }

  public byte[] entrySince(StoredLayers old) {
    Unchanged unchanged = unchangedSince(old);
    int front = unchanged.front();
    int back = unchanged.back();
    ByteBuffer out = ByteBuffer.allocate(sizeOfEntry(layers, front, count() - back));
    out.putInt(out.capacity() - Integer.BYTES)
        .putInt(MARKER)
        .putLong(chunk)
        .putInt(front)
        .putInt(back);
    for (int n = front; n < count() - back; n++) {
      out.putInt(layers[n].length).put(layers[n]);
    }
    return out.putInt(BlockChecksum.of(out.slice(0, out.position()))).array();
  }

  static boolean isEntry(byte[] entry) {
    return entry.length >= FIXED_BYTES && ByteBuffer.wrap(entry).getInt(Integer.BYTES) == MARKER;
  }

  /**
   * @param byChunk the layers of a copyset, which this changes
   * @throws IllegalArgumentException if the entry is damaged or does not fit those layers
   */
  public static void apply(byte[] entry, Map<Long, StoredLayers> byChunk) {
    ByteBuffer in = ByteBuffer.wrap(entry);
    int body = entry.length - Integer.BYTES;
    if (!isEntry(entry) || in.getInt(body) != BlockChecksum.of(in.slice(0, body))) {
      throw new IllegalArgumentException("the layers of a chunk do not match their checksum");
    }
    long chunk = in.position(2 * Integer.BYTES).getLong();
    StoredLayers old = byChunk.getOrDefault(chunk, none(chunk));
    int front = atMost(in.getInt(), old.count());
    int back = atMost(in.getInt(), old.count() - front);
    List<byte[]> between = new ArrayList<>();
    while (in.position() < body) {
      int length = in.getInt();
      byte[] layer = new byte[atMost(length, body - in.position())];
      in.get(layer);
      between.add(layer);
    }
    StoredLayers now = old.replace(front, old.count() - back, between);
    if (now.count() == 0) {
      byChunk.remove(chunk);
    } else {
      byChunk.put(chunk, now);
    }
  }

  private static int atMost(int number, int limit) {
    if (number < 0 || number > limit) {
      throw new IllegalArgumentException(
          "the layers of a chunk count " + number + " of at most " + limit);
    }
    return number;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof StoredLayers that
        && chunk == that.chunk
        && Arrays.deepEquals(layers, that.layers);
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(chunk) + Arrays.deepHashCode(layers);
  }

  @Override
  public String toString() {
    return layers.length + " layers of chunk " + chunk;
  }
}
