package io.kurve.cli.command;

import io.kurve.backup.spi.Progress;
import io.kurve.cli.output.Console;
import io.kurve.core.unit.ByteSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Prints a transfer's progress: at its start, at its end, and every two seconds in between. */
final class TransferProgress implements Progress {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  private final Console console;
  private final String activity;
  private long printedAtNanos;
  private long printedBytes = -1;

  TransferProgress(Console console, String activity) {
    this.console = console;
    this.activity = activity;
  }

  @Override
  public synchronized void started(long doneBytes, long totalBytes) {
    if (doneBytes > 0) {
      console.progress(activity + ": resuming an interrupted run");
    } else if (printedBytes >= 0) {
      console.progress(activity + ": continuing with the next part");
    }
    printedBytes = -1;
    advanced(doneBytes, totalBytes);
  }

  @Override
  public synchronized void advanced(long doneBytes, long totalBytes) {
    long now = System.nanoTime();
    boolean due =
        printedBytes < 0 || doneBytes == totalBytes || now - printedAtNanos >= INTERVAL_NANOS;
    if (due && doneBytes > printedBytes) {
      printedAtNanos = now;
      printedBytes = doneBytes;
      // The operator reads the figures from the end of this line.
      console.progress(
          "%s: %s of %s (%d %%)"
              .formatted(
                  activity,
                  new ByteSize(doneBytes).toHuman(),
                  new ByteSize(totalBytes).toHuman(),
                  totalBytes == 0 ? 100 : 100 * doneBytes / totalBytes));
    }
  }

  @Override
  public synchronized void warn(String warning) {
    console.warn(warning);
  }

  /** Writes one warning per line. A failure to do so does not fail the finished transfer. */
  synchronized void saveWarnings(Path file) {
    try {
      Files.write(file, console.warnings());
    } catch (IOException e) {
      warn("the warnings cannot be written to " + file + ": " + e.getMessage());
    }
  }
}
