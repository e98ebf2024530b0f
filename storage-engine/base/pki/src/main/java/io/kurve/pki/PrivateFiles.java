package io.kurve.pki;

import io.kurve.core.disk.OwnersFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** Small text files that only their owner can read, replaced atomically and durably. */
final class PrivateFiles {
  private PrivateFiles() {}

  /** Reads any bytes, so that a damaged file fails where it is parsed. */
  static Optional<String> read(Path file) throws IOException {
    return Files.exists(file)
        ? Optional.of(Files.readString(file, StandardCharsets.ISO_8859_1))
        : Optional.empty();
  }

  /** Creates missing folders, and does not touch a file that has the text already. */
  static void write(Path file, String text) throws IOException {
    if (read(file).equals(Optional.of(text))) {
      return;
    }
    Path folder = file.toAbsolutePath().resolveSibling(".").normalize();
    createFolder(folder);
    Path unfinished = folder.resolve("." + file.getFileName() + ".new");
    Files.deleteIfExists(unfinished);
    try (FileChannel channel =
        OwnersFile.open(unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      ByteBuffer content = StandardCharsets.ISO_8859_1.encode(text);
      while (content.hasRemaining()) {
        var _ = channel.write(content);
      }
      channel.force(true);
    }
    Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    sync(folder);
  }

  static void createFolder(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      Files.createDirectories(
          folder,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      sync(folder.resolve(".."));
    }
  }

  static void sync(Path folder) throws IOException {
    try (FileChannel channel = FileChannel.open(folder)) {
      channel.force(true);
    }
  }
}
