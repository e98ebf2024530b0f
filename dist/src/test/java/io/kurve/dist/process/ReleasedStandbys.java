package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A backup folder that a {@link Release} fills, and two standbys that follow it. This build
 * promotes one standby as the release has left it, and first applies a new backup to the other.
 */
final class ReleasedStandbys {
  private static final int MIB = 1 << 20;
  private static final Path SOURCE = Path.of("/dev/kurve/source");

  private final TestPlayground playground;
  private final Path old;
  private final String folderOptions;
  private final DeviceImage content = new DeviceImage(16 * MIB);

  /** The content of the backups source@0, source@1 and so on. */
  private final List<DeviceImage> backups = new ArrayList<>();

  ReleasedStandbys(TestPlayground playground, Path old) throws IOException {
    this.playground = playground;
    this.old = old;
    Path share = playground.directory().resolveSibling("nas");
    Files.createDirectories(share.resolve("kurve-backups"));
    Path key = Files.writeString(share.resolveSibling("nas.key"), "0123456789abcdef".repeat(2));
    folderOptions = " --folder " + share + " --encryption-key-file " + key;
  }

  void create() throws Exception {
    run(old, "volume create source --size 16MiB --master-key default");
    run(old, "volume attach source");
    changeAndBackUp(old);
    restore(old, "source@0 continued --standby");
    changeAndBackUp(old);
    restore(old, "source@1 continued --standby");
    restore(old, "source@1 unchanged --standby");
  }

  void assertCompleteAndUsable() throws Exception {
    playground.json("backup", "promote", "unchanged");
    assertHolds("unchanged", 1);

    assertHolds("source", 1);
    assertThat(changeAndBackUp(Shell.ROOT).get("parent").isNull())
        .as("this build's first backup is full")
        .isFalse();
    restore(Shell.ROOT, "source@2 continued --standby");
    playground.json("backup", "promote", "continued");
    assertHolds("continued", 2);

    restore(Shell.ROOT, "source@0 first");
    assertHolds("first", 0);
    assertThat(playground.json("volume", "list").findValuesAsText("name"))
        .noneMatch(name -> name.startsWith("standby-"));
  }

  private JsonNode changeAndBackUp(Path build) throws Exception {
    String snapshot = "source@" + backups.size();
    content.write(SOURCE, backups.size() * MIB, 2 * MIB);
    backups.add(content.copy());
    run(build, "snapshot create " + snapshot);
    return run(build, "backup create " + snapshot + folderOptions);
  }

  private void restore(Path build, String arguments) throws Exception {
    run(build, "backup restore " + arguments + " --master-key default" + folderOptions);
  }

  private void assertHolds(String volume, int backup) throws Exception {
    playground.json("volume", "attach", volume);
    backups.get(backup).assertIsOn(SOURCE.resolveSibling(volume));
  }

  private JsonNode run(Path build, String command) throws Exception {
    return playground.jsonOf(build, command.split(" "));
  }
}
