package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in a folder: mounted without a cluster, and followed by a standby. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RecoveryIT {
  private Path folder;
  private TestPlayground playground;
  private String store;
  private String key;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    folder = temporary;
    Files.createDirectories(folder.resolve("my nas/kurve-backups"));
    store = "--folder=" + folder.resolve("my nas");
    key =
        "--encryption-key-file="
            + Files.writeString(folder.resolve("key"), "0123456789abcdef".repeat(2));
    playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "3GiB", "--tls", "required");
  }

  @AfterAll
  void stop() throws Exception {
    playground.close();
  }

  private void script(String lines) throws Exception {
    Shell.await(Shell.script("cd $1\n" + lines, folder)).ok();
  }

  private void createVolume(String name, String size) throws Exception {
    playground.json("volume", "create", name, "--size", size, "--master-key", "default");
    playground.json("volume", "attach", name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void r11ADirtyFileSystemIsMountedBesideItsOriginal(String type) throws Exception {
    createVolume(type, "320MiB");
    script(
        "mkfs.%1$s -q /dev/kurve/%1$s; mkdir -p live; mount /dev/kurve/%1$s live".formatted(type));
    Shell.Running mount = null;
    try {
      script(
          "head -c 40M /dev/urandom >live/large; sync live/large; echo precious >live/small; sync live/small");
      playground.json("snapshot", "create", type + "@dirty", "--no-sync");
      playground.json("backup", "create", type + "@dirty", store, key);
      mount = playground.start("backup", "mount", type + "@dirty", folder + "/old", store, key);
      Shell.Running running = mount;
      Deadline.await(
          "the backup is mounted",
          () ->
              !running.process().isAlive()
                  || Files.readString(running.out()).contains("mounted at"));

      assertThat(folder.resolve("old/small"))
          .as(Files.readString(mount.err()))
          .hasContent("precious");
      script(
          "mv 'my nas/kurve-backups/data' hidden; cat old/large 2>&1 >/dev/null | grep 'Input/output error'; mv hidden 'my nas/kurve-backups/data'");
      playground.json("backup", "delete", type + "@dirty", store);
      script("cmp live/large old/large; touch old/new 2>&1 | grep Read-only");
    } finally {
      Optional.ofNullable(mount).ifPresent(running -> running.process().destroy());
      script("umount live");
    }

    String device = Shell.await(mount).ok().out().lines().findFirst().orElseThrow();
    assertThat(Path.of(device.replace("device /dev", "/sys/block"), "loop")).doesNotExist();
    assertThat(folder.resolve("old")).isEmptyDirectory();
  }

  @Test
  void r9AGroupIsPromotedToItsCommonInstantWithoutItsBackups() throws Exception {
    createVolume("data", "32MiB");
    createVolume("wal", "32MiB");
    for (int run = 1; run <= 3; run++) {
      script(
          """
          for volume in data wal; do
            dd if=/dev/urandom of=/dev/kurve/$volume bs=1M seek=%1$d count=5 oflag=direct
            blkdiscard -f -o %1$dM -l 64K /dev/kurve/$volume
            dd if=/dev/kurve/$volume of=$volume.%1$d bs=1M iflag=direct
          done
          """
              .formatted(run));
      playground.json("snapshot", "create", "data@" + run, "wal@" + run);
      for (String volume : run < 3 ? List.of("data", "wal") : List.of("data")) {
        playground.json(
            "backup",
            "create",
            volume + "@" + run,
            store,
            key,
            "--label=kurve.io/namespace=shop",
            "--label=kurve.io/claim=" + volume,
            "--label=kurve.io/group-size=2");
        playground.json(
            "backup",
            "restore",
            volume + "@" + run,
            "new-" + volume,
            "--standby",
            "--keep=2",
            "--master-key=default",
            store,
            key);
      }
      playground.json("volume", "resize", "wal", "--size", "64MiB");
    }
    assertThat(playground.json("backup", "claims", store).findValuesAsText("snapshot"))
        .containsExactly("2", "2");
    playground.json(
        "backup", "restore", "wal@1", "spare", "--standby", "--allow-plaintext", store, key);
    assertThat(playground.json("backup", "abandon", "spare", "--standby").get("volumes"))
        .hasSize(1);

    playground.json("backup", "promote", "new-data", "new-wal");

    for (String volume : List.of("data", "wal")) {
      playground.json("volume", "attach", "new-" + volume);
      script("cmp %1$s.2 /dev/kurve/new-%1$s".formatted(volume));
    }
    assertThat(playground.json("snapshot", "list").findValuesAsText("volume"))
        .noneMatch(name -> name.matches("(new|standby)-.*"));
  }

  @Test
  void r12AFullOrMissingShareIsAClearErrorAndLosesNothing() throws Exception {
    String small = "--folder=" + folder.resolve("small");
    script("mkdir small; mount -t tmpfs -o size=10M share small; mkdir small/kurve-backups");
    try {
      for (String snapshot : List.of("demo@a", "demo@b")) {
        script("dd if=/dev/urandom of=/dev/kurve/demo bs=1M count=7 oflag=direct");
        playground.json("snapshot", "create", snapshot);
      }
      playground.json("backup", "create", "demo@a", small);

      Shell.Result full = playground.kurve("backup", "create", "demo@b", small);
      assertThat(full.exit()).isEqualTo(6);
      assertThat(full.err()).contains("the file system is full");

      playground.json("backup", "verify", "demo@a", small);
      script("mount -o remount,size=20M small");
      playground.json("backup", "create", "demo@b", small);
      playground.json("metadata", "export", small);
      script("mount -o remount,ro small");
      playground.json("backup", "verify", "demo@b", small);
      playground.assertRefused(8, "read-only", "backup", "delete", "demo@a", small);
    } finally {
      script("umount small");
    }
    playground.assertRefused(8, "mount the share", "backup", "list", small);
  }

  @Test
  void aStandbyFollowsARolledBackVolumeButNotARecreatedOne() throws Exception {
    playground.json("volume", "create", "twice", "--size", "16MiB");
    for (String snapshot : List.of("twice@a", "twice@b")) {
      playground.json("snapshot", "create", snapshot);
      playground.json("backup", "create", snapshot, store);
      playground.json("backup", "restore", snapshot, "follower", "--standby", store);
      playground.json("snapshot", "rollback", "twice@a");
    }
    playground.json("volume", "delete", "twice");
    playground.json("volume", "create", "twice", "--size", "16MiB");
    playground.json("snapshot", "create", "twice@c");
    playground.json("backup", "create", "twice@c", store);

    Shell.Result refused =
        playground.kurve("backup", "restore", "twice@c", "follower", "--standby", store);
    playground.json("backup", "abandon", "follower", "--standby");

    assertThat(refused.err()).contains("is of another volume");
    assertThat(playground.kurve("backup", "mount", "twice@c", folder + "/blank", store).err())
        .contains("cannot be mounted");
    assertThat(folder.resolve("blank")).doesNotExist();
  }

  @Test
  void aPromotionToABlankPointGivesAVolumeThatANodeWouldFormat() throws Exception {
    createVolume("late", "16MiB");
    for (String snapshot : List.of("late@a", "late@b")) {
      playground.json("snapshot", "create", snapshot);
      playground.json("backup", "create", snapshot, store, key);
      for (String name :
          snapshot.equals("late@a") ? List.of("ahead", "behind") : List.of("ahead")) {
        playground.json(
            "backup", "restore", snapshot, name, "--standby", "--master-key=default", store, key);
      }
      script("dd if=/dev/urandom of=/dev/kurve/late bs=1M count=1 oflag=direct");
    }

    playground.json("backup", "promote", "ahead", "behind");

    assertThat(playground.json("volume", "info", "ahead").get("mapped_bytes").asLong()).isZero();
  }
}
