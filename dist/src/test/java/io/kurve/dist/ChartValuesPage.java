package io.kurve.dist;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Renders chart-values.md from values.yaml. The comment directly above a value describes it. A key
 * that is commented out below an empty map is an optional value with an example.
 */
final class ChartValuesPage {
  private static final int INDENT = 2;
  private static final Pattern KEY =
      Pattern.compile("(?<indent> *)(?:# )?(?<name>[a-z]\\w*):(?<value> .*|)");

  private ChartValuesPage() {}

  static String render(String yaml) throws IOException {
    JsonNode defaults = new YAMLMapper().readTree(yaml);
    StringBuilder page =
        new StringBuilder(
            """
            # Chart values

            These are the values of [values.yaml](../../charts/kurve/values.yaml). The chart rejects unknown ones. The
            [Kubernetes reference](kubernetes.md#chart-values) has the limits, and the values that all workloads take.

            """);
    page.append(Markdown.header("Value", "Default", "Meaning"));
    List<String> path = new ArrayList<>();
    List<String> comment = new ArrayList<>();
    for (String line : yaml.lines().toList()) {
      boolean commented = line.strip().startsWith("#");
      Matcher key = KEY.matcher(line);
      int depth = key.matches() ? key.group("indent").length() / INDENT : Integer.MAX_VALUE;
      if (depth <= path.size() && takesKey(at(defaults, path.subList(0, depth)), commented)) {
        path.subList(depth, path.size()).clear();
        path.add(key.group("name"));
        page.append(row(path, at(defaults, path), key.group("value").strip(), comment));
        comment.clear();
      } else if (commented) {
        comment.add(line.strip().substring(1));
      } else {
        comment.clear();
      }
    }
    return page.toString();
  }

  private static boolean takesKey(JsonNode parent, boolean commented) {
    return parent.isObject() && parent.isEmpty() == commented;
  }

  private static JsonNode at(JsonNode root, List<String> path) {
    return path.isEmpty() ? root : root.at("/" + String.join("/", path));
  }

  private static String row(
      List<String> path, JsonNode value, String written, List<String> comment) {
    String name = Markdown.code(String.join(".", path));
    String meaning =
        Markdown.prose(String.join(" ", comment)).replaceAll("docs/([\\w/-]+\\.md)", "[$0](../$1)");
    if (value.isMissingNode()) {
      String example = written.isEmpty() ? "" : " Example: " + Markdown.code(written) + ".";
      return Markdown.row(name, "unset", (meaning + example).strip());
    }
    if (value.isObject() && written.isEmpty()) {
      return meaning.isEmpty() ? "" : Markdown.row(name, "", meaning);
    }
    return Markdown.row(
        name, Markdown.code(written.isEmpty() ? value.toString() : written), meaning);
  }
}
