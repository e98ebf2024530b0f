package io.kurve.cli;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.IoFailures;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** What is said of everything that can end a command: code, cause and cure. */
final class Wording {
  /** The system's own words: Java has no type for it. */
  private static final String NO_SPACE = "No space left on device";

  private Wording() {}

  static KurveException of(Exception e) {
    return switch (e) {
      case KurveException known -> known;
      case IOException full when String.valueOf(full.getMessage()).contains(NO_SPACE) ->
          new KurveException(
              ErrorCode.NO_SPACE,
              "a file could not be written: " + full.getMessage(),
              "free some disk space",
              full);
      case IOException other -> IoFailures.explain(other).orElseGet(() -> internal(other));
      default -> internal(e);
    };
  }

  private static KurveException internal(Exception e) {
    return new KurveException(ErrorCode.INTERNAL, "internal error in Kurve: " + e, "", e);
  }

  static KurveException of(ParameterException e) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        text(e),
        "%ssee `%s --help`"
            .formatted(suggestion(e), e.getCommandLine().getCommandSpec().qualifiedName()),
        e);
  }

  private static String text(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.isUnknownOption()) {
      String word = unmatched.getUnmatched().getFirst();
      return e.getCommandLine().getSubcommands().isEmpty()
          ? "unexpected argument '" + word + "'"
          : "there is no command '" + word + "'";
    }
    return String.valueOf(e.getMessage()).replace('\n', ' ');
  }

  /** For a word that is almost a command or an option: the library finds a nearest one for any. */
  private static String suggestion(ParameterException e) {
    return e instanceof UnmatchedArgumentException unmatched
        ? unmatched.getSuggestions().stream()
            .findFirst()
            .filter(nearest -> commonLetters(unmatched.getUnmatched().getFirst(), nearest) >= 3)
            .map(nearest -> "did you mean '" + nearest + "'? ")
            .orElse("")
        : "";
  }

  /** At the beginning and at the end. */
  private static int commonLetters(String one, String other) {
    int shorter = Math.min(one.length(), other.length());
    int begin = 0;
    while (begin < shorter && one.charAt(begin) == other.charAt(begin)) {
      begin++;
    }
    int end = 0;
    while (end < shorter - begin
        && one.charAt(one.length() - 1 - end) == other.charAt(other.length() - 1 - end)) {
      end++;
    }
    return begin + end;
  }
}
