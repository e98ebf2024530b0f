package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** The files that a folder must contain. */
final class FolderImage {
  private final Map<String, byte[]> files = new TreeMap<>();

  FolderImage copy() {
    FolderImage copy = new FolderImage();
    copy.files.putAll(files);
    return copy;
  }

  /** Writes the same random bytes to a file, which may be new, and to this image. */
  void write(Path folder, String name, int offset, int length) throws IOException {
    byte[] data = new byte[length];
    ThreadLocalRandom.current().nextBytes(data);
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve(name).toFile(), "rw")) {
      file.seek(offset);
      file.write(data);
    }
    // Copies of this image share the old array.
    byte[] before = files.getOrDefault(name, new byte[0]);
    byte[] after = Arrays.copyOf(before, Math.max(before.length, offset + length));
    System.arraycopy(data, 0, after, offset, length);
    files.put(name, after);
  }

  void delete(Path folder, String name) throws IOException {
    Files.delete(folder.resolve(name));
    files.remove(name);
  }

  void assertIsIn(Path folder) throws IOException {
    try (Stream<Path> listed = Files.list(folder)) {
      assertThat(listed.toList())
          .containsExactlyInAnyOrderElementsOf(
              files.keySet().stream().map(name -> folder.resolve(name)).toList());
    }
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Path path = folder.resolve(file.getKey());
      assertThat(Arrays.mismatch(Files.readAllBytes(path), file.getValue()))
          .as("the offset of the first wrong byte in %s", path)
          .isEqualTo(-1);
    }
  }
}
