package io.kurve.core.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OwnersFileTest {
  @TempDir private Path folder;

  @Test
  void nobodyElseCanOpenWhatItMakes() throws Exception {
    Path file = folder.resolve("lock");
    for (int time = 0; time < 2; time++) {
      try (FileChannel channel =
          OwnersFile.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        assertThat(channel.isOpen()).isTrue();
      }
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
  }
}
