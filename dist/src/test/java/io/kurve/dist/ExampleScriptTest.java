package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code build/example} holds the manual's transcripts against real output. */
final class ExampleScriptTest {
  @TempDir private Path folder;

  private record Result(int exit, String output) {}

  @Test
  void idsTimesAndTheOrderOfRowsMayDiffer() throws Exception {
    assertThat(
            compare(
                    "pvc-0b5e2c1a-77aa-4c1d-9e0f-0123456789ab  Bound  5s\nhost-bcdfg  980 MiB\n",
                    "host-x7k2p 1.2 GiB\npvc-ffe02c1a-1234-4abc-8def-ba9876543210 Bound 2m10s\n")
                .exit())
        .isZero();
  }

  @Test
  void anotherWordOrLineIsReported() throws Exception {
    Result result = compare("health: ok\n", "health: degraded\n");
    assertThat(result.exit()).isNotZero();
    assertThat(result.output()).contains("block check of page.md", "health: degraded");
    assertThat(compare("row\n", "row\nrow\n").exit()).isNotZero();
    assertThat(compare("row\n", "").exit()).isNotZero();
  }

  @Test
  void theCopiesOfTheMetadataMayLagButNotBeMissing() throws Exception {
    String shown = "metadata copies: on 3 disks, current\n";
    assertThat(compare(shown, "metadata copies: on 3 disks, not current yet\n").exit()).isZero();
    assertThat(compare(shown, "").exit()).isNotZero();
  }

  @Test
  void anOutdatedBlockStopsNoLaterOneAndHasItsOwnStatus() throws Exception {
    String page =
        "```console old\n$ echo new\n```\n```sh make\ntouch made\n```\n```sh fail\nexit 3\n```\n";
    assertThat(run(page, "", "old make").exit()).isEqualTo(3);
    assertThat(folder.resolve("made")).exists();
    assertThat(run(page, "", "old fail").exit()).isEqualTo(1);
  }

  @Test
  void aShortenedTranscriptNeedsOnlyItsOwnLines() throws Exception {
    assertThat(compare("one\n...\n", "one\ntwo\n").exit()).isZero();
    assertThat(compare("one\n...\n", "two\n").exit()).isNotZero();
  }

  @Test
  void outputIsRecordedWithThePagesOwnFiles() throws Exception {
    String page =
        """
        1. Step.
           ```yaml data.yaml
           made: 2001-02-03T04:05:06Z
           ```
           ```console check
           $ FILE=data.yaml
           $ cat \\
               $FILE
           %s
           ```
        """;
    assertThat(run(page.formatted("old"), "yes", "data.yaml check")).isEqualTo(new Result(0, ""));
    assertThat(folder.resolve("page.md")).hasContent(page.formatted("made: YYYY-MM-DDT04:05:06Z"));
  }

  @Test
  void aFailedCommandIsNeverRecorded() throws Exception {
    String page = "```console check\n$ ls missing && true\n$ true\n```\n";
    Result result = run(page, "yes", "check");
    assertThat(result.exit()).isNotZero();
    assertThat(result.output()).contains("$ ls missing");
    assertThat(folder.resolve("page.md")).hasContent(page);
  }

  @Test
  void joinedBlocksShareTheirVariablesAndStopAtAFailure() throws Exception {
    String page =
        """
        1. Step.
           ```sh set
           NAME=made
           ```
        ```sh use
        touch "$NAME"
        ```
        ```sh fail
        false
        ```
        ```console check
        $ true
        ```
        """;
    assertThat(run(page, "", "set+fail+use").exit()).isNotZero();
    assertThat(run(page, "", "set+use+check").output()).contains("not both sh");
    assertThat(folder.resolve("made")).doesNotExist();

    assertThat(run(page, "", "set+use check")).isEqualTo(new Result(0, ""));
    assertThat(folder.resolve("made")).exists();
  }

  private Result compare(String shown, String printed) throws Exception {
    Files.writeString(folder.resolve("printed"), printed);
    return run("```console check\n$ cat printed\n" + shown + "```\n", "", "check");
  }

  private Result run(String page, String write, String names) throws Exception {
    Files.writeString(folder.resolve("page.md"), page);
    ProcessBuilder builder =
        new ProcessBuilder(
            "sh", "-c", "\"$0\" page.md " + names, Page.ROOT.resolve("build/example").toString());
    builder.environment().put("KURVE_DOCS_WRITE", write);
    Process process = builder.directory(folder.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }
}
