package io.kurve.core.failure;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/** Explains I/O errors to people. Java's message for a file often has nothing but the path. */
public final class IoFailures {
  private IoFailures() {}

  /** Empty unless a file is missing or forbidden. */
  public static Optional<KurveException> explain(IOException failure) {
    return switch (failure) {
      case AccessDeniedException denied ->
          Optional.of(
              new KurveException(
                  ErrorCode.UNSUPPORTED,
                  "no permission for " + denied.getFile(),
                  "run the command as the file's owner, or as root",
                  denied));
      case NoSuchFileException missing ->
          Optional.of(
              new KurveException(
                  ErrorCode.NOT_FOUND,
                  missing.getFile() + " does not exist",
                  "check the path",
                  missing));
      default -> Optional.empty();
    };
  }

  public static String oneLine(IOException failure) {
    return explain(failure)
        .map(KurveException::oneLine)
        .orElseGet(() -> ExceptionNames.toWords(failure.toString()));
  }
}
