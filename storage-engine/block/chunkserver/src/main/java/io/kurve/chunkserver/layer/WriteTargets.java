package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.List;

/** Where a write would go in the places that exist already. */
public final class WriteTargets {
  private WriteTargets() {}

  /** Pieces that need a new extent are left out. Changes nothing. */
  public static List<BlockRun> of(Layers layers, ChunkAddress address, int firstBlock, int count) {
    VolumeLayers volume = layers.volumes.get(address.volume());
    if (volume == null || !volume.usesExtents()) {
      return List.of(new BlockRun(address, firstBlock, count, 0));
    }
    ChunkView now = layers.view(volume, ChunkView.NOW, address.index());
    if (now.chunk() == null) {
      return List.of();
    }
    List<BlockRun> runs = new ArrayList<>();
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          int block = piece * Pieces.BLOCKS + Long.numberOfTrailingZeros(mask);
          PieceLayer layer = ChunkEditor.target(now, piece);
          if (layer == null) {
            runs.add(new BlockRun(address, block, Long.bitCount(mask), block - firstBlock));
          } else if (volume.placement().newBlocks(layer, mask) == 0) {
            // Without new blocks, placing the write takes nothing.
            PieceLayer placed = layer.with(layer.version(), volume.placement().write(layer, mask));
            runs.addAll(volume.slots.locate(placed, mask, block - firstBlock));
          }
        });
    return List.copyOf(runs);
  }
}
