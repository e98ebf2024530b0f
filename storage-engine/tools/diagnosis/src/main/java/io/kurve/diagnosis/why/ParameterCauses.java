package io.kurve.diagnosis.why;

import static io.kurve.core.metadata.StorageClassParameters.ALLOW_SHARED_BLOCK;
import static io.kurve.core.metadata.StorageClassParameters.CACHE_MODE;
import static io.kurve.core.metadata.StorageClassParameters.CLUSTER;
import static io.kurve.core.metadata.StorageClassParameters.EARLY_REPLIES;
import static io.kurve.core.metadata.StorageClassParameters.FS_TYPE;
import static io.kurve.core.metadata.StorageClassParameters.MIGRATABLE;
import static io.kurve.core.metadata.StorageClassParameters.OBJECT_STORE;
import static io.kurve.core.metadata.StorageClassParameters.OF_BLOCK_VOLUMES;
import static io.kurve.core.metadata.StorageClassParameters.OF_SHARED_FILE_SYSTEMS;
import static io.kurve.core.metadata.StorageClassParameters.POOL;
import static io.kurve.core.metadata.StorageClassParameters.RETENTION;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.StorageClassParameters;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.text.ShellWord;
import io.kurve.core.unit.TimeSpan;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Finds a wrong parameter in the StorageClass itself, whatever the claim's events say. */
record ParameterCauses(Inventory inventory, Resource storageClass) {
  private static final int MAX_TYPO_LETTERS = 2;

  Optional<Cause> find() {
    List<String> known = isShared() ? OF_SHARED_FILE_SYSTEMS : OF_BLOCK_VOLUMES;
    return StorageClassParameters.firstUnknown(parameters(), known)
        .map(name -> unknown(name, known))
        .or(() ->
            parameters().entrySet().stream()
                .flatMap(one -> wrongValue(one.getKey(), one.getValue()).stream())
                .findFirst());
  }

  boolean isShared() {
    return StorageClassParameters.askForSharedFileSystem(parameters());
  }

  private Cause unknown(String wrong, List<String> names) {
    Optional<String> meant =
        names.stream()
            .filter(known -> !parameters().containsKey(known))
            .filter(known -> distance(lower(known), lower(wrong)) <= MAX_TYPO_LETTERS)
            .findFirst();
    ArrayNode patch = JsonNodeFactory.instance.arrayNode();
    meant.ifPresentOrElse(
        known ->
            patch.addObject().put("op", "move").put("from", path(wrong)).put("path", path(known)),
        () -> patch.addObject().put("op", "remove").put("path", path(wrong)));

    return new Cause(
        "StorageClass %s has the unknown parameter %s; the parameters are %s"
            .formatted(storageClass.name(), wrong, String.join(", ", names)),
        meant.map(known -> "rename it to " + known).orElse("remove it") + recreate(patch));
  }

  private Optional<Cause> wrongValue(String name, String value) {
    ArrayNode patch = JsonNodeFactory.instance.arrayNode();
    patch.addObject().put("op", "remove").put("path", path(name));
    return expectation(name, value)
        .map(expected ->
            new Cause(
                "the parameter %s of StorageClass %s is wrong: %s"
                    .formatted(name, storageClass.name(), Quote.of(value)),
                "use "
                    + expected
                    + "; or remove "
                    + name
                    + " to get its default"
                    + recreate(patch)));
  }

  /**
   * Empty if the value is right. A pool or store that the spec declares is right even if the driver
   * does not know it yet: without the parameter, the class's volumes would be stored elsewhere.
   */
  private Optional<String> expectation(String name, String value) {
    Optional<Resource> cluster = inventory.clusterOf(storageClass);
    return switch (StorageClassParameters.isFileSystemType(name) ? FS_TYPE : name) {
      case FS_TYPE -> unless(value.matches("(?i)|ext4|xfs|kurvefs"), "ext4, xfs or kurvefs");
      case RETENTION -> unless(isRetention(value), "a duration such as 24h or 30m, or 0");
      case ALLOW_SHARED_BLOCK, MIGRATABLE, EARLY_REPLIES ->
          unless(value.matches("true|false"), "true or false");
      case CACHE_MODE -> unless(value.matches("through|back"), "through or back");
      case CLUSTER -> unless(cluster.isPresent(), "a name from `kubectl get kurveclusters`");
      case OBJECT_STORE ->
          cluster
              .filter(found -> lacks(found, "/spec/objectStores", value))
              .map(_ -> "a name from the cluster's spec.objectStores");
      case POOL ->
          cluster
              .filter(found -> !value.equals(Pool.DEFAULT) && lacks(found, "/spec/pools", value))
              .flatMap(inventory::answersOf)
              .filter(answers -> answers.lacksPool(value))
              .map(_ -> "a name from `kurve pool list`");
      default -> Optional.empty();
    };
  }

  private static Optional<String> unless(boolean right, String expected) {
    return right ? Optional.empty() : Optional.of(expected);
  }

  private static boolean lacks(Resource cluster, String list, String name) {
    return !name.isEmpty() && cluster.list(list).noneMatch(one -> one.text("/name").equals(name));
  }

  private static boolean isRetention(String value) {
    try {
      VolumePolicy.checkRetention(TimeSpan.parse(value));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /** Kubernetes can't change a class's parameters. */
  private String recreate(ArrayNode patch) {
    return " with `kubectl patch storageclass %s --type json --patch %s --dry-run=client --output yaml | kubectl replace --force --filename -`, which creates the class anew and affects no volume; the claim then binds by itself. Correct the class's manifest or chart values too"
        .formatted(storageClass.name(), ShellWord.of(patch));
  }

  private Map<String, String> parameters() {
    Map<String, String> all = new TreeMap<>();
    storageClass
        .json()
        .at("/parameters")
        .forEachEntry((name, value) -> all.put(name, value.asText()));
    return all;
  }

  private static String path(String parameter) {
    return "/parameters/" + parameter.replace("~", "~0").replace("/", "~1");
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  /** How many letters must be inserted, removed or replaced. */
  private static int distance(String one, String other) {
    int[] row = new int[other.length() + 1];
    Arrays.setAll(row, column -> column);
    for (int i = 1; i <= one.length(); i++) {
      int diagonal = row[0]++;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
      }
    }
    return row[other.length()];
  }
}
