package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metaserver's HeldSpaceTest covers the fence after five minutes, on a simulated clock. */
@Tag("long")
final class HeldSpaceIT {
  @Test
  void theStatusNamesAPausedHostThatCausesEnospcAndItsRemedyWorks(@TempDir Path folder)
      throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "1GiB", "--hosts", "2")) {
      playground.json("fs", "create", "files", "--size", "16MiB");
      playground.json(
          "fs", "mount", "files", folder.resolve("paused").toString(), "--host", "host-2");
      playground.json("fs", "mount", "files", folder.resolve("live").toString());
      Path file = folder.resolve("live/file");
      byte[] content = new byte[10 << 20];
      ProcessHandle paused = playground.handle("host-2");
      TestPlayground.signal(paused, "STOP");
      try {
        Files.delete(Files.write(file, content));

        assertThatThrownBy(() -> Files.write(file, content)).hasMessageContaining("No space left");
        Deadline.await("the status explains ENOSPC", () -> reasons(playground).contains("ENOSPC"));
        assertThat(reasons(playground))
            .contains("unresponsive host host-2", "fs evict files --session 1");

        playground.json("fs", "evict", "files", "--session", "1");
        assertThat(Files.write(file, content)).hasSize(content.length);
        Deadline.await("the reason is gone", () -> !reasons(playground).contains("ENOSPC"));
      } finally {
        TestPlayground.signal(paused, "CONT");
      }
    }
  }

  private static String reasons(TestPlayground playground) throws Exception {
    return playground.json("cluster", "status").get("reasons").toString();
  }
}
