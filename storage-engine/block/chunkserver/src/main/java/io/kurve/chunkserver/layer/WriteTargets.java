package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;
import java.util.ArrayList;
import java.util.List;

/** Where a write would go in the places that exist already. */
public final class WriteTargets {
  private WriteTargets() {}

  /** Blocks that need a new extent are left out. Changes nothing. */
  public static List<BlockRun> of(Layers layers, ChunkAddress address, int firstBlock, int count) {
    VolumeLayers volume = layers.volumes.get(address.volume());
    if (volume == null || (volume.snapshots.isEmpty() && volume.extents() == 0)) {
      return List.of(new BlockRun(address, firstBlock, count, 0));
    }
    ChunkView now = layers.view(volume, ChunkView.NOW, address.index());
    ChunkLayers chunk = now.chunk();
    List<BlockRun> runs = new ArrayList<>();
    Pieces.split(
        firstBlock,
        count,
        (piece, mask) -> {
          if (chunk == null || ChunkEditor.target(now, piece) == ChunkEditor.Target.NEW_EXTENT) {
            return;
          }
          int inPiece = Long.numberOfTrailingZeros(mask);
          int block = piece * Pieces.BLOCKS + inPiece;
          int blocks = Long.bitCount(mask);
          Extent top = chunk.top(piece);
          if (top == null) {
            runs.add(new BlockRun(address, block, blocks, block - firstBlock));
          } else if (top.place != Extent.NO_PLACE) {
            runs.add(
                new BlockRun(
                    volume.slots.slotOf(top.place),
                    ExtentSlots.firstBlockOf(top.place) + inPiece,
                    blocks,
                    block - firstBlock));
          }
        });
    return runs;
  }
}
