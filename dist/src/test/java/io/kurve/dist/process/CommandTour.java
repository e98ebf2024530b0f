package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.dist.process.Shell.Result;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Commands that succeed and fail in a known way, for comparing builds. The tour needs a playground
 * with the volume demo attached, and leaves the playground as it was.
 */
final class CommandTour {
  /**
   * @param printed a word that the text output must contain
   */
  private record Step(String command, int exit, String printed) {}

  private static final List<Step> STEPS =
      List.of(
          new Step("playground status", 0, "chunkserver-1"),
          new Step("cluster status", 0, ""),
          new Step("cluster policy", 0, "overcommit"),
          new Step("cluster confirm-clock", 0, ""),
          new Step("disk list", 0, "chunkserver-3"),
          new Step("disk undrain chunkserver-9", 3, "chunkserver-9"),
          new Step("volume create tour --size 16MiB", 0, "tour"),
          new Step("volume create tour --size 32MiB", 4, "tour"),
          new Step("volume create huge --size 1TiB", 6, "huge"),
          new Step("volume attach tour", 0, "/dev/"),
          new Step("volume resize tour --size 32MiB", 0, "32 MiB"),
          new Step("volume resize tour --size 16MiB", 2, "16 MiB"),
          new Step("volume info tour", 0, "host-1"),
          new Step("volume list", 0, "demo"),
          new Step("volume delete tour", 5, "host-1"),
          new Step("volume detach tour", 0, "tour"),
          new Step("volume delete tour --retention 1h", 0, "tour"),
          new Step("volume list --deleted", 0, "tour"),
          new Step("volume undelete tour", 0, "tour"),
          new Step("volume delete tour --retention 1h", 0, "tour"),
          new Step("volume purge tour", 0, "tour"),
          new Step("volume info nobody", 3, "nobody"),
          // bench is the embedded client at work.
          new Step(
              "bench --op randwrite --seconds 1 --warm-up 0 --volume-size 16MiB", 0, "randwrite"),
          new Step("bench --op read --seconds 1 --warm-up 0 --volume-size 16MiB", 0, "read"));

  private final TestPlayground playground;
  private final Path root;

  /**
   * @param root of the built source tree whose command line runs
   */
  CommandTour(TestPlayground playground, Path root) {
    this.playground = playground;
    this.root = root;
  }

  void runWithText() throws Exception {
    for (Step step : STEPS) {
      Result result = run(step, "");
      assertThat(step.exit() == 0 ? result.out() : result.err())
          .as(step.command())
          .isNotBlank()
          .contains(step.printed());
    }
  }

  /** What each step printed. */
  List<JsonNode> runWithJson() throws Exception {
    List<JsonNode> printed = new ArrayList<>();
    for (Step step : STEPS) {
      JsonNode object = new ObjectMapper().readTree(run(step, " -o json").out());
      assertThat(object.path("errors").asLong()).as("I/O errors of %s", step.command()).isZero();
      printed.add(object);
    }
    return printed;
  }

  /** Asserts that each step prints the error code and all JSON keys that it printed before. */
  void runWithJsonLike(List<JsonNode> before) throws Exception {
    List<JsonNode> now = runWithJson();
    for (int i = 0; i < STEPS.size(); i++) {
      String command = STEPS.get(i).command();
      assertThat(now.get(i).at("/error/code"))
          .as(command)
          .isEqualTo(before.get(i).at("/error/code"));
      assertKeysKept(command + ": ", before.get(i), now.get(i));
    }
  }

  private Result run(Step step, String options) throws Exception {
    Result result = playground.kurveOf(root, (step.command() + options).split(" "));
    assertThat(result.exit()).as("%s: %s", result.command(), result.err()).isEqualTo(step.exit());
    return result;
  }

  private static void assertKeysKept(String path, JsonNode before, JsonNode now) {
    assertThat(now.getNodeType()).as(path).isEqualTo(before.getNodeType());
    for (Map.Entry<String, JsonNode> field : before.properties()) {
      assertKeysKept(path + "/" + field.getKey(), field.getValue(), now.path(field.getKey()));
    }
    if (before.has(0) && now.has(0)) {
      assertKeysKept(path + "/0", before.get(0), now.get(0));
    }
  }
}
