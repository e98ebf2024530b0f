package io.kurve.fsclient.session;

import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;

import java.util.ArrayList;
import java.util.List;

/**
 * Finds the sequential runs among a file's reads. Runs are told apart by position, not by handle,
 * because threads share handles and the kernel reads a shared page through any of them.
 */
public final class ReadPattern {
  private static final int MAX_RUNS = 16;

  /** The kernel sends up to twice its read-ahead at once, and those reads overtake each other. */
  private static final long MAX_DISORDER_BYTES = 8 << 20;

  private static final long SEQUENTIAL_BYTES = 512 << 10;

  // The most recently continued comes first.
  private final List<Run> runs = new ArrayList<>();

  public Run note(long offset, int length) {
    Run run =
        runs.stream()
            .filter(known -> known.isContinuedBy(offset, length))
            .findFirst()
            .orElseGet(() -> new Run(offset));
    if (!runs.remove(run) && runs.size() == MAX_RUNS) {
      runs.removeLast();
    }
    runs.addFirst(run);
    run.position = Math.max(run.position, offset + length);
    run.bytes += length;
    run.nextBlock = Math.max(run.nextBlock, run.position / BLOCK_BYTES);
    return run;
  }

  void clear() {
    runs.clear();
  }

  /** One reader's progress, and the blocks to fetch ahead of it. */
  public static final class Run {
    private final long start;
    private long position;
    private long bytes;
    private long nextBlock;

    private Run(long start) {
      this.start = start;
      this.position = start;
    }

    /** The tolerance grows with the run, so that small random reads form none. */
    private boolean isContinuedBy(long offset, int length) {
      long tolerance = Math.min(bytes + 2L * length, MAX_DISORDER_BYTES);
      return offset >= start && Math.abs(offset - position) <= tolerance;
    }

    /** The window grows with the run, so that a short run wastes little. */
    public boolean wantsBlock(long fileSize, long maxWindowBytes) {
      long length = Math.min(bytes, position - start);
      long until = Math.min(fileSize, position + Math.min(4 * length, maxWindowBytes));
      return length >= SEQUENTIAL_BYTES && position < fileSize && nextBlock * BLOCK_BYTES < until;
    }

    public long takeBlock() {
      return nextBlock++;
    }
  }
}
