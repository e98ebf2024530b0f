package io.kurve.dist.process;

import static io.kurve.core.Release.VERSION;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars, the chart and the example have the version that {@code build/version} sets. */
final class VersionTest {
  private static final String SCRIPT = "build/version";
  private static final String CHART = "charts/kurve/Chart.yaml";
  private static final String EXAMPLE = "docs/examples/embedded-client/pom.xml";

  @Test
  void theCheckoutHasOneVersionAndDescribesIt() throws Exception {
    assertVersion(Shell.ROOT, VERSION);
    assertThat(Files.readAllLines(Shell.ROOT.resolve("CHANGELOG.md"))).contains("## " + VERSION);
  }

  @Test
  void oneCommandSetsAValidVersionEverywhere(@TempDir Path copy) throws Exception {
    for (String file : List.of(SCRIPT, CHART, EXAMPLE, "pom.xml")) {
      Files.createDirectories(copy.resolve(file).resolve("..").normalize());
      Files.copy(Shell.ROOT.resolve(file), copy.resolve(file));
    }
    String script = copy.resolve(SCRIPT).toString();

    Shell.run("bash", script, "7.10.0").ok();
    for (String invalid : List.of("", "1.2", "v1.2.3", "1.02.3", "1.2.3/")) {
      assertThat(Shell.run("bash", script, invalid).exit()).as(invalid).isEqualTo(2);
    }

    assertVersion(copy, "7.10.0");
  }

  private static void assertVersion(Path root, String version) throws Exception {
    assertThat(Shell.run("bash", root.resolve(SCRIPT).toString()).ok().out())
        .isEqualTo(version + "\n");
    assertThat(Files.readAllLines(root.resolve(CHART)))
        .as("set the version with build/version")
        .contains("version: " + version, "appVersion: " + version);
    assertThat(Files.readString(root.resolve(EXAMPLE))).contains("<kurve.version>" + version + "<");
  }
}
