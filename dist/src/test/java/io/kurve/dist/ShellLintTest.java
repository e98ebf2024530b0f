package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code build/lint} on a source tree without git history. */
final class ShellLintTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final String UNQUOTED_VARIABLE = "\nls $1\n";

  @TempDir Path tree = Path.of("");

  private record Result(int exit, String output) {}

  @BeforeEach
  void exemptOneScript() throws IOException {
    write("build/lint-exempt", "tools/old\n");
  }

  @ParameterizedTest
  @CsvSource({
    "tools/new, #!/usr/bin/env bash",
    "tools/old-and-new, #!/bin/sh -e",
    "'with space/new', # shellcheck shell=bash",
    "new.sh, # a library",
    "e2e/scenarios/new, # a scenario"
  })
  void aFaultyNewScriptFails(String name, String firstLine) throws Exception {
    write(name, firstLine + UNQUOTED_VARIABLE);

    Result result = lint();

    assertThat(result.exit()).isNotZero();
    assertThat(result.output()).contains(name, "SC2086");
  }

  @Test
  void exemptScriptsBuildOutputAndOtherLanguagesAreNotChecked() throws Exception {
    write("tools/old", "#!/bin/sh" + UNQUOTED_VARIABLE);
    write("dist/target/generated.sh", "#!/bin/sh" + UNQUOTED_VARIABLE);
    write("tools/python", "#!/usr/bin/env python3" + UNQUOTED_VARIABLE);
    write("tools/clean", "#!/bin/sh\nls \"$1\"\n");

    assertThat(lint()).isEqualTo(new Result(0, "shellcheck: no findings in 1 script(s)\n"));
  }

  /** A new script could otherwise inherit the exemption of a deleted one. */
  @Test
  void everyExemptScriptExists() throws IOException {
    assertThat(Files.readAllLines(ROOT.resolve("build/lint-exempt")))
        .filteredOn(line -> !line.startsWith("#"))
        .isNotEmpty()
        .allSatisfy(script -> assertThat(ROOT.resolve(script)).isRegularFile());
  }

  private void write(String name, String content) throws IOException {
    Path file = tree.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
  }

  private Result lint() throws IOException, InterruptedException {
    Process lint =
        new ProcessBuilder(ROOT.resolve("build/lint").toString(), tree.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(lint.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Result(lint.waitFor(), output);
  }
}
