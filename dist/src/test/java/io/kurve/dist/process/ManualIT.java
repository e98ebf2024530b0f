package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's transcripts of a playground with the default sizes. */
@Tag("long")
final class ManualIT {
  @TempDir private Path folder;

  @Test
  void thePagesShowWhatThePlaygroundPrints() throws Exception {
    Files.createSymbolicLink(folder.resolve("kurve"), Shell.ROOT.resolve("kurve"));
    try (TestPlayground playground = TestPlayground.expectedIn(folder)) {
      assertCurrent("../README", "playground-start");
      assertCurrent("start/playground", "playground-status");

      playground.kill9("chunkserver-2");
      Deadline.await(
          "the disk is down, and its copysets have new leaders",
          () ->
              playground.disk("chunkserver-2").get("state").asText().equals("offline")
                  && playground.health().equals("degraded"));
      assertCurrent("start/playground", "degraded");
      playground.upAgain();
      playground.awaitWhole();
      assertCurrent("start/playground", "healthy");

      assertCurrent("use/snapshots", "playground-snapshot");
      assertCurrent("use/file-system-snapshots", "playground-snapshot playground-list");
    }
  }

  private void assertCurrent(String page, String blocks) throws Exception {
    String script =
        "cd \"$1\"; PATH=$1:$PATH \"$2/build/example\" \"$2/docs/%s.md\" %s"
            .formatted(page, blocks);
    Shell.Result result = Shell.await(Shell.script(script, folder, Shell.ROOT));
    assertThat(result.exit()).as(result.err()).isZero();
  }
}
