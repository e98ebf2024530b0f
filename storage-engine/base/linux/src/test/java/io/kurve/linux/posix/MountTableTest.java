package io.kurve.linux.posix;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountTableTest {
  @Test
  void readsNumbersPointsTypesAndSources() {
    MountTable table =
        MountTable.parse(
            List.of(
                "36 35 7:0 / /mnt\\040with\\040blanks rw,noatime shared:1 - ext4 /dev/loop0 rw",
                "37 35 0:50 / /run/m rw master:2 - fuse.kurve kurve-attachment-1 rw,user_id=0",
                "38 35 0:51 /loop\\0403 /none ro,nosuid - tmpfs  rw",
                "garbage"));

    assertThat(table.mounts())
        .containsExactly(
            new MountTable.Mount(
                "7:0", "/mnt with blanks", "ext4", "/dev/loop0", "/", false, true, List.of("rw")),
            new MountTable.Mount(
                "0:50",
                "/run/m",
                "fuse.kurve",
                "kurve-attachment-1",
                "/",
                false,
                false,
                List.of("rw", "user_id=0")),
            new MountTable.Mount(
                "0:51", "/none", "tmpfs", "", "/loop 3", true, false, List.of("rw")));
  }

  @Test
  void aFileLiesInTheTopmostOfTheNearestMounts() {
    MountTable table =
        MountTable.parse(
            List.of(
                "2 1 0:2 / /var/lib rw - ext4 covered rw",
                "3 2 0:3 / /var/lib rw - ext4 top rw",
                "1 0 0:1 / / rw - overlay root rw"));

    assertThat(List.of("/var/lib", "/var/lib/file", "/var/library"))
        .map(path -> table.holding(Path.of(path)).orElseThrow().source())
        .containsExactly("top", "top", "root");
  }

  @Test
  void aNameThatIsNoTextHidesNoMount(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("mountinfo");
    Files.writeString(
        file, "1 0 7:0 /\u00ff\r /pod rw - ext4 /dev/loop0 rw\n", StandardCharsets.ISO_8859_1);
    assertThat(MountTable.read(file).mounts()).map(MountTable.Mount::point).containsExactly("/pod");
  }
}
