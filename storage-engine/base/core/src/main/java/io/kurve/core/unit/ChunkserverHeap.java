package io.kurve.core.unit;

/**
 * A chunkserver keeps every chunk and extent of its disk on the heap, so the heap follows the disk.
 */
public final class ChunkserverHeap {
  public static final long BASE_BYTES = 640L << 20;

  /** The heap that one slot's objects take, including the lists of its layers. */
  public static final int BYTES_PER_SLOT = 600;

  /** A byte of encoded chunks and extents is on the heap as objects and in two checkpoints. */
  public static final int BYTES_PER_LAYER_BYTE = 4;

  private static final long BYTES_PER_TIB = 128L << 20;

  /** For requests, log entries and the collector. */
  private static final long WORKING_BYTES = 480L << 20;

  private ChunkserverHeap() {}

  /** The default. The image's launcher has the same formula. */
  public static long bytesFor(long diskBytes) {
    return BASE_BYTES + (diskBytes >> 40) * BYTES_PER_TIB;
  }

  /** The part of a heap that chunks and extents may take. */
  public static long metadataBytes(long heapBytes) {
    return Math.max(heapBytes / 4, heapBytes - WORKING_BYTES);
  }
}
