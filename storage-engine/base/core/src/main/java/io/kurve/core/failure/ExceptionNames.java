package io.kurve.core.failure;

import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Keeps Java's class names out of a status. It works on text, because causes arrive as text from
 * libraries and from servers of other releases.
 */
public final class ExceptionNames {
  private static final Pattern NAME =
      Pattern.compile(
          "\\b(?:[a-z][a-z0-9_]*\\.){2,12}(?:\\w+\\$)?(?<kind>(?:[A-Z]\\w*)?)(?:Exception|Error)\\b(?<colon>: )?");
  private static final Pattern WORD_BOUNDARY =
      Pattern.compile("(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])");

  /** These add nothing to their message. */
  private static final Set<String> GENERIC =
      Set.of("", "IO", "UncheckedIO", "FileSystem", "Runtime", "Completion", "Execution", "Kurve");

  private ExceptionNames() {}

  /** Turns "java.net.UnknownHostException: s3" into "unknown host: s3". */
  public static String toWords(String text) {
    return NAME.matcher(text).replaceAll(ExceptionNames::words);
  }

  private static String words(MatchResult name) {
    boolean hasMessage = name.group("colon") != null;
    if (GENERIC.contains(name.group("kind"))) {
      return hasMessage ? "" : "an unexplained error";
    }
    return WORD_BOUNDARY.matcher(name.group("kind")).replaceAll(" ").toLowerCase(Locale.ROOT)
        + (hasMessage ? ": " : "");
  }
}
