package io.kurve.chunkserver.layer;

import io.kurve.core.data.ChunkAddress;

/**
 * Consecutive blocks of a slot that a read needs.
 *
 * @param position of the first block in the read's result
 */
public record BlockRun(ChunkAddress slot, int firstBlock, int count, int position) {}
