package io.kurve.dist;

import java.util.List;
import java.util.regex.Pattern;

/** Finds the tests that {@code ./check} runs: those that are not tagged long. */
final class CheckedTests {
  static final String LONG = "@Tag(\"long\")";

  /** A method of a top-level class with its annotations, as the formatter lays them out. */
  private static final Pattern METHOD =
      Pattern.compile(
          "(?m)(?<annotations>(?:^  @.*\\n(?:(?:   .*|  \\}\\))\\n)*+)++)  void (?<name>\\w+)\\(");

  private static final Pattern TEST = Pattern.compile("@(Parameterized|Repeated)?Test\\b");

  private CheckedTests() {}

  /** The names of those tests in the source of a test class. */
  static List<String> in(String source) {
    if (source.contains("\n" + LONG)) {
      return List.of();
    }
    return METHOD
        .matcher(source)
        .results()
        .filter(method -> TEST.matcher(method.group("annotations")).find())
        .filter(method -> !method.group("annotations").contains(LONG))
        .map(method -> method.group("name"))
        .toList();
  }
}
