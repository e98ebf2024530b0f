package io.kurve.fsclient.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OpenFilesTest {
  @TempDir private Path folder;

  @Test
  void aFileIsOpenedOnceAndOnlyTheLatestStayOpen() throws IOException {
    OpenFiles files = new OpenFiles(folder);
    List<FileChannel> used = new ArrayList<>();
    for (int i = 0; i < OpenFiles.MAX_OPEN + 10; i++) {
      Files.createFile(folder.resolve("f" + i));
      files.read("f" + i, used::add);
      files.read("f" + i, file -> assertThat(file).isSameAs(used.getLast()));
    }
    assertThat(used).filteredOn(FileChannel::isOpen).hasSize(OpenFiles.MAX_OPEN);
    files.closeAll();
    assertThat(used).noneMatch(FileChannel::isOpen);
  }

  @Test
  void aReadSurvivesTheEvictionOfItsFile() throws IOException {
    OpenFiles files = new OpenFiles(folder);
    Files.writeString(folder.resolve("f"), "text");
    List<Long> sizes = new ArrayList<>();
    files.read(
        "f",
        file -> {
          files.close("f");
          sizes.add(file.size());
        });
    assertThat(sizes).containsExactly(4L);
  }
}
