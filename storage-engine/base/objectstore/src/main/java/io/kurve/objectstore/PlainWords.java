package io.kurve.objectstore;

import io.kurve.core.failure.ExceptionNames;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Puts what a library or a server says into one line without the names of Java classes. */
final class PlainWords {
  private static final int MAX_CHARACTERS = 300;
  private static final int MAX_CAUSES = 20;

  private PlainWords() {}

  static String of(Throwable failure) {
    return switch (causes(failure).getLast()) {
      case NoSuchFileException missing -> missing.getFile() + " does not exist";
      case AccessDeniedException denied -> "permission denied for " + denied.getFile();
      case NotDirectoryException file -> file.getFile() + " is not a folder";
      case Throwable other ->
          oneLine(Objects.requireNonNullElse(other.getMessage(), "the transfer ended early"));
    };
  }

  /** The failure and its causes, outermost first. */
  static List<Throwable> causes(Throwable failure) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable cause = failure;
        cause != null && causes.size() < MAX_CAUSES;
        cause = cause.getCause()) {
      causes.add(cause);
    }
    return causes;
  }

  static String oneLine(String text) {
    return ExceptionNames.toWords(text.substring(0, Math.min(text.length(), MAX_CHARACTERS)))
        .replaceAll("\\(SDK Attempt Count: \\d+\\)", "")
        .replaceAll("[\\s\\p{Cntrl}]+", " ")
        .strip();
  }
}
