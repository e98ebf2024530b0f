package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;

/**
 * A piece in one layer and one version, which the leader wants to fold or repack.
 *
 * @param copied the blocks that the command must carry; none if it moves no data
 */
public record FoldTarget(ChunkAddress chunk, int piece, long birth, int version, long copied) {
  static FoldTarget of(ChunkLayers chunk, PieceLayer layer, long copied) {
    return new FoldTarget(chunk.address, layer.piece(), layer.birth(), layer.version(), copied);
  }
}
