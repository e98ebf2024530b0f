package io.kurve.dist.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What the kernel has finished on a block device. */
final class Written {
  private static final int READS = 0;
  private static final int WRITES = 4;
  private static final int SECTORS_WRITTEN = 6;
  private final Path stat;

  Written(String device) {
    this.stat = Path.of("/sys/block", Path.of(device).getFileName().toString(), "stat");
  }

  long sectors() throws IOException {
    return number(SECTORS_WRITTEN);
  }

  /** Reads and writes that have ended. */
  long requests() throws IOException {
    return number(READS) + number(WRITES);
  }

  private long number(int field) throws IOException {
    return Long.parseLong(Files.readString(stat).strip().split("\\s+")[field]);
  }

  void awaitProgress() throws Exception {
    // What was in flight may still end: only more than a full queue is progress.
    long enough = sectors() + 64 * 8;
    Deadline.await("more is written to " + stat, () -> sectors() > enough);
  }
}
