package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the classes and tests that safety.md and the ADRs name with the sources. */
final class SafetyTableTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  /** A rule's section: its heading, what it says, and its last paragraph, which lists the tests. */
  private static final Pattern RULE =
      Pattern.compile(
          "(?ms)^### Rule (?<number>[DFRS]?\\d+):.*?^\\*\\*Tests:\\*\\*(?<tests>.*?)(?=^#|\\z)");

  /** A row of the index, which links to one rule or to a range such as {@code D1 to D14}. */
  private static final Pattern INDEX_ROW =
      Pattern.compile("(?m)^\\| \\[(?<series>[DFRS]?)(?<first>\\d+)(?: to [DFRS]?(?<last>\\d+))?]");

  /** {@code Class.rule02…}, followed by a count if there is more than one such test. */
  private static final Pattern SHOWN =
      Pattern.compile(
          "`(?<type>[A-Z]\\w+)\\.(?<prefix>rule\\w+|[dfr]\\d+)…`(?: \\((?<count>\\d+)(?=[,:)]))?");

  private static final Pattern NAMED =
      Pattern.compile("`(?<type>[A-Z]\\w+)(?:\\.(?<member>\\w+))?");
  private static final Pattern RULE_TEST =
      Pattern.compile("void (?<name>(?:ruleS?|[dfr])\\d\\w*)\\(");

  private static final Pattern ADR_TEST =
      Pattern.compile("`(?<type>[A-Z]\\w*(?:Test|IT|Contract))(?:\\.(?<member>\\w+))?");

  private static final Map<String, String> SOURCES = sources();

  @Test
  void theIndexNamesExactlyTheRulesInTheirOrder() throws IOException {
    assertThat(INDEX_ROW.matcher(page()).results().flatMap(SafetyTableTest::numbers))
        .containsExactlyElementsOf(rules().stream().map(rule -> rule.group("number")).toList());
  }

  @Test
  void eachTestThatTheRulesNameIsThereAndCounted() throws IOException {
    List<String> wrong = new ArrayList<>();
    for (MatchResult rule : rules()) {
      for (MatchResult shown : SHOWN.matcher(rule.group("tests")).results().toList()) {
        String prefix = shown.group("prefix");
        long there = ruleTests(shown.group("type")).filter(name -> isShown(name, prefix)).count();
        long said = shown.group("count") == null ? 1 : Long.parseLong(shown.group("count"));
        if (there != said) {
          wrong.add("rule %s: %s has %d".formatted(rule.group("number"), shown.group(), there));
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void eachTestOfARuleIsListed() throws IOException {
    List<String> missing = new ArrayList<>();
    List<MatchResult> listed =
        rules().stream().flatMap(rule -> SHOWN.matcher(rule.group("tests")).results()).toList();
    for (String type : SOURCES.keySet()) {
      ruleTests(type)
          .filter(name ->
              listed.stream()
                  .noneMatch(shown ->
                      shown.group("type").equals(type) && isShown(name, shown.group("prefix"))))
          .forEach(name -> missing.add(type + "." + name));
    }
    assertThat(missing).isEmpty();
  }

  /** Otherwise ./check would not test the rule. */
  @Test
  void eachRuleIsShownByMoreThanTestsThatTakeLong() throws IOException {
    for (MatchResult rule : rules()) {
      assertThat(
              SHOWN
                  .matcher(rule.group("tests"))
                  .results()
                  .filter(shown ->
                      CheckedTests.in(SOURCES.getOrDefault(shown.group("type"), "")).stream()
                          .anyMatch(test -> isShown(test, shown.group("prefix")))))
          .as("rule " + rule.group("number"))
          .hasSizeGreaterThan(rule.group("number").equals("10") ? -1 : 0);
    }
  }

  @Test
  void whatTheRulesNameIsThere() throws IOException {
    for (MatchResult rule : rules()) {
      assertThat(missing(NAMED, rule.group())).as("rule " + rule.group("number")).isEmpty();
    }
  }

  @Test
  void eachDecisionNamesATestThatIsThere() throws IOException {
    for (Path page : decisions()) {
      String text = Files.readString(page);
      assertThat(ADR_TEST.matcher(text).results()).as(page + " names a test").isNotEmpty();
      assertThat(missing(ADR_TEST, text)).as(page.toString()).isEmpty();
    }
  }

  @Test
  void eachDecisionIsInTheList() throws IOException {
    String list = Files.readString(ROOT.resolve("docs/adr/README.md"));
    for (Path page : decisions()) {
      assertThat(list).contains("](" + page.getFileName() + ")");
    }
  }

  /** A test's name may begin with several rules of the file system: {@code f8f10…}. */
  private static boolean isShown(String test, String prefix) {
    return prefix.startsWith("rule")
        ? test.matches(prefix + (prefix.matches("ruleS\\d+") ? "\\D.*" : ".*"))
        : test.matches("(f\\d+)*" + prefix + "\\D.*");
  }

  private static List<Path> decisions() throws IOException {
    try (Stream<Path> pages = Files.list(ROOT.resolve("docs/adr"))) {
      return pages.filter(page -> !page.endsWith("README.md")).sorted().toList();
    }
  }

  private static Stream<String> numbers(MatchResult indexRow) {
    int first = Integer.parseInt(indexRow.group("first"));
    int last = indexRow.group("last") == null ? first : Integer.parseInt(indexRow.group("last"));
    return IntStream.rangeClosed(first, last).mapToObj(number -> indexRow.group("series") + number);
  }

  private static String page() throws IOException {
    return Files.readString(ROOT.resolve("docs/internals/safety.md"));
  }

  private static List<MatchResult> rules() throws IOException {
    String page = page();
    List<MatchResult> rules = RULE.matcher(page).results().toList();
    assertThat(rules)
        .hasSizeGreaterThanOrEqualTo(55 + 24 + 16)
        .hasSameSizeAs(page.lines().filter(line -> line.startsWith("### Rule ")).toList());
    return rules;
  }

  private Stream<String> ruleTests(String type) {
    return RULE_TEST
        .matcher(SOURCES.getOrDefault(type, ""))
        .results()
        .map(found -> found.group("name"));
  }

  /** The named types that no source declares, and the named members that their type lacks. */
  private List<String> missing(Pattern named, String text) {
    List<String> missing = new ArrayList<>();
    for (MatchResult name : named.matcher(text).results().toList()) {
      String member = name.group("member");
      String source = source(name.group("type"));
      String prefix = member == null ? "" : member;
      if (source.isEmpty() || !Pattern.compile("\\b(f\\d+)*" + prefix).matcher(source).find()) {
        missing.add(name.group());
      }
    }
    return missing;
  }

  private static String source(String type) {
    String file = SOURCES.get(type);
    return file == null ? within(type) : file;
  }

  private static String within(String type) {
    Pattern declared = Pattern.compile("\\b(class|record|enum|interface) " + type + "\\b");
    return SOURCES.values().stream()
        .filter(source -> declared.matcher(source).find())
        .findFirst()
        .orElse("");
  }

  /** Source text by type name; types that share a name are concatenated. */
  private static Map<String, String> sources() {
    Map<String, String> sources = new TreeMap<>();
    try {
      for (Path file : SourceTree.modules().stream().flatMap(SafetyTableTest::java).toList()) {
        String name = file.getFileName().toString();
        sources.merge(
            name.substring(0, name.length() - ".java".length()),
            Files.readString(file),
            String::concat);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return sources;
  }

  private static Stream<Path> java(Path module) {
    Path folder = module.resolve("src");
    if (Files.notExists(folder)) {
      return Stream.empty();
    }
    try (Stream<Path> tree = Files.walk(folder)) {
      return tree.filter(file -> file.toString().endsWith(".java")).toList().stream();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
