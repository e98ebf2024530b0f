package io.kurve.playground;

import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;

/**
 * The AWS_* and KURVE_S3_* variables that {@code up} was given, kept for the servers that a later
 * one starts.
 */
record S3Variables(Path file) {
  private static final String KEY_ID = "AWS_ACCESS_KEY_ID";
  private static final Set<String> KEYS =
      Set.of(KEY_ID, "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN");

  /**
   * Adds the environment's variables to the stored ones.
   *
   * @return whether that has changed anything
   */
  boolean remember(Map<String, String> environment) throws IOException {
    Map<String, String> before = read();
    Map<String, String> after = new TreeMap<>(before);
    if (environment.containsKey(KEY_ID)) {
      // A token fits only the keys that it came with.
      after.keySet().removeAll(KEYS);
    }
    environment.forEach((name, value) -> {
      if (name.startsWith("AWS_") || name.startsWith("KURVE_S3_")) {
        after.put(name, namesFile(name) && !value.isEmpty() ? absolute(value) : value);
      }
    });
    if (after.equals(before)) {
      return false;
    }
    Properties stored = new Properties();
    stored.putAll(after);
    Path unfinished = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(unfinished);
    Files.createFile(
        unfinished,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (Writer out = Files.newBufferedWriter(unfinished)) {
      stored.store(out, null);
    }
    Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    return true;
  }

  Map<String, String> read() throws IOException {
    Properties stored = new Properties();
    if (Files.exists(file)) {
      try (Reader in = Files.newBufferedReader(file)) {
        stored.load(in);
      }
    }
    Map<String, String> variables = new TreeMap<>();
    stored.forEach((name, value) -> variables.put((String) name, (String) value));
    return variables;
  }

  private static boolean namesFile(String variable) {
    return variable.equals("AWS_CA_BUNDLE") || variable.endsWith("_FILE");
  }

  /** A later command may run in another folder. */
  private static String absolute(String path) {
    return path.startsWith("~") ? path : Path.of(path).toAbsolutePath().toString();
  }
}
