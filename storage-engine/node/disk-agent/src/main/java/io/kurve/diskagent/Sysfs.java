package io.kurve.diskagent;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads the kernel's attributes of devices. What a device does not have is empty. */
final class Sysfs {

  private Sysfs() {}

  /** The first of these attributes that has a value. */
  static String first(Path folder, String... files) {
    return Stream.of(files)
        .map(file -> text(folder.resolve(file)))
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }

  static String text(Path file) {
    return raw(file).trim();
  }

  static String raw(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return ""; // drivers say so in several ways that a device has no such attribute
    }
  }

  static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }
}
