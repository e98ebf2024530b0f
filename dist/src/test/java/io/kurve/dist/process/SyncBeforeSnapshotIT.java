package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots and clones of a mounted volume hold the files that were only in the page cache. */
@Tag("long")
final class SyncBeforeSnapshotIT {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void closedFilesAreInSnapshotsAndClones(String type) throws Exception {
    try (TestPlayground playground = TestPlayground.up(folder)) {
      Path mount = formatAndMount(playground, type);
      Files.writeString(mount.resolve("first"), "one");
      assertThat(
              playground.json("snapshot", "create", "demo@a").at("/snapshots/0/synced").asBoolean())
          .isTrue();
      Files.writeString(mount.resolve("second"), "two");
      playground.kurve("volume", "create", "clone", "--from", "demo").ok();
      assertThat(
              playground
                  .json("snapshot", "create", "demo@b", "--no-sync")
                  .at("/snapshots/0/synced")
                  .isNull())
          .isTrue();
      playground.unmount();

      assertThat(read(playground, "clone", "second")).isEqualTo("two");
      playground.kurve("volume", "create", "restored", "--from", "demo@a").ok();
      assertThat(read(playground, "restored", "first")).isEqualTo("one");
    }
  }

  @Test
  void aSlowSyncIsGivenUpAndAKilledHostsSuccessorCompletesOne() throws Exception {
    try (TestPlayground playground = TestPlayground.up(folder)) {
      Path mount = formatAndMount(playground, "ext4");
      ProcessHandle host = playground.handle("host-1");
      String text = "x".repeat(1 << 20);
      Files.writeString(mount.resolve("file"), text);
      try {
        stall(playground);
        Files.writeString(mount.resolve("file"), "y", StandardOpenOption.APPEND);
        assertThat(playground.kurve("snapshot", "create", "demo@slow").ok().err())
            .contains("was not synced", "within 15 s");
        assertThat(playground.kurve("snapshot", "info", "demo@slow").ok().out())
            .contains("within 15 s");

        assertThat(host.children()).as("the process that still syncs").isNotEmpty();
        TestPlayground.kill9(host);
      } finally {
        playground.kurve("volume", "limit", "demo", "--bandwidth", "0").ok();
      }

      assertThat(playground.kurve("snapshot", "create", "demo@after").ok().err())
          .doesNotContain("not synced");
      playground.awaitCommands("host-1");
      playground.unmount();
      playground.kurve("volume", "create", "restored", "--from", "demo@after").ok();
      assertThat(read(playground, "restored", "file")).hasSize(text.length() + 1).endsWith("xy");
    }
  }

  /** One large read uses up the allowance of the next minute. */
  private static void stall(TestPlayground playground) throws Exception {
    playground.kurve("volume", "limit", "demo", "--bandwidth", "4KiB").ok();
    String input = "if=" + playground.device();
    Deadline.await(
        "the limit applies",
        () -> {
          Shell.run("dd", input, "of=/dev/null", "bs=4k", "count=2", "iflag=direct").ok();
          return playground
              .json("volume", "list", "--limited")
              .at("/limits/0/throttled")
              .asBoolean();
        });
    Shell.run("dd", input, "of=/dev/null", "bs=256k", "count=1", "iflag=direct").ok();
  }

  /** Makes demo small enough for the pool to hold its clones. */
  private static Path formatAndMount(TestPlayground playground, String type) throws Exception {
    playground.kurve("volume", "detach", "demo").ok();
    playground.kurve("volume", "delete", "demo").ok();
    playground.kurve("volume", "create", "demo", "--size", "304MiB").ok();
    playground.kurve("volume", "attach", "demo").ok();
    Shell.run("mkfs." + type, "-q", playground.device()).ok();
    return playground.mount();
  }

  private String read(TestPlayground playground, String volume, String file) throws Exception {
    String device = playground.json("volume", "attach", volume).get("device").asText();
    Path mount = Files.createDirectory(folder.resolve(volume));
    Shell.run("mount", device, mount.toString()).ok();
    try {
      return Files.readString(mount.resolve(file));
    } finally {
      Shell.run("umount", mount.toString()).ok();
    }
  }
}
