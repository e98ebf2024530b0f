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
    write(".gitignore", "target/\n");
    for (String script : List.of("run-parts", "test-results", "check-budget")) {
      Files.copy(BuildScripts.find(script), tree.resolve("build").resolve(script), COPY_ATTRIBUTES);
    }
    for (String script : List.of("up", "run", "down")) {
      write("e2e/" + script, E2E);
    }
    write("check", CHECK);
    assertThat(run("chmod +x check e2e/* && git init -q").exit()).isZero();
    commit("first");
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
    assertThat(status()).containsPattern("nodes +- +failed: two@RELEASE=r1\n");
  }

  @Test
  void resumeRunsOnlyWhatHasNotPassedAndALaterPassHidesNoFailure() throws Exception {
    write("../broken", "SecondIT\n");
    assertThat(run("build/run-parts resume").exit()).isOne();
    assertThat(calls())
        .startsWith("long -Dtest=none,FirstTest -Dit.test=none,SecondIT -Dkey=1")
        .contains("run three");
    write("../broken", "");
    write("../calls", "");

    assertThat(run("build/run-parts resume").exit()).isZero();

    assertThat(calls()).containsExactly("long -Dtest=none -Dit.test=none,SecondIT -Dkey=1");
    assertThat(status())
        .contains("passed after a failure of SecondIT@key=1", "1 of 2 parts passed");
    assertThat(run("build/run-parts status").exit()).isOne();
  }

  @Test
  void resumeLeavesAPartThatDoesNotFitForTheNextCall() throws Exception {
    write("build/parts", "nodes bare one\nunits tests FirstTest SecondIT\n");
    commit("other parts");
    assertThat(run("build/run-parts part units").exit()).isZero();
    write("source", "changed");
    commit("a change");

    assertThat(run("build/run-parts resume").output()).containsPattern("units +\\w{10} +not run");
    assertThat(run("build/run-parts resume").output()).contains("2 of 2 parts passed");
  }

  @Test
  void aClassWithoutAReportHasFailed() throws Exception {
    write("../crashed", "FirstTest\n");

    assertThat(run("build/run-parts part units").exit()).isOne();
    assertThat(status()).contains("failed: FirstTest\n");
  }

  @Test
  void aPassOutlivesChangesOfTheManualOnly() throws Exception {
    assertThat(run("build/run-parts resume").exit()).isZero();
    write("docs/page.md", "text");
    commit("the manual");
    assertThat(run("build/run-parts status").exit()).isZero();

    write("source", "changed");
    commit("a change");
    assertThat(status()).containsPattern("nodes +\\w{10} +not run").contains("0 of 2");
  }

  @Test
  void uncommittedChangesAndOptionsRecordNothing() throws Exception {
    assertThat(run("build/run-parts part units -Dseeds=1").output())
        .contains("no result will be recorded");
    write("source", "changed");
    assertThat(run("build/run-parts part nodes").exit()).isZero();
    assertThat(run("build/run-parts resume").exit()).isEqualTo(2);

    assertThat(folder.resolve("cache/kurve/part-results")).doesNotExist();
  }

  @Test
  void aTrailerCarriesAPassToOtherClones() throws Exception {
    commit("results\n\nTested: nodes $(git rev-parse HEAD)");

    assertThat(status())
        .containsPattern("nodes +\\w{10} +passed\n")
        .containsPattern("units +- +not run");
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

  private List<String> calls() throws IOException {
    return Files.readAllLines(folder.resolve("calls"));
  }

  private void commit(String message) throws Exception {
    Result result =
        run(
            "git add . && git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m \""
                + message
                + "\"");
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
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    builder.environment().put("XDG_CACHE_HOME", folder.resolve("cache").toString());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
