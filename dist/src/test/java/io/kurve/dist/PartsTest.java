package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code build/parts} leaves out no long test and no scenario, and runs none twice. */
final class PartsTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final List<String> CLUSTERS =
      List.of("Disabled", "Optional", "Required", "bare", "simulated");

  /**
   * @param share what follows the name's {@code @}; empty if the part runs all of it
   */
  private record Member(String setup, String name, String share) {}

  @Test
  void eachLongClassIsInAPartThatCanRunIt() throws IOException {
    List<String> classes = longClasses();

    assertThat(names(List.of("tests", "api"))).containsExactlyInAnyOrderElementsOf(classes);
    assertThat(names(List.of("api")))
        .containsExactlyInAnyOrderElementsOf(
            classes.stream().filter(name -> name.matches(".*(Api|Helm)Test")).toList());
  }

  @Test
  void eachScenarioIsInAPartThatDeclaresItsTlsMode() throws IOException {
    try (Stream<Path> scenarios = Files.list(ROOT.resolve("e2e/scenarios"))) {
      assertThat(names(CLUSTERS))
          .containsExactlyInAnyOrderElementsOf(
              scenarios.map(file -> file.getFileName().toString()).toList());
    }
  }

  @Test
  void aMemberIsInOnePartOrDividedWithoutAGap() throws IOException {
    Map<String, List<String>> shares = new TreeMap<>();
    members()
        .forEach(member ->
            shares.computeIfAbsent(member.name(), _ -> new ArrayList<>()).add(member.share()));
    List<String> releases =
        Files.readAllLines(Path.of("src/test/resources/releases.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .map(commit -> commit.substring(0, 7))
            .toList();

    shares.forEach((name, found) -> {
      String key = found.getFirst().replaceFirst("=.*", "=");
      List<String> values =
          switch (key) {
            case "kurve.bugs=" ->
                IntStream.rangeClosed(1, found.size())
                    .mapToObj(one -> one + "/" + found.size())
                    .toList();
            case "kurve.test.jvm=" -> List.of(found.getFirst().substring(key.length()));
            // The first release has no keeper and no versions to report.
            case "kurve.release=", "KURVE_E2E_RELEASE=" ->
                name.matches("MixedVersionsIT|ReleaseHandOverIT")
                    ? releases.subList(1, releases.size())
                    : releases;
            default -> List.of("");
          };
      assertThat(found).as(name).isEqualTo(values.stream().map(key::concat).toList());
    });
  }

  @Test
  void partsHaveDistinctNames() throws IOException {
    assertThat(parts().stream().map(words -> words.getFirst())).doesNotHaveDuplicates();
  }

  private static List<String> names(List<String> setups) throws IOException {
    return members().stream()
        .filter(member -> setups.contains(member.setup()))
        .map(Member::name)
        .distinct()
        .toList();
  }

  private static List<List<String>> parts() throws IOException {
    String text =
        Files.readString(ROOT.resolve("build/parts"))
            .replaceAll("(?m)^#.*", "")
            .replaceAll("\n +", " ");
    return text.lines()
        .filter(line -> !line.isBlank())
        .map(line -> List.of(line.split(" +")))
        .toList();
  }

  private static List<Member> members() throws IOException {
    return parts().stream()
        .flatMap(words ->
            words.stream()
                .skip(2)
                .map(word -> word.split("@", 2))
                .map(member ->
                    new Member(
                        words.get(1).replaceFirst("(,ordinary|,ipv6)?(,\\d+min)?$", ""),
                        member[0],
                        member.length == 2 ? member[1] : "")))
        .toList();
  }

  /** Also those that inherit long tests. */
  private static List<String> longClasses() throws IOException {
    Map<Path, String> sources = new TreeMap<>();
    for (Path module : SourceTree.modules()) {
      if (Files.exists(module.resolve("src/test"))) {
        try (Stream<Path> files = Files.walk(module.resolve("src/test"))) {
          for (Path file : files.filter(one -> one.toString().endsWith(".java")).toList()) {
            sources.put(file, Files.readString(file));
          }
        }
      }
    }
    String tagged =
        sources.entrySet().stream()
            .filter(source -> source.getValue().contains(CheckedTests.LONG))
            .map(source -> className(source.getKey()))
            .collect(Collectors.joining("|"));
    Pattern inherits = Pattern.compile("(?m)^[a-z ]*class \\w+ extends (" + tagged + ")\\b");
    return sources.entrySet().stream()
        .filter(source ->
            source.getValue().contains(CheckedTests.LONG)
                || inherits.matcher(source.getValue()).find())
        .filter(source -> !source.getValue().contains("\nabstract class "))
        .map(source -> className(source.getKey()))
        .distinct()
        .toList();
  }

  private static String className(Path file) {
    return file.getFileName().toString().replace(".java", "");
  }
}
