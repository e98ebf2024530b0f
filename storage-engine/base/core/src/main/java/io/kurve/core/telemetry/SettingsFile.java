package io.kurve.core.telemetry;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A file of {@code VARIABLE=value} lines that a server watches (ADR 124). Other lines are ignored,
 * so an older server can read the file of a newer operator.
 */
public final class SettingsFile {
  /** Lists the files, separated by colons. A later file overrides an earlier one. */
  public static final String VARIABLE = "KURVE_TELEMETRY_FILES";

  private static final int MOST_BYTES = 16 << 10;

  private SettingsFile() {}

  /** The files that a value of {@link #VARIABLE} lists. {@code \:} is a colon within a path. */
  public static List<Path> paths(String list) {
    return Stream.of(list.split("(?<!\\\\):"))
        .map(path -> Path.of(path.replace("\\:", ":")))
        .toList();
  }

  /** The value of {@link #VARIABLE} for one file. */
  public static String listOf(Path file) {
    return file.toString().replace(":", "\\:");
  }

  /** A missing file has no settings. The values are not checked. */
  public static Map<Setting, String> read(Path file) throws IOException {
    Map<Setting, String> settings = new EnumMap<>(Setting.class);
    for (String line : text(file).lines().toList()) {
      String[] parts = line.split("=", 2);
      for (Setting setting : Setting.values()) {
        if (parts.length == 2 && parts[0].strip().equals(setting.variable())) {
          settings.put(setting, parts[1].strip());
        }
      }
    }
    return settings;
  }

  private static String text(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MOST_BYTES + 1);
      if (bytes.length > MOST_BYTES) {
        throw new IOException(file + " has more than " + MOST_BYTES + " bytes");
      }
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (NoSuchFileException none) {
      return "";
    }
  }

  public static String format(Map<Setting, String> settings) {
    return settings.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(entry -> entry.getKey().variable() + "=" + entry.getValue() + "\n")
        .collect(Collectors.joining());
  }
}
