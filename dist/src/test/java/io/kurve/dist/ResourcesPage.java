package io.kurve.dist;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Renders resources.md from the custom resource definitions. */
final class ResourcesPage {
  /** Kubernetes documents the types of these fields. */
  private static final Set<String> POD_FIELDS = Set.of("affinity", "resources", "tolerations");

  private final StringBuilder page =
      new StringBuilder(
          """
          # Resources

          These are the fields of Kurve's resources, as `kubectl explain` shows them. A rule is the message with which the API server refuses
          a wrong value. The [Kubernetes reference](kubernetes.md) describes what the operator does with the fields.
          """);

  /** Where each set of fields was first listed. */
  private final Map<JsonNode, String> listed = new HashMap<>();

  private ResourcesPage() {}

  static String render(List<JsonNode> definitions) {
    ResourcesPage resources = new ResourcesPage();
    definitions.forEach(definition -> resources.addKind(definition.path("spec")));
    return resources.page.toString();
  }

  private void addKind(JsonNode spec) {
    String kind = spec.at("/names/kind").asText();
    JsonNode schema = spec.at("/versions/0/schema/openAPIV3Schema");
    String summary =
        "API: `%s/%s`. Scope: %s. Short name: %s."
            .formatted(
                spec.path("group").asText(),
                spec.at("/versions/0/name").asText(),
                spec.path("scope").asText().toLowerCase(Locale.ROOT),
                codes(spec.at("/names/shortNames")));
    page.append("\n## ").append(kind).append("\n\n");
    page.append(Markdown.prose(summary, rules(schema))).append("\n\n");
    page.append(Markdown.header("Field", "Type", "Meaning"));
    addFields(kind, "", schema);
  }

  private void addFields(String kind, String prefix, JsonNode parent) {
    for (Map.Entry<String, JsonNode> property : parent.path("properties").properties()) {
      String name = property.getKey();
      JsonNode field = property.getValue();
      JsonNode element = field.has("items") ? field.path("items") : field;
      String path = prefix + name + (field.has("items") ? "[]" : "");
      JsonNode children = element.path("properties");
      String earlier = listed.get(children);
      boolean embedded = POD_FIELDS.contains(name);
      String type = embedded ? "as in a pod" : earlier == null ? type(element) : "as " + earlier;
      boolean required =
          parent.path("required").valueStream().anyMatch(one -> one.asText().equals(name));
      String meaning =
          Markdown.prose(
              required ? "Required." : "",
              field.path("description").asText(),
              limits(field),
              rules(field));
      page.append(Markdown.row(Markdown.code(path), type, meaning));
      if (!embedded && earlier == null && !children.isMissingNode()) {
        listed.put(children, "[`" + path + "`](#" + kind.toLowerCase(Locale.ROOT) + ")");
        addFields(kind, path + ".", element);
      }
    }
  }

  private static String type(JsonNode field) {
    return field.has("additionalProperties") ? "map" : field.path("type").asText();
  }

  private static String limits(JsonNode field) {
    List<String> sentences = new ArrayList<>();
    if (field.has("enum")) {
      sentences.add("One of " + codes(field.path("enum")) + ".");
    }
    if (field.has("minimum")) {
      sentences.add("Minimum: " + field.path("minimum").asLong() + ".");
    }
    if (field.has("maximum")) {
      sentences.add("Maximum: " + field.path("maximum").asLong() + ".");
    }
    if (field.has("maxItems")) {
      sentences.add("At most " + field.path("maxItems").asLong() + " entries.");
    }
    if (field.path("default").isValueNode()) {
      sentences.add("Default: " + Markdown.code(field.path("default").asText()) + ".");
    }
    return String.join(" ", sentences);
  }

  private static String rules(JsonNode field) {
    List<String> messages = new ArrayList<>();
    for (JsonNode schema : List.of(field, field.path("items"))) {
      messages.addAll(schema.path("x-kubernetes-validations").findValuesAsText("message"));
    }
    return messages.isEmpty() ? "" : "Rules: " + String.join("; ", messages) + ".";
  }

  private static String codes(JsonNode values) {
    return values
        .valueStream()
        .map(value -> Markdown.code(value.asText()))
        .collect(Collectors.joining(", "));
  }
}
