package io.kurve.chunkserver.service;

import io.kurve.chunkserver.store.StoredLayers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The entries of a checkpoint's layers as one sequence of bytes, which neither side holds whole.
 */
final class LayerPages {
  private final NavigableMap<Long, StoredLayers> received = new TreeMap<>();

  /** The start of an entry that the next page continues. */
  private ByteBuffer rest = ByteBuffer.allocate(0);

  private long receivedBytes;

  static ByteBuffer slice(List<StoredLayers> all, int from, int to) {
    ByteBuffer out = ByteBuffer.allocate(to - from);
    int start = 0;
    for (StoredLayers layers : all) {
      int first = Math.max(from, start);
      int end = Math.min(to, start + layers.entryBytes());
      if (first < end) {
        out.put(layers.entry(), first - start, end - first);
      }
      start += layers.entryBytes();
    }
    return out.flip();
  }

  void add(ByteBuffer slice) {
    receivedBytes += slice.remaining();
    rest = ByteBuffer.allocate(rest.remaining() + slice.remaining()).put(rest).put(slice).flip();
    while (rest.remaining() >= Integer.BYTES) {
      long length = Integer.BYTES + Integer.toUnsignedLong(rest.getInt(rest.position()));
      if (length > rest.remaining()) {
        return;
      }
      byte[] entry = new byte[(int) length];
      rest.get(entry);
      StoredLayers.apply(entry, received);
    }
  }

  long receivedBytes() {
    return receivedBytes;
  }

  List<StoredLayers> finish() {
    if (rest.hasRemaining()) {
      throw new IllegalArgumentException("the last page ends inside the layers of a chunk");
    }
    return List.copyOf(received.values());
  }
}
