package io.kurve.dist.planted;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.harness.PlantedBug;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Bugs are planted by long tests only; whoever changes what they need hears of it at once. */
final class PlantedLinesTest {
  private static final Pattern RULE = Pattern.compile("(?m)^### Rule ([DFRS]?\\d+):");

  private static final Map<String, String> WHY_NO_BUG =
      Map.of("10", "the golden files show it, and no single line breaks it");

  @Test
  void eachLineThatIsToBeChangedIsThereOnce() throws IOException {
    for (WrongLine line :
        Stream.concat(
                RuleBug.all().map(RuleBug::line),
                Stream.of(PlantedBug.values()).map(PlantedBug::line))
            .toList()) {
      assertThat(line.changedSource()).contains(line.wrong());
    }
  }

  @Test
  void eachTestThatIsToNoticeIsThere() throws IOException {
    for (RuleBug bug : RuleBug.all().toList()) {
      assertThat(Files.readString(bug.witness().source()))
          .withFailMessage("%s is gone, which is to notice %s", bug.witness(), bug)
          .contains("void " + bug.witness().method() + "(");
    }
  }

  @Test
  void eachRuleHasABugOrAReasonWhyNot() throws IOException {
    List<String> planted = RuleBug.all().map(RuleBug::rule).toList();
    assertThat(
            RULE.matcher(Files.readString(Path.of("..", "docs", "internals", "safety.md")))
                .results()
                .map(heading -> heading.group(1))
                .filter(rule -> !planted.contains(rule)))
        .as("rules without a RuleBug; the reasons known: %s", WHY_NO_BUG)
        .containsExactlyInAnyOrderElementsOf(WHY_NO_BUG.keySet());
  }
}
