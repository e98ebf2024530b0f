package io.kurve.dist;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The rows of docs/reference/metrics.md. */
public final class MetricsReference {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(kurve_\\w+)(?:\\{([\\w,]+)})?` \\| (\\w+) \\|");

  /**
   * @param labels separated by commas
   */
  public record Metric(String type, String labels) {}

  private MetricsReference() {}

  static Page page() throws IOException {
    return Page.read(Page.ROOT.resolve("docs/reference/metrics.md"));
  }

  /** By name. */
  public static Map<String, Metric> all() throws IOException {
    return in(page().text());
  }

  /** Those that a playground has. */
  public static Map<String, Metric> withoutTheOperators() throws IOException {
    return in(page().text().replaceFirst("(?s)## The leading operator.*?\n## ", ""));
  }

  private static Map<String, Metric> in(String text) {
    return ROW.matcher(text)
        .results()
        .collect(
            Collectors.toMap(
                row -> row.group(1),
                row -> new Metric(row.group(3), Objects.requireNonNullElse(row.group(2), ""))));
  }

  /** The first group of each match. */
  static List<String> found(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
