package io.kurve.cli.bench;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The kernel's page cache, which {@code --cold} empties. */
final class PageCache {
  private static final Path DROP_CACHES = Path.of("/proc/sys/vm/drop_caches");
  private static final Duration SYNC_LIMIT = Duration.ofMinutes(5);

  private PageCache() {}

  static void requireDroppable(boolean cold) {
    if (cold && !Files.isWritable(DROP_CACHES)) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "--cold drops the page cache, which needs root",
          "run it with sudo");
    }
  }

  static void drop(Consumer<String> progress) throws IOException, InterruptedException {
    progress.accept("dropping the page cache ...");
    Process sync = new ProcessBuilder("sync").inheritIO().start();
    if (!sync.waitFor(SYNC_LIMIT.toMillis(), TimeUnit.MILLISECONDS) || sync.exitValue() != 0) {
      sync.destroyForcibly();
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "`sync` failed, or took more than " + SYNC_LIMIT.toMinutes() + " minutes",
          "see dmesg");
    }
    Files.writeString(DROP_CACHES, "3");
  }
}
