package io.kurve.dist.process;

import static io.kurve.core.Release.VERSION;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster status} during an upgrade from a release. */
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.HOURS) // may build the release
final class MixedVersionsIT {
  /** What the status shows for the servers of {@link Release#SECOND}, which report no version. */
  private static final String UNREPORTED = "0.1.0";

  @ForEachRelease(since = Release.SECOND)
  void theStatusFollowsARollingUpgradeAndStaysHealthy(Release release, @TempDir Path folder)
      throws Exception {
    Path old = release.build();
    String oldVersion =
        release.isBefore(Release.THIRD)
            ? UNREPORTED
            : Shell.run(old.resolve("build/version").toString()).ok().out().strip();
    try (TestPlayground playground =
        TestPlayground.upWithBuild(old, folder, "--size", "32MiB", "--disk-size", "2GiB")) {
      playground.kurveOf(old, "fs", "create", "files", "--size", "128MiB").ok();
      awaitVersions(playground, "mds", oldVersion);
      assertThat(notices(playground)).doesNotContain("VERSIONS_DIFFER");

      upgrade(playground, "chunkserver-1");
      awaitVersions(playground, "chunkserver", VERSION, oldVersion, oldVersion);

      upgrade(playground, "mds-1");
      awaitVersions(playground, "mds", VERSION);
      awaitVersions(playground, "chunkserver", VERSION, oldVersion, oldVersion);
      awaitVersions(playground, "metaserver", oldVersion);
      awaitVersions(playground, "volume-host", oldVersion);
      assertThat(notices(playground)).contains("VERSIONS_DIFFER");

      // A keeper starts hosts of its own build.
      for (String server : List.of("chunkserver-2", "chunkserver-3", "metaserver-1", "keeper-1")) {
        upgrade(playground, server);
      }
      Deadline.await(
          "the new keeper holds the device",
          () -> playground.log("host-1").contains("reconnected to a keeper"));
      playground.kill9("host-1");
      awaitVersions(playground, "metaserver", VERSION);
      awaitVersions(playground, "volume-host", VERSION);
      assertThat(notices(playground)).doesNotContain("VERSIONS_DIFFER");
    }
  }

  private static void upgrade(TestPlayground playground, String server) throws Exception {
    playground.kill9(server);
    playground.upAgain();
    playground.awaitHealth("ok");
  }

  private static List<String> notices(TestPlayground playground) throws Exception {
    return playground.json("cluster", "status").get("notices").findValuesAsText("code");
  }

  private static void awaitVersions(TestPlayground playground, String role, String... expected)
      throws Exception {
    Deadline.await(
        "the role " + role + " has the versions " + List.of(expected),
        () -> {
          List<String> versions = new ArrayList<>();
          for (JsonNode server : playground.json("cluster", "status").get("servers")) {
            if (server.get("role").asText().equals(role)) {
              versions.add(server.get("version").asText());
            }
          }
          return versions.equals(List.of(expected));
        });
  }
}
