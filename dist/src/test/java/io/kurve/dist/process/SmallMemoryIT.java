package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher loads its AOT cache where the JVM would choose a very small initial heap. */
final class SmallMemoryIT {
  @ParameterizedTest
  @ValueSource(strings = {"volume", "backup", "keeper"})
  void aCommandStartsWith256MiB(String command) throws Exception {
    // A pending training run must not get the small memory.
    Shell.kurve("--version").ok();

    Shell.Result help =
        Shell.run(
            "env",
            "JDK_JAVA_OPTIONS=-XX:MaxRAM=256m -XX:AOTMode=on",
            Shell.ROOT.resolve("kurve").toString(),
            command,
            "--help");

    assertThat(help.ok().out()).contains("kurve " + command);
  }

  @Test
  void theTrainingRunHasCompletedAllOfItsParts() throws Exception {
    Shell.kurve("--version").ok();

    assertThat(Shell.ROOT.resolve("dist/target/kurve/rehearsal.log"))
        .content()
        .contains("the training run is complete");
  }

  @Test
  @Tag("long")
  void thePlaygroundsServersStartWith512MiB(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.upWithFlags(
            folder,
            "-XX:MaxRAM=512m",
            "--size",
            "64MiB",
            "--disk-size",
            "1GiB",
            "--copysets",
            "4")) {
      playground.json("fs", "create", "files", "--size", "64MiB");

      playground.awaitWhole();
    }
  }
}
