package io.kurve.core.option;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.option.Syntax.Leniency;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SyntaxTest {
  private static final Option<String> NAME =
      Option.text("--name", "NAME", "the name").notBlank().required();
  private static final Option<Integer> PORT = Option.port("--port", "the port").withDefault("80");
  private static final Option<String> NODE = Option.flag("--node", "run on a node");
  private static final Option<Integer> SLOTS =
      Option.number("--slots", "how many slots").required().onlyWith(NODE);
  private static final Option<HostAndPort> PEER =
      Option.address(
              "--address-of-the-peer",
              "a text that is long enough to need a second line, because the help is at most one"
                  + " hundred columns wide")
          .onlyWithout(NODE);
  private static final List<Option<?>> OPTIONS = List.of(NAME, PORT, NODE, SLOTS, PEER);
  private static final Syntax SYNTAX = new Syntax("demo", "Shows the parser.\n", OPTIONS);

  private static CommandLine parse(String line) {
    return SYNTAX.parse(List.of(line.split(" ", -1)));
  }

  @Test
  void anOmittedOptionHasItsDefaultOrNoValue() {
    CommandLine line = parse("--name a");

    assertThat(line.get(NAME)).isEqualTo("a");
    assertThat(line.get(PORT)).isEqualTo(80);
    assertThat(line.has(NODE)).isFalse();
    assertThat(line.find(PEER)).isEmpty();
    assertThatThrownBy(() -> line.get(PEER)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void anOptionWhoseConditionDoesNotHoldIsIgnored() {
    assertThat(parse("--name a --slots many").find(SLOTS)).isEmpty();

    CommandLine node = parse("--node --name a --slots 3 --address-of-the-peer nowhere");
    assertThat(node.get(SLOTS)).isEqualTo(3);
    assertThat(node.find(PEER)).isEmpty();
  }

  @Test
  void aValueIsTakenLiterally(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "expanded");
    for (String value : List.of("@" + file, "--port", "--", "\"a b\"", "${user.home}", "a=b,c")) {
      assertThat(SYNTAX.parse(List.of("--name", value)).get(NAME)).isEqualTo(value);
    }
  }

  @Test
  void aServerCanAcceptRepeatsAndNamesWithoutDashes() {
    Syntax lenient = new Syntax("demo", "", OPTIONS, Set.of(Leniency.values()));

    assertThat(lenient.parse(List.of("--name", "a", "name", "b")).get(NAME)).isEqualTo("b");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --port 1                  | --name is missing
          --name                    | --name has no value
          "--name "                 | --name '': the value is empty
          --name a --name b         | --name is given twice
          --name a --por 1          | unknown option '--por'
          --name a port             | unknown option 'port'
          --name a --port=1         | '--port=1' needs a space instead of the '='
          --name a --port 65536     | --port '65536': not a number from 0 to 65535
          --name a --node           | --slots is missing
          --name a --node --slots x | --slots 'x': not a whole number
          --red --port x            | unknown option '--red'; --name is missing; --port 'x': not a number from 0 to 65535
          """)
  void everyProblemIsReportedOnceInOneLine(String line, String problems) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOfSatisfying(
            KurveException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
              assertThat(refusal.text()).isEqualTo(problems);
              assertThat(refusal.oneLine()).contains("see `kurve demo --help`").hasLineCount(1);
            });
  }

  @Test
  void theHelpShowsEachOptionWithItsDefaultAndCondition() {
    assertThat(SYNTAX.help())
        .isEqualTo(
            """
            Usage: kurve demo --name NAME [options]

            Shows the parser.

            Options:
              --name NAME             the name (required)
              --port N                the port; 0 picks a free port (default: 80)
              --node                  run on a node
              --slots N               how many slots (required with --node)
              --address-of-the-peer HOST:PORT
                                      a text that is long enough to need a second line, because the help is at
                                      most one hundred columns wide (without --node)
            """);
  }
}
