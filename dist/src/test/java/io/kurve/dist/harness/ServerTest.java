package io.kurve.dist.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which ends of a server the harness complains of. A shell plays the server. */
@Timeout(300)
class ServerTest {
  private static final Duration ENDS = Duration.ofSeconds(20);

  /** As JDK 25 ends when SIGTERM comes between two phases of its own start. */
  private static final String JVM_FAILS =
      """
      echo "Error occurred during initialization of VM"
      echo "java.lang.InternalError: Bad level: 2"
      printf "\\tat java.lang.System.initPhase2\\n\\n"
      exit 1
      """;

  private static final String KURVE_FAILS =
      """
      echo "java.lang.IllegalStateException: closed"
      printf "\\tat io.kurve.dist.Kurve.main\\n\\n"
      exit 1
      """;

  private final Path folder;
  private final Server server;
  private String script = "";

  ServerTest(@TempDir Path folder) {
    this.folder = folder;
    this.server = new Server("server", folder, () -> List.of("sh", "-c", script));
  }

  @AfterEach
  void remove() throws InterruptedException {
    server.remove();
  }

  @Test
  void aStopThatBreaksTheStartOfTheJvmIsAStop() throws Exception {
    startWithTrap(JVM_FAILS);

    server.stop();

    assertThat(server.pid()).isEmpty();
    server.requireNotEndedByItself();
  }

  @Test
  void aFailureAtAStopIsTroubleWhateverAnEarlierProcessSaid() throws Exception {
    startWithTrap(JVM_FAILS);
    server.stop();
    startWithTrap(KURVE_FAILS);

    assertThatThrownBy(server::stop)
        .isInstanceOf(Trouble.class)
        .hasMessageContaining("ended with 1, said [java.lang.IllegalStateException: closed]");
  }

  @Test
  void aJvmThatFailsToStartUnaskedIsTrouble() throws Exception {
    script = JVM_FAILS;
    server.start();
    assertThat(server.awaitEnd(ENDS)).isTrue();

    assertThatThrownBy(server::stop).isInstanceOf(Trouble.class).hasMessageContaining("Bad level");
  }

  @Test
  void aKillByAnotherIsTrouble() throws Exception {
    startWithTrap("");
    server.signal("KILL");
    assertThat(server.awaitEnd(ENDS)).isTrue();

    assertThatThrownBy(server::kill).isInstanceOf(Trouble.class).hasMessageContaining("with 137");
  }

  /** Returns when the trap is set. */
  private void startWithTrap(String atSigterm) throws IOException, InterruptedException {
    Path pipe = folder.resolve("trapped");
    Files.deleteIfExists(pipe);
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    script = "trap '%s' TERM; : >'%s'; while :; do sleep 0.1; done".formatted(atSigterm, pipe);
    server.start();
    assertThat(Files.readAllBytes(pipe)).isEmpty();
  }
}
