package io.kurve.fsclient.cache;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The file operations that the parts of the disk cache share. */
public final class Folders {
  private Folders() {}

  /** The cache holds the data of all users, so only its owner may enter. */
  public static Path create(Path folder) throws IOException {
    return Files.createDirectories(
        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  public static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.sorted().toList();
    }
  }

  public static void delete(Path folder) throws IOException {
    try (Stream<Path> tree = Files.walk(folder)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  public static void sync(Path fileOrFolder) throws IOException {
    try (FileChannel channel = FileChannel.open(fileOrFolder)) {
      channel.force(true);
    }
  }

  public static FileChannel openOrCreate(Path file) throws IOException {
    return FileChannel.open(
        file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  /** Fills the buffer from its start, or less at the file's end. */
  public static void read(FileChannel file, ByteBuffer into, long offset) throws IOException {
    while (into.hasRemaining()) {
      if (file.read(into, offset + into.position()) < 0) {
        return;
      }
    }
  }

  /** The buffer's position does not move. */
  public static void write(FileChannel file, ByteBuffer content, long offset) throws IOException {
    ByteBuffer rest = content.slice();
    while (rest.hasRemaining()) {
      file.write(rest, offset + rest.position());
    }
  }

  public static KurveException failure(Path folder, IOException cause) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "the cache folder " + folder + " cannot be used: " + cause,
        "check its permissions, and the health and free space of its disk",
        cause);
  }
}
