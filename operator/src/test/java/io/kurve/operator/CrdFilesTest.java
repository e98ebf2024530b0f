package io.kurve.operator;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crdv2.generator.CRDGenerator;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.api.KurvePool;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.api.KurveVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The checked-in definitions are those of the classes. {@code -Dkurve.crds.write=true} makes them
 * so.
 */
class CrdFilesTest {

  private static final List<Path> FOLDERS =
      List.of(Path.of("../crds"), Path.of("../charts/kurve/crds"));

  private static final List<Class<? extends HasMetadata>> KINDS =
      List.of(
          KurveCluster.class,
          KurveDisk.class,
          KurvePool.class,
          KurveVolume.class,
          KurveSchedule.class,
          KurveRestore.class);

  private final KubernetesSerialization yaml = new KubernetesSerialization();

  @Test
  void theyAreAsTheClassesSay(@TempDir Path generated) throws IOException {
    new CRDGenerator().customResourceClasses(KINDS).inOutputDir(generated.toFile()).generate();
    Map<String, String> wanted = new TreeMap<>();
    for (Map.Entry<String, String> file : files(generated).entrySet()) {
      wanted.put(file.getKey().replace("-v1.yml", ".yaml"), finished(file.getValue()));
    }
    assertThat(wanted.keySet()).hasSameSizeAs(KINDS);
    for (Path folder : FOLDERS) {
      if (Boolean.getBoolean("kurve.crds.write")) {
        for (Map.Entry<String, String> file : wanted.entrySet()) {
          Files.writeString(
              Files.createDirectories(folder).resolve(file.getKey()), file.getValue());
        }
      }
      assertThat(files(folder))
          .withFailMessage(
              "%s is not as the classes say: ./check quick -Dkurve.crds.write=true writes it",
              folder)
          .isEqualTo(wanted);
    }
  }

  /** Helm knows nothing of definitions: its schema has a line with the names of all fields. */
  @Test
  void theChartKnowsEveryFieldOfACluster() throws IOException {
    JsonNode definition =
        yaml.unmarshal(
            Files.readString(FOLDERS.getFirst().resolve("kurveclusters.kurve.io.yaml")),
            JsonNode.class);
    JsonNode spec = definition.at("/spec/versions/0/schema/openAPIV3Schema/properties/spec");
    Path file = Path.of("../charts/kurve/values.schema.json");
    String wanted =
        Files.readString(file)
            .replaceFirst("(?m)(^ *\"clusterSpec\": ).*", "$1" + fieldNames(spec) + ",");
    if (Boolean.getBoolean("kurve.crds.write")) {
      Files.writeString(file, wanted);
    }

    assertThat(Files.readString(file))
        .withFailMessage("%s is not as crds/ says: -Dkurve.crds.write=true writes it", file)
        .contains("\"failureDomainLabel\"")
        .isEqualTo(wanted);
  }

  private static JsonNode fieldNames(JsonNode schema) {
    ObjectNode names = JsonNodeFactory.instance.objectNode();
    if (schema.has("items")) {
      names.set("items", fieldNames(schema.get("items")));
    }
    if (schema.has("properties")) {
      ObjectNode fields = names.put("additionalProperties", false).putObject("properties");
      schema
          .get("properties")
          .properties()
          .forEach(field -> fields.set(field.getKey(), fieldNames(field.getValue())));
    }
    return names;
  }

  /** With what the generator has no annotation for. */
  private String finished(String text) {
    JsonNode definition = yaml.unmarshal(text, JsonNode.class);
    // Deleting a definition deletes its objects, whatever their own annotations say.
    definition
        .withObject("/metadata/annotations")
        .put("argocd.argoproj.io/sync-options", "Prune=false,Delete=false");
    ObjectNode schema = (ObjectNode) definition.at("/spec/versions/0/schema/openAPIV3Schema");
    schema.putArray("required").add("spec");
    distinctRules(schema);
    columnsAsDeclared(definition);
    ObjectNode conditions = (ObjectNode) schema.at("/properties/status/properties/conditions");
    conditions
        .put("x-kubernetes-list-type", "map")
        .putArray("x-kubernetes-list-map-keys")
        .add("type");
    return "# Generated from io.kurve.operator.api: change it there.\n" + yaml.asYaml(definition);
  }

  /** The generator sorts them by their paths. */
  private static void columnsAsDeclared(JsonNode definition) {
    List<String> declared =
        KINDS.stream()
            .filter(kind -> kind.getSimpleName().equals(definition.at("/spec/names/kind").asText()))
            .flatMap(kind -> Stream.of(kind.getAnnotationsByType(AdditionalPrinterColumn.class)))
            .map(AdditionalPrinterColumn::name)
            .toList();
    ArrayNode columns = (ArrayNode) definition.at("/spec/versions/0/additionalPrinterColumns");
    List<JsonNode> sorted =
        columns
            .valueStream()
            .sorted(
                Comparator.comparingInt(column -> declared.indexOf(column.path("name").asText())))
            .toList();
    columns.removeAll().addAll(sorted);
    // The API server drops a zero. Helm would then conflict with kubectl over an equal definition.
    sorted.stream()
        .filter(column -> column.path("priority").asInt() == 0)
        .forEach(column -> ((ObjectNode) column).remove("priority"));
  }

  /** One on a record's component is found twice: at its field and at its accessor. */
  private static void distinctRules(JsonNode node) {
    if (node.path("x-kubernetes-validations") instanceof ArrayNode rules) {
      List<JsonNode> distinct = rules.valueStream().distinct().toList();
      rules.removeAll().addAll(distinct);
    }
    node.forEach(CrdFilesTest::distinctRules);
  }

  private static Map<String, String> files(Path folder) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.list(folder)) {
      for (Path file : all.toList()) {
        files.put(file.getFileName().toString(), Files.readString(file));
      }
    }
    return files;
  }
}
