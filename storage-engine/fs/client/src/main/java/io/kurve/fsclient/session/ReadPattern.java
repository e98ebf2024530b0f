package io.kurve.fsclient.session;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

/** Tells whether a file is read sequentially, and which blocks to fetch ahead. */
public final class ReadPattern {
  /** The kernel sends several reads at once, and they overtake each other. */
  private static final long DISORDER_BYTES = 2 << 20;

  private static final long SEQUENTIAL_BYTES = 512 << 10;
  private static final long WINDOW_BYTES = 4L * BLOCK_BYTES;

  private long runStart;
  private long position;
  private long bytesInRun;
  private long nextBlock;

  public void note(long offset, int length) {
    if (offset < runStart || Math.abs(offset - position) > DISORDER_BYTES) {
      runStart = offset;
      position = offset;
      bytesInRun = 0;
      nextBlock = 0;
    }
    position = Math.max(position, offset + length);
    bytesInRun += length;
    nextBlock = Math.max(nextBlock, position / BLOCK_BYTES);
  }

  /** The window grows with the run, so that a short run wastes little. */
  public boolean wantsBlock(long fileSize) {
    long run = Math.min(bytesInRun, position - runStart);
    long until = Math.min(fileSize, position + Math.min(2 * run, WINDOW_BYTES));
    return run >= SEQUENTIAL_BYTES && position < fileSize && nextBlock * BLOCK_BYTES < until;
  }

  public long takeBlock() {
    return nextBlock++;
  }
}
