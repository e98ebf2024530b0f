package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's transcripts of a playground with the default sizes. */
@Tag("long")
final class ManualIT {
  @TempDir private Path folder;
  private final Map<String, String> variables = new HashMap<>();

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
      assertCurrent("start/package", "version");
      assertCurrent("start/standalone", "result");

      assertCurrent("use/snapshots", "playground-snapshot");
      assertCurrent("use/file-system-snapshots", "playground-snapshot playground-list");
      try (S3TestServer s3 = S3TestServer.start(folder.resolve("s3"))) {
        variables.putAll(S3TestServer.KEYS);
        variables.put("URL", s3.createBucket("backups"));
        assertCurrent("use/backups", "key create result");
        assertCurrent("use/file-system-backups", "create restore result");
      }
      assertCurrent("use/backup-folder", "create");
      playground.json("snapshot", "create", "demo@tuesday");
      playground.json(
          "backup", "create", "demo@tuesday", "--folder", folder.resolve("nas").toString());
      assertCurrent("use/standby", "commands");
    }
  }

  private void assertCurrent(String page, String blocks) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of("env", "--chdir=" + folder, "PATH=" + folder + ":" + System.getenv("PATH")));
    variables.forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(List.of(Shell.ROOT + "/build/example", Shell.ROOT + "/docs/" + page + ".md"));
    command.addAll(List.of(blocks.split(" ", -1)));
    Shell.Result result = Shell.run(command.toArray(String[]::new));
    assertThat(result.exit()).as(result.err()).isZero();
  }
}
