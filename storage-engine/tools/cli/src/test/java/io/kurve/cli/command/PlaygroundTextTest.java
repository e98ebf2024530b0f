package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.playground.Playground;
import io.kurve.playground.PlaygroundStatus;
import io.kurve.playground.PlaygroundStatus.ProcessStatus;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlaygroundTextTest {
  private final KurveException notReady =
      new KurveException(ErrorCode.DEADLINE_EXCEEDED, "not ready", "");

  private static ProcessStatus chunkserver(String name, @Nullable Long pid) {
    return new ProcessStatus("chunkserver", name, pid, "127.0.0.1:1", "127.0.0.1:2", "/disk", null);
  }

  @Test
  void itIsNotJustUpWhenAProcessIsMissing() {
    ProcessStatus first = chunkserver("chunkserver-1", 7L);
    assertThat(PlaygroundCommand.isUp(up(Optional.empty(), first)))
        .isEqualTo("The playground is up.");
    ProcessStatus dead = chunkserver("chunkserver-2", null);
    assertThat(PlaygroundCommand.isUp(up(Optional.of(notReady), first, dead)))
        .startsWith("The playground serves without chunkserver-2,");
  }

  @Test
  void itIsNotUpWhenAChunkserverRunsButWasNotReady() {
    assertThat(PlaygroundCommand.isUp(up(Optional.of(notReady), chunkserver("chunkserver-1", 7L))))
        .contains("not every chunkserver was ready");
  }

  private static Playground.Up up(Optional<KurveException> missing, ProcessStatus... processes) {
    return new Playground.Up(new PlaygroundStatus(null, null, List.of(processes)), missing);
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
