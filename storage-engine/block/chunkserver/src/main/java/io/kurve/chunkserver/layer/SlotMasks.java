package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.BitSet;
import java.util.List;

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
    List<PieceLayer> sparse = layers.dense ? List.of() : chunk.piecesInOrderOfFormat2();
    ByteBuffer out =
        ByteBuffer.allocate((1 + Pieces.PER_CHUNK + 4 * sparse.size()) * Long.BYTES)
            .putLong(chunk.birth);
    for (int piece = 0; piece < Pieces.PER_CHUNK; piece++) {
      out.putLong(chunk.base.get(piece));
    }
    for (PieceLayer layer : sparse) {
      out.putInt(layer.piece())
          .putInt(layer.extents().getFirst().placeInPieces())
          .putLong(layer.birth())
          .putLong(layer.mask())
          .putLong(layer.data());
    }
    hash.update(out.flip());
    if (layers.dense) {
      hash.update(chunk.stored.entry());
    }
  }

  /**
   * The blocks of a slot that anything can still read. A free place in a slot of extents keeps its
   * old blocks. In format 2, walks all extents of the volume.
   */
  public static BitSet inUse(Layers layers, ChunkAddress slot) {
    if (!ExtentSlots.isOne(slot)) {
      BitSet all = new BitSet();
      all.set(0, Geometry.BLOCKS_PER_CHUNK);
      return all;
    }
    VolumeLayers volume = layers.volumes.get(slot.volume());
    BitSet used = new BitSet();
    if (volume == null) {
      return used;
    }
    if (layers.dense) {
      return volume.slots.taken(slot);
    }
    volume.chunks.values().stream()
        .flatMap(chunk -> chunk.pieces().stream())
        .flatMap(layer -> volume.slots.locate(layer, Pieces.ALL, 0).stream())
        .filter(run -> run.slot().equals(slot))
        .forEach(run -> used.set(run.firstBlock(), run.firstBlock() + run.count()));
    return used;
  }
}
