package io.kurve.dist.planted;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** A rule's test that passes with the rule broken shows nothing. */
@Tag("long")
final class RuleBugsIT {
  private final Logger logs = (Logger) LoggerFactory.getLogger("io.kurve");

  /** The modules' tests halt stores and depose leaders: their lines would look like trouble. */
  @BeforeEach
  void silenceLogs() {
    logs.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreLogs() {
    logs.setLevel(null);
  }

  /**
   * With {@code -Dkurve.bugs=2/3}, the second of every three. With {@code -Dkurve.rules=5[6-9]|F7},
   * those of the matching rules.
   */
  static List<RuleBug> bugs() {
    String[] share = System.getProperty("kurve.bugs", "1/1").split("/");
    List<RuleBug> all =
        RuleBug.all()
            .filter(bug -> bug.rule().matches(System.getProperty("kurve.rules", ".*")))
            .toList();
    return IntStream.range(0, all.size())
        .filter(index -> index % Integer.parseInt(share[1]) == Integer.parseInt(share[0]) - 1)
        .mapToObj(all::get)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void theTestOfItsRuleFailsWithABugAndPassesWithout(RuleBug bug, @TempDir Path folder)
      throws Exception {
    Witness witness = bug.witness();

    assertThat(witness.failures()).as("failures of %s without a bug", witness).isEmpty();
    assertThat(witness.failures(bug.line().compile(folder)))
        .as("failures of %s with %s", witness, bug)
        .isNotEmpty()
        .allSatisfy(failure -> {
          assertThat(failure).isInstanceOf(AssertionError.class);
          assertThat(failure.getMessage()).containsIgnoringWhitespaces(bug.finding());
        });
  }
}
