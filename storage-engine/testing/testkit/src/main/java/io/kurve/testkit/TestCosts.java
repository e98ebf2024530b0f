package io.kurve.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;

/**
 * What makes tests slow. Fixtures count each use, and {@code build/check-budget} compares the sums
 * with {@code build/budgets}. Unlike durations, the counts do not depend on the machine.
 */
public enum TestCosts {
  /** New playgrounds. */
  PLAYGROUNDS,
  /** Calls of {@code playground up} on an existing playground. */
  RESTARTS,
  /** Processes that are started through the launcher. */
  COMMANDS,
  /** Clusters on the API server. */
  WORLDS,
  /** Seeds of the simulation. */
  SEEDS;

  /** Names the file that gets a line "COST COUNT CLASS" for each use. */
  private static final String FILE_PROPERTY = "kurve.test.costs";

  /** A use within a polling loop is not counted, because the number of polls varies. */
  public void count(long count) {
    String file = System.getProperty(FILE_PROPERTY);
    if (file == null) {
      return;
    }
    List<String> callers =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .map(StackWalker.StackFrame::getClassName)
                    .filter(type -> type.startsWith("io.kurve."))
                    .map(type -> type.replaceAll(".*\\.|\\$.*", ""))
                    .toList());
    if (callers.contains("Deadline")) {
      return;
    }
    String line = name().toLowerCase(Locale.ROOT) + " " + count + " " + callers.getLast() + "\n";
    try {
      Files.writeString(Path.of(file), line, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
