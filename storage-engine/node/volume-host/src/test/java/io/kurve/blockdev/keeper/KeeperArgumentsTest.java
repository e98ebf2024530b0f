package io.kurve.blockdev.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeeperArgumentsTest {
  private static List<String> words(String more) {
    return List.of(("--socket s --run-dir r --ready-file f " + more).split(" "));
  }

  @Test
  void everythingAfterTheFirstDoubleDashIsTheCommand() {
    List<String> words = words("--output o -- kurve volume-host --socket h --help -- x");
    KeeperArguments parsed = KeeperArguments.parse(words);

    assertThat(KeeperArguments.printHelpIfRequested(words)).isFalse();
    assertThat(parsed.socket()).isEqualTo(Path.of("s"));
    assertThat(parsed.output()).contains(Path.of("o"));
    assertThat(parsed.restartedBy()).isEqualTo(RestartedBy.KEEPER);
    assertThat(parsed.command())
        .containsExactly("kurve", "volume-host", "--socket", "h", "--help", "--", "x");
  }

  @Test
  void aSupervisedKeeperInheritsItsListenerAndTheLastValueWins() {
    KeeperArguments parsed =
        KeeperArguments.parse(words("--restarted-by supervisor --listener 3 --listener 4"));

    assertThat(parsed.restartedBy()).isEqualTo(RestartedBy.SUPERVISOR);
    assertThat(parsed.listener()).hasValue(4);
  }

  @Test
  void replacingNeedsOnlyTheSocket() {
    List<String> words = List.of("--replace", "--socket", "s");

    assertThat(KeeperArguments.isReplace(words)).isTrue();
    assertThat(KeeperArguments.socketOf(words)).isEqualTo(Path.of("s"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --                             | command is missing
          --restarted-by supervisor -- x | cannot be combined with a command
          --restarted-by nobody          | neither keeper nor supervisor
          --listener -1 -- x             | not the number of a file descriptor
          --replace -- x                 | must be the first argument
          """)
  void aWrongCommandLineIsExplained(String more, String why) {
    assertThatThrownBy(() -> KeeperArguments.parse(words(more))).hasMessageContaining(why);
  }
}
