package io.kurve.linux.posix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this process able to serve the writes by which the kernel frees memory: it must not wait
 * for memory that only those writes free.
 *
 * <p>To be called first of all on the main thread: the flusher mark is a thread's, and passes to
 * the threads that it starts. The JVM's own threads, started before, stay without it.
 */
public final class ProcessProtection {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessProtection.class);
  private static final Path OOM_SCORE = Path.of("/proc/self/oom_score_adj");

  /** When the kernel may kill this process to free memory. */
  public enum OomKill {
    /** Not even with the rest of its cgroup, under {@code memory.oom.group}. */
    NEVER(-1000),
    /** A cgroup at its limit hangs if none of its processes can be killed. */
    LAST_RESORT(-999);

    private final int scoreAdjustment;

    OomKill(int scoreAdjustment) {
      this.scoreAdjustment = scoreAdjustment;
    }
  }

  private final Posix posix;

  public ProcessProtection(Posix posix) {
    this.posix = posix;
  }

  /** Each step where it is allowed; a line in the log where not. */
  public void apply(OomKill oomKill) {
    try {
      posix.becomeIoFlusher();
    } catch (PosixException e) {
      LOG.warn(
          "running without PR_SET_IO_FLUSHER, so memory reclaim may wait for this host's"
              + " own devices ({}): needs CAP_SYS_RESOURCE",
          e.getMessage());
    }
    try {
      posix.lockMemory();
    } catch (PosixException e) {
      LOG.warn("running without locked memory ({}): needs CAP_IPC_LOCK", e.getMessage());
    }
    try {
      Files.writeString(OOM_SCORE, Integer.toString(oomKill.scoreAdjustment));
    } catch (IOException e) {
      LOG.warn(
          "the kernel may kill this process when memory is short ({}): needs CAP_SYS_RESOURCE",
          e.getMessage());
    }
  }
}
