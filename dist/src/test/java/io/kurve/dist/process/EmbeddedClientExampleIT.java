package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.admin.ClusterFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The steps of docs/use/embedded-client.md. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class EmbeddedClientExampleIT {
  private static final Path JDK = pathProperty("java.home");

  /**
   * Builds a copy, because other tests use the checkout's jars. The temporary Maven repository
   * links to the user's downloads, but has its own io/kurve.
   */
  private static final String BUILD =
      """
      checkout=$1 work=$2 downloads=$3
      export JAVA_HOME=$4
      repository=$work/repository
      mkdir -p "$work/source" "$repository/io"
      find "$downloads/" -mindepth 1 -maxdepth 1 ! -name io -exec ln -st "$repository" {} +
      find "$downloads/io/" -mindepth 1 -maxdepth 1 ! -name kurve -exec ln -st "$repository/io" {} +
      maven() { mvn -B -ntp -q "-Dmaven.repo.local=$repository" "$@"; }

      cd "$checkout"
      tar -c --exclude=target .mvn pom.xml build csi-driver dist operator storage-engine |
        tar -xC "$work/source"
      tar -cC docs/examples --exclude=target embedded-client | tar -xC "$work"
      cd "$work/source"
      maven -Dmaven.test.skip=true -pl storage-engine/block/client -am install
      cd "$work/embedded-client"
      maven compile dependency:copy-dependencies
      rm -r "$repository" "$work/source"
      """;

  @TempDir Path folder = Path.of("");

  @Test
  void theExampleBuildsOutsideTheCheckoutAndWritesToAPlayground() throws Exception {
    Shell.Running build =
        Shell.script(BUILD, Shell.ROOT, folder, pathProperty("localRepository"), JDK);
    Shell.await(build, Duration.ofMinutes(20)).ok();

    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "32MiB", "--disk-size", "512MiB")) {
      assertThat(runExample(playground, "hello").ok().out()).isEqualTo("Hello, Kurve\n");

      playground.json("volume", "attach", "hello");
      assertThat(Shell.run("head", "-c", "12", "/dev/kurve/hello").ok().out())
          .isEqualTo("Hello, Kurve");

      Shell.Result taken = runExample(playground, "demo");
      assertThat(taken.exit()).isEqualTo(1);
      assertThat(taken.err()).contains("ALREADY_EXISTS");
    }
  }

  private Shell.Result runExample(TestPlayground playground, String volume) throws Exception {
    ClusterFile cluster = ClusterFile.read(playground.directory().resolve(ClusterFile.NAME));
    Path target = folder.resolve("embedded-client/target");
    return Shell.run(
        JDK.resolve("bin/java").toString(),
        "--enable-native-access=ALL-UNNAMED",
        "--sun-misc-unsafe-memory-access=allow",
        "-cp",
        target + "/classes:" + target + "/dependency/*",
        "com.example.HelloVolume",
        cluster.mds().getFirst().toString(),
        cluster.cluster().toString(),
        cluster.credentials().key().orElseThrow().toString(),
        volume);
  }

  private static Path pathProperty(String name) {
    return Path.of(Objects.requireNonNull(System.getProperty(name), name));
  }
}
