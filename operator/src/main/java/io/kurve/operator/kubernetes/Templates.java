package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Manifests from the YAML files beside this class. {@code ${name}} in a text stands for a value; a
 * text that is nothing else becomes the value itself, be it a number or a map. Values are put into
 * the parsed tree, so none can change its structure.
 */
public final class Templates {

  private static final Pattern PLACE = Pattern.compile("\\$\\{(\\w+)}");

  private final KubernetesSerialization serialization;
  private final List<LocalObjectReference> pullSecrets;
  private final Map<String, JsonNode> parsed = new ConcurrentHashMap<>();

  public Templates(KubernetesSerialization serialization) {
    this(serialization, List.of());
  }

  /**
   * @param pullSecrets the names of the Secrets that every template has as {@code ${pullSecrets}}
   */
  public Templates(KubernetesSerialization serialization, List<String> pullSecrets) {
    this.serialization = serialization;
    this.pullSecrets = pullSecrets.stream().map(LocalObjectReference::new).toList();
  }

  public ObjectNode fill(String template, Map<String, ?> values) {
    Map<String, Object> all = new HashMap<>(values);
    all.put("pullSecrets", pullSecrets);
    return (ObjectNode) filled(parsed.computeIfAbsent(template, this::read), all);
  }

  public JsonNode tree(Object value) {
    return serialization.convertValue(value, JsonNode.class);
  }

  private JsonNode read(String template) {
    try (InputStream in =
        Objects.requireNonNull(Templates.class.getResourceAsStream(template + ".yaml"), template)) {
      return serialization.unmarshal(in, JsonNode.class);
    } catch (IOException e) {
      throw new UncheckedIOException("the template " + template + " can't be read", e);
    }
  }

  private JsonNode filled(JsonNode node, Map<String, ?> values) {
    if (node.isObject()) {
      ObjectNode object = JsonNodeFactory.instance.objectNode();
      node.properties()
          .forEach(field -> object.set(field.getKey(), filled(field.getValue(), values)));
      return object;
    }
    if (node.isArray()) {
      ArrayNode array = JsonNodeFactory.instance.arrayNode();
      node.forEach(element -> array.add(filled(element, values)));
      return array;
    }
    if (!node.isTextual()) {
      return node;
    }
    Function<MatchResult, Object> value =
        place -> Objects.requireNonNull(values.get(place.group(1)), place.group());
    Matcher places = PLACE.matcher(node.asText());
    return places.matches()
        ? tree(value.apply(places)).deepCopy()
        : JsonNodeFactory.instance.textNode(
            places.replaceAll(place -> Matcher.quoteReplacement(value.apply(place).toString())));
  }

  /**
   * Lays a patch over a tree: maps are merged, lists of things with a name are merged by it, null
   * removes, and all else replaces.
   */
  public static void merge(ObjectNode target, JsonNode patch) {
    for (Map.Entry<String, JsonNode> field : patch.properties()) {
      JsonNode there = target.path(field.getKey());
      JsonNode wanted = field.getValue();
      if (wanted.isNull()) {
        target.remove(field.getKey());
      } else if (there instanceof ObjectNode object && wanted.isObject()) {
        merge(object, wanted);
      } else if (there instanceof ArrayNode list && areNamed(list) && areNamed(wanted)) {
        wanted.forEach(element -> mergeByName(list, element));
      } else {
        target.set(field.getKey(), wanted.deepCopy());
      }
    }
  }

  private static boolean areNamed(JsonNode list) {
    return list.isArray()
        && !list.isEmpty()
        && list.valueStream().allMatch(element -> element.has("name"));
  }

  private static void mergeByName(ArrayNode list, JsonNode element) {
    for (JsonNode there : list) {
      if (there.path("name").equals(element.path("name"))) {
        merge((ObjectNode) there, element);
        return;
      }
    }
    list.add(element.<JsonNode>deepCopy());
  }
}
