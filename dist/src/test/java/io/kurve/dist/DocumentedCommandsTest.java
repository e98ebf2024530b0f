package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.cli.KurveCli;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Every command in the documents exists with the options that it is shown with, and the process
 * tests run it.
 */
final class DocumentedCommandsTest {
  private static final Path PROCESS_TESTS = Path.of("src/test/java/io/kurve/dist/process");

  /** Only looks like one. */
  private static final Pattern NO_COMMAND = Pattern.compile("[^a-z].*|.* proof 1");

  private static final Pattern INLINE = Pattern.compile("`(?:\\./)?kurve ([^`]+)`");

  /** At the start of a shell command, in a loop's condition, or handed to a pod or a keeper. */
  private static final Pattern KURVE =
      Pattern.compile("(?:until |sh -c \")?(?:\\./)?kurve ([a-z].*)");

  private static final Pattern PROMPTED = Pattern.compile("(?m)^\\$ ((?:.*\\\\\\n)*.*)");
  private static final Pattern SEPARATOR = Pattern.compile("&&|;| -- ");
  private static final Pattern OPTION = Pattern.compile("--[a-z][a-z-]*");

  /** Decision records are left out: they also name commands that were considered and not built. */
  private static List<Page> manual() throws IOException {
    Path decisions = Page.ROOT.resolve("docs/adr");
    return Page.all().stream().filter(page -> !page.file().startsWith(decisions)).toList();
  }

  /** Joins continuation lines, cuts off comments, and splits each line into its commands. */
  private static List<String> fencedCommands(Page page) {
    return page.codeBlocks().stream()
        .map(DocumentedCommandsTest::withoutOutput)
        .flatMap(block -> block.replaceAll("(\\\\\\n *|\\n {4,})", " ").lines())
        .flatMap(line -> SEPARATOR.splitAsStream(line.replaceAll("\\s+#.*", "")))
        .map(String::strip)
        .toList();
  }

  private static String withoutOutput(String block) {
    return block.startsWith("$ ")
        ? PROMPTED
            .matcher(block)
            .results()
            .map(found -> found.group(1))
            .collect(Collectors.joining("\n"))
        : block;
  }

  /** What comes after "kurve", in fences and between the lines. */
  private static Set<String> kurveCommands() throws IOException {
    Set<String> commands = new TreeSet<>();
    for (Page page : manual()) {
      for (String command : fencedCommands(page)) {
        Matcher kurve = KURVE.matcher(command);
        if (kurve.matches()) {
          commands.add(kurve.group(1));
        }
      }
      Matcher inline = INLINE.matcher(page.prose());
      while (inline.find()) {
        commands.add(inline.group(1).replace('\n', ' '));
      }
    }
    commands.removeIf(command -> NO_COMMAND.matcher(command).matches());
    return commands;
  }

  @Test
  void theyAreFoundAtAll() throws IOException {
    assertThat(kurveCommands())
        .contains("playground", "cluster status", "store check PATH")
        .anyMatch(command -> command.startsWith("bench machine"))
        .anyMatch(command -> command.startsWith("mds --data-dir"));
  }

  @Test
  void thoseInTheStepsOfHowTosAreFound() throws IOException {
    assertThat(kurveCommands())
        .contains("volume create data --size 256MiB", "playground logs chunkserver-2")
        .anyMatch(command -> command.startsWith("metadata export FILE"))
        .anyMatch(command -> command.matches("volume-host .* --host HOST +--run-dir .*"));
  }

  @Test
  void eachIsUnderstood() throws Exception {
    Map<List<String>, String> helpByPath = new HashMap<>();
    for (String command : kurveCommands()) {
      List<String> words = List.of(command.split("\\s+"));
      String help =
          CommandsPage.SERVERS.contains(words.getFirst())
              ? said(words.getFirst(), "--help")
              : helpByPath.computeIfAbsent(path(words), DocumentedCommandsTest::help);
      assertThat(help.lines().filter(line -> line.contains(usage(words))))
          .as("help of `kurve %s`", command)
          .isNotEmpty();
      Matcher option = OPTION.matcher(command);
      while (option.find()) {
        assertThat(help).as("help of what `kurve %s` runs", command).contains(option.group());
      }
    }
  }

  private static String usage(List<String> words) {
    return "kurve " + String.join(" ", path(words)) + " ";
  }

  @Test
  void oneThatDoesNotExistIsNotTakenForOne() {
    List<String> words = List.of("volume", "paint");
    assertThat(help(words)).doesNotContain(usage(words));
  }

  private static String help(List<String> words) {
    List<String> arguments = new ArrayList<>(path(words));
    arguments.add("--help");
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream before = System.out;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    try {
      assertThat(KurveCli.run(arguments.toArray(String[]::new)))
          .as("kurve " + String.join(" ", arguments))
          .isZero();
    } finally {
      System.setOut(before);
    }
    return out.toString(StandardCharsets.UTF_8);
  }

  private static String said(String... arguments) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream before = System.out;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    try {
      Kurve.main(arguments);
    } finally {
      System.setOut(before);
    }
    return out.toString(StandardCharsets.UTF_8);
  }

  /** The words that choose the command: at most two, before any option, name or path. */
  private static List<String> path(List<String> words) {
    int depth = String.join(" ", words).matches("fs (backup|recovery-point|snapshot) .*") ? 3 : 2;
    return words.stream().takeWhile(word -> word.matches("[a-z][a-z-]*")).limit(depth).toList();
  }

  @Test
  void eachIsRunByAProcessTest() throws IOException {
    String tests = processTests();
    for (String command : kurveCommands()) {
      List<String> path = path(List.of(command.split("\\s+"))).stream().limit(2).toList();
      if (path.size() != 1 || !CommandsPage.SERVERS.contains(path.getFirst())) {
        // As arguments of a call; the playground starts the other servers.
        assertThat(tests.contains("\"" + String.join("\", \"", path) + "\""))
            .as("a process test that runs `kurve %s`", String.join(" ", path))
            .isTrue();
      }
    }
    for (Page page : manual()) {
      for (String command : fencedCommands(page)) {
        String program = command.split(" ", 2)[0];
        if (program.matches("mkfs\\.\\S+|mount|umount|fio|resize2fs|xfs_growfs")) {
          assertThat(tests.contains("\"" + program + "\""))
              .as("a process test that runs " + program)
              .isTrue();
        }
      }
    }
  }

  @Test
  void eachNamedBlockIsRunByATest() throws IOException {
    List<String> lines = new ArrayList<>(processTests().lines().toList());
    try (Stream<Path> scenarios = Files.list(Page.ROOT.resolve("e2e/scenarios"))) {
      for (Path scenario : scenarios.toList()) {
        lines.addAll(Files.readAllLines(scenario));
      }
    }
    lines.addAll(Files.readAllLines(Page.ROOT.resolve(".github/workflows/check.yml")));
    for (Page page : manual()) {
      String name = Page.ROOT.resolve("docs").relativize(page.file()).toString().replace(".md", "");
      // The scenario "manual" finds the blocks named "check" by itself.
      Set<String> run = new TreeSet<>(Set.of("check"));
      lines.stream()
          .filter(line -> line.contains(name))
          .forEach(line -> run.addAll(List.of(line.split("[ \"+]", -1))));
      assertThat(page.blockNames()).as(name).doesNotHaveDuplicates().isSubsetOf(run);
    }
  }

  private static String processTests() throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.list(PROCESS_TESTS)) {
      for (Path file : files.sorted().toList()) {
        all.append(Files.readString(file).replaceAll("\",\\s+\"", "\", \""));
      }
    }
    return all.toString();
  }
}
