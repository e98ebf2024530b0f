package io.kurve.dist;

import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Pieces of the generated pages. */
final class Markdown {
  private Markdown() {}

  static String code(String text) {
    return "`" + text + "`";
  }

  /** Joins the parts into one line, and escapes markup outside code spans. */
  static String prose(String... parts) {
    String[] spans = String.join(" ", parts).strip().replaceAll("\\s+", " ").split("`", -1);
    for (int outside = 0; outside < spans.length; outside += 2) {
      spans[outside] = spans[outside].replace("*", "\\*").replace("<", "\\<");
    }
    return String.join("`", spans);
  }

  static String header(String... columns) {
    return row(columns) + "|---".repeat(columns.length) + "|\n";
  }

  static String row(String... cells) {
    return Stream.of(cells)
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }
}
