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
  record Step(String command, int exit, String printed) {}

  /** The keys that are null until a metaserver's next heartbeat. */
  private static final String REPORTED_LATER = "fs .*/(used_bytes|inodes|metaserver|held_bytes)";

  /** The commands of every release. */
  static final List<Step> VOLUMES =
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

  /** The commands that came after {@link Release#FIRST}. */
  static List<Step> laterFeatures(String bucket, Path mountPoint) {
    String s3 = " --s3 " + bucket;
    return List.of(
        new Step("cluster upgrade", 0, "format"),
        new Step("scrub status", 0, ""),
        new Step("pool create tour", 0, "tour"),
        new Step("pool set tour --failure-domain server", 0, "tour"),
        new Step("pool list", 0, "default"),
        new Step("pool remove tour", 0, "tour"),
        new Step("snapshot create demo@tour", 0, "tour"),
        new Step("snapshot list", 0, "tour"),
        new Step("snapshot info demo@tour", 0, "tour"),
        new Step("snapshot info demo@nobody", 3, "nobody"),
        new Step("snapshot diff demo@tour", 0, ""),
        new Step("snapshot rollback demo@tour", 5, "demo"),
        new Step("volume create tour --from demo@tour", 0, "tour"),
        new Step("volume flatten tour", 0, "tour"),
        new Step("volume delete tour", 0, "tour"),
        new Step("backup create demo@tour --label by=tour" + s3, 0, "tour"),
        new Step("backup list" + s3, 0, "tour"),
        new Step("backup verify demo@tour" + s3, 0, "tour"),
        new Step("backup verify demo@nobody" + s3, 3, "nobody"),
        new Step("backup restore demo@tour restored" + s3, 0, "restored"),
        new Step("backup prune --label by=tour --keep 1" + s3, 0, ""),
        new Step("backup delete demo@tour" + s3, 0, "tour"),
        new Step("volume delete restored", 0, "restored"),
        new Step("snapshot delete demo@tour", 0, "tour"),
        new Step("fs create tour --size 16MiB" + s3, 0, "tour"),
        new Step("fs create tour --size 32MiB" + s3, 4, "tour"),
        new Step("fs resize tour --size 32MiB", 0, "tour"),
        new Step("fs mount tour " + mountPoint, 0, "tour"),
        new Step("fs warmup " + mountPoint, 0, ""),
        new Step("fs check tour", 0, "tour"),
        new Step("fs adopt tour", 0, "tour"),
        new Step("fs info tour", 0, "tour"),
        new Step("fs info nobody", 3, "nobody"),
        new Step("fs list", 0, "tour"),
        new Step("fs unmount " + mountPoint, 0, ""),
        new Step("fs evict tour --host nobody", 0, ""),
        new Step("fs delete tour --force --retention 1h", 0, "tour"),
        new Step("fs restore tour --as renamed", 0, "renamed"),
        new Step("fs delete renamed --force --retention 1h", 0, "renamed"),
        new Step("fs purge renamed", 0, "renamed"));
  }

  /** The commands and options that came with {@link Release#FOURTH}. */
  static List<Step> standbysAndFolders(Path share) {
    String folder = " --folder " + share;
    String labels = " --label kurve.io/namespace=shop --label kurve.io/claim=data";
    return List.of(
        new Step("cluster status", 0, "metadata copies"),
        new Step("snapshot create demo@tour", 0, "tour"),
        new Step("backup create demo@tour" + labels + folder, 0, "tour"),
        new Step("backup list" + folder + "/missing", 8, "missing"),
        new Step("backup claims" + folder, 0, "shop"),
        new Step("backup restore demo@tour spare --standby" + folder, 0, "spare"),
        new Step("backup abandon spare --standby", 0, "spare"),
        new Step("backup restore demo@tour copy --standby --keep 2" + folder, 0, "copy"),
        new Step("backup promote copy", 0, "copy"),
        new Step("backup promote nobody", 3, "nobody"),
        new Step("backup delete demo@tour" + folder, 0, "tour"),
        new Step("volume delete copy", 0, "copy"),
        new Step("snapshot delete demo@tour", 0, "tour"),
        new Step("volume create tour --size 16MiB --migratable", 0, "tour"),
        new Step("volume attach tour --host host-2", 0, "/dev/"),
        new Step("volume detach tour --host host-2", 0, "tour"),
        new Step("volume delete tour", 0, "tour"),
        new Step("fs create tour --size 16MiB --early-replies", 0, "tour"),
        new Step("fs prefixes", 0, ""),
        new Step("fs delete tour --force", 0, "tour"),
        new Step("pool set default --replicas 3", 0, "default"));
  }

  private final List<Step> steps;
  private final TestPlayground playground;
  private final Path root;

  /**
   * @param root of the built source tree whose command line runs
   */
  CommandTour(TestPlayground playground, Path root, List<Step> steps) {
    this.steps = steps;
    this.playground = playground;
    this.root = root;
  }

  void runWithText() throws Exception {
    for (Step step : steps) {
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
    for (Step step : steps) {
      JsonNode object = new ObjectMapper().readTree(run(step, " -o json").out());
      assertThat(object.path("errors").asLong()).as("I/O errors of %s", step.command()).isZero();
      printed.add(object);
    }
    return printed;
  }

  /** Asserts that each step prints the error code and all JSON keys that it printed before. */
  void runWithJsonLike(List<JsonNode> before) throws Exception {
    List<JsonNode> now = runWithJson();
    for (int i = 0; i < steps.size(); i++) {
      String command = steps.get(i).command();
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
    assertThat(now.isMissingNode()).as("%s is missing", path).isFalse();
    if (before.isNull() || (now.isNull() && path.matches(REPORTED_LATER))) {
      return;
    }
    assertThat(now.getNodeType()).as(path).isEqualTo(before.getNodeType());
    for (Map.Entry<String, JsonNode> field : before.properties()) {
      assertKeysKept(path + "/" + field.getKey(), field.getValue(), now.path(field.getKey()));
    }
    if (before.has(0) && now.has(0)) {
      assertKeysKept(path + "/0", before.get(0), now.get(0));
    }
  }
}
