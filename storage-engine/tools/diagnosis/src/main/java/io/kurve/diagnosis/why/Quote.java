package io.kurve.diagnosis.why;

/** Shows text that anyone may have written, so that it can't pass for Kurve's own advice. */
final class Quote {
  private static final int MAX_CHARACTERS = 1000;

  private Quote() {}

  /** Backquotes mark the commands that Kurve recommends, so a quotation has none. */
  static String of(String text) {
    String line = oneLine(text).replace('`', '\'');
    String shown =
        line.length() > MAX_CHARACTERS ? line.substring(0, MAX_CHARACTERS) + "..." : line;
    return "\"" + shown.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
  }

  /** Kubernetes accepts any text as a pod's claimName and as a claim's volumeName. */
  static String unlessName(String text) {
    return text.matches("[-.a-z0-9]{1,253}") ? text : of(text);
  }

  /** Also without the characters that move a terminal's cursor or reverse its direction. */
  static String oneLine(String text) {
    return text.replaceAll("[\\p{Z}\\p{Cc}\\p{Cf}]+", " ").strip();
  }
}
