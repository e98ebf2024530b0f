package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.cli.playground.PlaygroundStatus;
import io.kurve.cli.playground.PlaygroundStatus.ProcessStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlaygroundTextTest {
  private static ProcessStatus chunkserver(String name, @Nullable Long pid) {
    return new ProcessStatus("chunkserver", name, pid, "127.0.0.1:1", "127.0.0.1:2", "/disk", null);
  }

  @Test
  void itIsNotJustUpWhenAProcessIsMissing() {
    ProcessStatus first = chunkserver("chunkserver-1", 7L);
    assertThat(PlaygroundCommand.isUp(new PlaygroundStatus(null, null, List.of(first))))
        .isEqualTo("The playground is up.");
    ProcessStatus dead = chunkserver("chunkserver-2", null);
    assertThat(PlaygroundCommand.isUp(new PlaygroundStatus(null, null, List.of(first, dead))))
        .startsWith("The playground serves without chunkserver-2,");
  }

  @Test
  void whoLooksAtItIsToldHowToStartWhatIsDead() {
    ProcessStatus first = chunkserver("chunkserver-1", 7L);
    assertThat(PlaygroundCommand.text(new PlaygroundStatus(null, null, List.of(first))))
        .doesNotContain("missing");
    ProcessStatus dead = chunkserver("chunkserver-2", null);
    assertThat(PlaygroundCommand.text(new PlaygroundStatus(null, null, List.of(first, dead))))
        .endsWith(
            "not running: chunkserver-2 — start the missing processes with `kurve playground up`");
  }
}
