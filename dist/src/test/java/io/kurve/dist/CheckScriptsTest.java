package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.BuildScripts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Parts and budgets, in a repository whose tests and scenarios are stand-ins. */
final class CheckScriptsTest {
  /** Notes its call, and fails if the file "broken" names its last argument. */
  private static final String E2E =
      """
      #!/bin/bash
      echo ${0##*/} "$@" $RELEASE >>../calls
      ! grep -qsxe "${!#}" ../broken
      """;

  /** Reports on FirstTest and SecondIT, unless the file "crashed" names the class. */
  private static final String CHECK =
      """
      #!/bin/bash
      echo "$@" >>../calls
      mkdir -p m/target/surefire-reports
      for class in FirstTest SecondIT; do
        ! grep -qsx $class ../crashed || continue
        report=m/target/surefire-reports/TEST-io.$class.xml
        failures=$(cat ../broken 2>/dev/null | grep -cx $class)
        echo "<testsuite name=\\"io.$class\\" time=\\"1,500.2\\" tests=\\"2\\" errors=\\"0\\" failures=\\"$failures\\">" >$report
        touch -d '1 minute' $report
      done
      """;

  private static final String PAGE = "docs/reference/tested.md";

  @TempDir Path folder = Path.of("");
  private Path tree = Path.of("");

  private record Result(int exit, String output) {}

  @BeforeEach
  void createRepository() throws Exception {
    tree = folder.resolve("tree");
    write(
        "build/parts",
        "# A comment.\nunits tests FirstTest\n  SecondIT@key=1\n\nnodes Required one two@RELEASE=r1 three\n");
    write("build/budgets", "check playgrounds 2\napi worlds 0\n");
    write("../gitconfig", "[user]\nname = test\nemail = test@localhost\n");
    write(".gitignore", "target/\n");
    for (String script : List.of("run-parts", "part-results.sh", "test-results", "check-budget")) {
      Files.copy(BuildScripts.find(script), tree.resolve("build").resolve(script), COPY_ATTRIBUTES);
    }
    for (String script : List.of("up", "run", "down")) {
      write("e2e/" + script, E2E);
    }
    write("check", CHECK);
    write("build/version", "#!/bin/sh\necho 1.0.0\n");
    write(PAGE, "## Long tests and scenarios\n\noutdated\n\n## Next\n");
    assertThat(run("chmod +x check build/version e2e/* && git init -q").exit()).isZero();
    commit("first");
    startRelease();
  }

  @Test
  void aPartGoesOnAfterAFailureWithAFreshCluster() throws Exception {
    write("../broken", "two\n");

    assertThat(run("build/run-parts part nodes").exit()).isOne();

    assertThat(calls())
        .containsExactly(
            "up --tls Required",
            "run one",
            "run two r1",
            "down",
            "up --tls Required",
            "run three",
            "down");
    assertThat(run("build/run-parts record").exit()).isZero();
    assertThat(status()).containsPattern("nodes +- +- +failed: two@RELEASE=r1\n");
  }

  @Test
  void aFailureStaysUntilACommitNamesItsCause() throws Exception {
    write("../broken", "SecondIT\n");
    assertThat(run("build/run-parts resume 90").exit()).isOne();
    assertThat(calls())
        .startsWith("long -Dtest=none,FirstTest -Dit.test=none,SecondIT -Dkey=1")
        .contains("run three");
    String failure = "units " + shortHash("HEAD^") + " SecondIT@key=1";

    write("../broken", "");
    assertThat(run("build/run-parts part units && build/run-parts record").exit()).isZero();
    commit("no text\n\nCause: " + failure + " TEXT");
    assertThat(status()).contains("failed: SecondIT@key=1", "Cause: " + failure, "1 of 2 parts");
    assertThat(page()).contains("**Passed:** `nodes`.", "**Failed:** `units`.");

    commit("a fix\n\nCause: " + failure + " a race");
    assertThat(status()).contains("still to run: SecondIT@key=1").doesNotContain("Cause");
    write("../calls", "");
    assertThat(run("build/run-parts resume && build/run-parts status").exit()).isZero();
    assertThat(calls()).containsExactly("long -Dtest=none -Dit.test=none,SecondIT -Dkey=1");
  }

  @Test
  void aFailureOutlivesANewStartAndTheRemovalOfItsPart() throws Exception {
    commit("results\n\nFailed: gone " + shortHash("HEAD") + " GoneTest 1");
    startRelease();

    assertThat(run("build/run-parts resume 90").output()).contains("2 of 2", "Cause: gone");
    assertThat(run("build/run-parts status").exit()).isOne();
  }

  @Test
  void resumeRunsWhatFitsAndBeginsWithWhatHasNeverPassed() throws Exception {
    assertThat(run("build/run-parts part units && build/run-parts record").exit()).isZero();
    startRelease();
    write("../calls", "");

    assertThat(run("build/run-parts resume 39").output())
        .contains("did not suffice for: nodes (40 min) units (55 min)");
    assertThat(calls()).isEmpty();
    assertThat(run("build/run-parts resume 56").output()).contains("2 of 2 parts");
    assertThat(calls()).startsWith("up --tls Required");
  }

  @Test
  void aClassWithoutAReportHasFailed() throws Exception {
    write("../crashed", "FirstTest\n");

    assertThat(run("build/run-parts part units").exit()).isOne();
    assertThat(run("build/run-parts record").exit()).isZero();
    assertThat(status()).contains("failed: FirstTest\n");
  }

  @Test
  void aPassCountsInAFreshCloneUntilACommitAsksForARetest() throws Exception {
    String tested = shortHash("HEAD");
    assertThat(run("build/run-parts resume 90").exit()).isZero();
    write("source", "changed");
    commit("a change");

    Result clone = run("git clone -q . ../clone && ../clone/build/run-parts status");
    assertThat(clone).isEqualTo(new Result(0, status()));
    assertThat(clone.output())
        .containsPattern("nodes +" + tested + " +1 +passed\n")
        .contains(" a change\nthe commits above came after the pass on " + tested);
    assertThat(run("git clone -q --depth 3 file://$PWD ../top && ../top/build/run-parts status"))
        .matches(top -> top.exit() == 1 && top.output().contains("--unshallow"));
    assertThat(page())
        .contains("2 of the 2", "**Passed:** `units`, `nodes`.\n\n## Next\n")
        .doesNotContain("outdated");

    commit("a fix\n\nRetest: nodse\nProse below a trailer.");
    assertThat(run("build/run-parts status").exit()).isOne();
    commit("a correction\n\nRetest: nodse=nodes");
    assertThat(status())
        .containsPattern("nodes +- +- +still to run")
        .contains("1 of 2", "out of date")
        .doesNotContain("nodse");
    assertThat(run("build/run-parts record").exit()).isZero();
    assertThat(page()).contains("**Still to run:** `nodes`.");
  }

  @Test
  void aPassCountsOnlyBetweenTheStartAndTheHead() throws Exception {
    String before = shortHash("HEAD");
    commit("the last feature");
    startRelease();
    commit("dropped");
    String dropped = shortHash("HEAD");
    assertThat(run("git reset -q --hard HEAD^").exit()).isZero();

    commit("results\n\nTested: nodes " + before + "\nTested: units " + dropped);
    assertThat(status()).contains("0 of 2 parts");

    write("build/version", "#!/bin/sh\necho 2.0.0\n");
    commit("the next version");
    assertThat(status()).contains("version 2.0.0 has no starting commit");
    assertThat(run("build/run-parts resume").exit()).isEqualTo(2);
  }

  @Test
  void uncommittedChangesAndOptionsRecordNothing() throws Exception {
    assertThat(run("build/run-parts part units -Dseeds=1").output())
        .contains("no result will be recorded");
    assertThat(run("KURVE_E2E_NODES=6 build/run-parts part nodes").exit()).isZero();
    write("source", "changed");
    assertThat(run("build/run-parts part nodes").exit()).isZero();
    assertThat(run("build/run-parts resume").exit()).isEqualTo(2);

    assertThat(run("build/run-parts record").exit()).isZero();
    assertThat(run("git log").output()).doesNotContain("Tested:");
  }

  @Test
  void aFailureCountsBeforeItIsCommittedAndAlthoughTheTestLeftAFile() throws Exception {
    write("e2e/run", "#!/bin/sh\n[ ! -e ../broken ] || ! touch stray\n");
    commit("a scenario that leaves a file");
    assertThat(run("build/run-parts resume 90").exit()).isZero();
    write("../broken", "");

    assertThat(run("build/run-parts part nodes").exit()).isOne();

    assertThat(run("build/run-parts status").exit()).isOne();
    assertThat(run("build/run-parts record && build/run-parts status").output())
        .contains("failed: one two@RELEASE=r1 three");
  }

  @Test
  void resumeCommitsItsResultsWhenItMustStop() throws Exception {
    Files.createDirectory(tree.resolve("e2e/.run"));

    assertThat(run("build/run-parts resume 90").exit()).isEqualTo(2);

    assertThat(status()).contains("1 of 2 parts");
  }

  @Test
  void recordLeavesOtherChangesUncommitted() throws Exception {
    assertThat(run("build/run-parts part nodes").exit()).isZero();
    assertThat(status()).contains("0 of 2 parts", "run ./check record");
    write("source", "changed");

    assertThat(run("git add source && build/run-parts record").exit()).isZero();

    assertThat(status()).contains("1 of 2 parts").doesNotContain("./check record");
    assertThat(run("git status --porcelain").output()).isEqualTo("A  source\n");
  }

  @Test
  void aPartMayHaveItsOwnLimit() throws Exception {
    write("build/parts", "units tests FirstTest\nnodes Required,ordinary,150min one\n");

    assertThat(run("build/run-parts limits").output()).isEqualTo("units 40\nnodes 150\n");
    assertThat(run("build/run-parts part nodes").exit()).isZero();
    assertThat(calls()).containsExactly("up --tls Required --ordinary", "run one", "down");
  }

  @Test
  void anUnknownPartAndAnExistingClusterAreRefused() throws Exception {
    assertThat(run("build/run-parts part none"))
        .isEqualTo(new Result(2, "check: there is no part 'none' — name one of: units nodes\n"));
    Files.createDirectory(tree.resolve("e2e/.run"));
    assertThat(run("build/run-parts part nodes").output()).contains("remove it with e2e/down");

    assertThat(folder.resolve("calls")).doesNotExist();
  }

  @Test
  void aRunAboveItsBudgetFailsAndNamesTheClasses() throws Exception {
    write("../costs", "playgrounds 1 OldIT\nplaygrounds 1 OldIT\nworlds 5 SomeApiTest\n");
    assertThat(run("build/check-budget check ../costs"))
        .isEqualTo(new Result(0, "budget: playgrounds: 2 of 2\n"));

    Result above = run("echo playgrounds 1 NewIT >>../costs; build/check-budget check ../costs");
    assertThat(above.exit()).isOne();
    assertThat(above.output()).contains("playgrounds: 3, but only 2", "2 OldIT", "1 NewIT");
  }

  private String status() throws Exception {
    return run("build/run-parts status").output();
  }

  private String page() throws IOException {
    return Files.readString(tree.resolve(PAGE));
  }

  private String shortHash(String revision) throws Exception {
    return run("git rev-parse --short=10 " + revision).output().strip();
  }

  private void startRelease() throws Exception {
    commit("a release\n\nRelease-Start: 1.0.0 " + shortHash("HEAD"));
  }

  private List<String> calls() throws IOException {
    return Files.readAllLines(folder.resolve("calls"));
  }

  private void commit(String message) throws Exception {
    Result result = run("git add . && git commit -q --allow-empty -m \"" + message + "\"");
    assertThat(result.exit()).as(result.output()).isZero();
  }

  private void write(String name, String content) throws IOException {
    Path file = tree.resolve(name).normalize();
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
  }

  private Result run(String script) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", script).directory(tree.toFile()).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.matches("(GIT|KURVE)_.*"));
    builder.environment().put("GIT_CONFIG_GLOBAL", folder.resolve("gitconfig").toString());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
