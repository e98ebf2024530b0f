package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.SlotStore.CopysetControl;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one checkpoint changes in a {@link ControlImage}: an entry for each changed copyset.
 *
 * <pre>
 *    0  u32 bytes of this entry from 4 on
 *    4  copyset id, generation
 *   20  a {@link ByteDelta} of the copyset's entry in the image; nothing if the copyset is removed
 * </pre>
 *
 * <p>The entries of the copyset's changed {@link StoredLayers} follow.
 */
final class ControlDelta {
  private static final int FIXED_BYTES = 20;
  private static final byte[] NOTHING = {};

  private ControlDelta() {}

  /** The entries; empty if they would take more than so many bytes. */
  static Optional<List<byte[]>> between(ControlImage old, ControlImage now, long mostBytes) {
    List<byte[]> entries = new ArrayList<>();
    for (CopysetKey copyset : old.controls().keySet()) {
      if (!now.controls().containsKey(copyset)) {
        entries.add(entry(copyset, NOTHING));
      }
    }
    long bytes = (long) entries.size() * FIXED_BYTES;
    for (CopysetControl control : now.controls().values()) {
      CopysetControl before = old.controls().get(control.copyset());
      if (bytes <= mostBytes && !control.equals(before)) {
        byte[] oldBytes = before == null ? NOTHING : ControlImage.encode(before);
        entries.add(
            entry(control.copyset(), ByteDelta.between(oldBytes, ControlImage.encode(control))));
        bytes += entries.getLast().length;
        List<StoredLayers> oldLayers = before == null ? List.of() : before.layers();
        bytes += addLayers(entries, oldLayers, control.layers(), mostBytes - bytes);
      }
    }
    return bytes <= mostBytes ? Optional.of(entries) : Optional.empty();
  }

  /** Returns the bytes added. Stops early once they exceed the limit. */
  private static long addLayers(
      List<byte[]> entries, List<StoredLayers> old, List<StoredLayers> now, long maxBytes) {
    Map<Long, StoredLayers> before = StoredLayers.byChunk(old);
    Map<Long, StoredLayers> after = StoredLayers.byChunk(now);
    before.keySet().forEach(chunk -> after.putIfAbsent(chunk, StoredLayers.none(chunk)));
    long bytes = 0;
    for (StoredLayers layers : after.values()) {
      StoredLayers earlier = before.getOrDefault(layers.chunk(), StoredLayers.none(layers.chunk()));
      if (bytes <= maxBytes && !layers.equals(earlier)) {
        entries.add(layers.entrySince(earlier));
        bytes += entries.getLast().length;
      }
    }
    return bytes;
  }

  private static byte[] entry(CopysetKey copyset, byte[] delta) {
    return ByteBuffer.allocate(FIXED_BYTES + delta.length)
        .putInt(FIXED_BYTES - Integer.BYTES + delta.length)
        .putLong(copyset.id().value())
        .putLong(copyset.generation().value())
        .put(delta)
        .array();
  }

  /**
   * @param image the encoded entries of an image, which this changes
   * @return the entry's copyset
   * @throws IllegalArgumentException if the entry does not fit the image
   */
  static CopysetKey apply(byte[] entry, Map<CopysetKey, byte[]> image) {
    if (entry.length < FIXED_BYTES) {
      throw new IllegalArgumentException("an entry of a delta is truncated");
    }
    ByteBuffer in = ByteBuffer.wrap(entry).position(Integer.BYTES);
    CopysetKey copyset =
        new CopysetKey(new CopysetId(in.getLong()), new CopysetGeneration(in.getLong()));
    if (in.hasRemaining()) {
      image.put(copyset, ByteDelta.apply(image.getOrDefault(copyset, NOTHING), in));
    } else {
      image.remove(copyset);
    }
    return copyset;
  }
}
