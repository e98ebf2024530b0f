package io.kurve.chunkserver.service;

import io.kurve.chunkserver.store.StoredLayers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/**
 * The entries of a checkpoint's layers as one sequence of bytes, which neither side holds whole.
 */
final class LayerPages {
  private final NavigableMap<Long, StoredLayers> received;

  /** The start of an entry that the next page continues. */
  private ByteBuffer rest = ByteBuffer.allocate(0);

  private long receivedBytes;

  /** The entry of one chunk, which is encoded only when a page needs it. */
  record Change(StoredLayers old, StoredLayers now, int bytes) {}

  /**
   * @param base the layers that the received entries change
   */
  LayerPages(List<StoredLayers> base) {
    received = StoredLayers.byChunk(base);
  }

  /** What turns the base into the current layers, in order of chunk id. */
  static List<Change> changes(List<StoredLayers> base, List<StoredLayers> current) {
    Map<Long, StoredLayers> before = StoredLayers.byChunk(base);
    NavigableMap<Long, StoredLayers> after = StoredLayers.byChunk(current);
    before.keySet().forEach(chunk -> after.computeIfAbsent(chunk, StoredLayers::none));
    List<Change> changes = new ArrayList<>();
    after.forEach((chunk, now) -> {
      StoredLayers old = before.getOrDefault(chunk, StoredLayers.none(chunk));
      if (!now.equals(old)) {
        changes.add(new Change(old, now, now.entryBytesSince(old)));
      }
    });
    return changes;
  }

  static ByteBuffer slice(List<Change> changes, int from, int to) {
    ByteBuffer out = ByteBuffer.allocate(to - from);
    int start = 0;
    for (Change change : changes) {
      int first = Math.max(from, start);
      int end = Math.min(to, start + change.bytes());
      if (first < end) {
        out.put(change.now().entrySince(change.old()), first - start, end - first);
      }
      start += change.bytes();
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
