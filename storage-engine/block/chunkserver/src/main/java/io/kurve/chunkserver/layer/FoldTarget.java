package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;

/**
 * An extent that no snapshot separates from what lies below, in one version.
 *
 * @param copied the blocks that the fold must carry; none if the fold moves no data
 */
public record FoldTarget(ChunkAddress chunk, int piece, long birth, int version, long copied) {}
