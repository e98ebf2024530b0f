package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.BitSet;

/** What the layers say about one slot, for the scrub. */
public final class SlotMasks {
  private SlotMasks() {}

  /** Adds the masks of a chunk and of its extents. A slot of extents has no masks of its own. */
  public static void hash(Layers layers, ChunkAddress slot, MessageDigest hash) {
    VolumeLayers volume = layers.volumes.get(slot.volume());
    ChunkLayers chunk = volume == null ? null : volume.chunks.get(slot.index());
    if (chunk == null) {
      return;
    }
    ByteBuffer out =
        ByteBuffer.allocate((1 + Pieces.PER_CHUNK + 4 * chunk.extents()) * Long.BYTES)
            .putLong(chunk.birth);
    for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
      out.putLong(chunk.base.get(piece));
    }
    chunk.forEachExtent((piece, extent) ->
        out.putInt(piece)
            .putInt(extent.place)
            .putLong(extent.birth)
            .putLong(extent.mask)
            .putLong(extent.data));
    hash.update(out.flip());
  }

  /**
   * The blocks of a slot that anything can still read. A free place in a slot of extents keeps its
   * old blocks. Walks all extents of the volume.
   */
  public static BitSet inUse(Layers layers, ChunkAddress slot) {
    if (!ExtentSlots.isOne(slot)) {
      BitSet all = new BitSet();
      all.set(0, Geometry.BLOCKS_PER_CHUNK);
      return all;
    }
    long[] masks = new long[Pieces.PER_CHUNK];
    VolumeLayers volume = layers.volumes.get(slot.volume());
    if (volume != null) {
      for (ChunkLayers chunk : volume.chunks.values()) {
        chunk.forEachExtent((_, extent) -> {
          if (extent.place != Extent.NO_PLACE && volume.slots.slotOf(extent.place).equals(slot)) {
            masks[extent.place % Pieces.PER_CHUNK] = extent.data;
          }
        });
      }
    }
    return BitSet.valueOf(masks);
  }
}
