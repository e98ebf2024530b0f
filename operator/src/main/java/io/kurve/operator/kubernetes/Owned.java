package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * What the operator has made for one cluster, as one pass finds it. It is known by a label and not
 * by an owner reference: the garbage collector must not take servers away under volumes in use.
 */
public final class Owned {

  public static final String CLUSTER = "kurve.io/cluster";
  public static final String ROLE = "kurve.io/role";

  private static final String DIGEST = "kurve.io/applied";
  private static final String MANAGER = "kurve-operator";

  private final KubernetesClient client;
  private final String namespace;
  private final String cluster;
  private final Map<String, Long> generations;
  private final Map<Class<?>, List<? extends HasMetadata>> lists = new HashMap<>();

  /**
   * @param generations by kind and name, of what this process has applied; outlives the pass
   */
  public Owned(
      KubernetesClient client, String namespace, String cluster, Map<String, Long> generations) {
    this.client = client;
    this.namespace = namespace;
    this.cluster = cluster;
    this.generations = generations;
  }

  /** By name; read once a pass, and again after one of the kind was changed. */
  public <T extends HasMetadata> List<T> all(Class<T> kind) {
    return lists
        .computeIfAbsent(
            kind,
            _ ->
                Pages.all(
                    Namespaced.class.isAssignableFrom(kind)
                        ? client.resources(kind).inNamespace(namespace).withLabel(CLUSTER, cluster)
                        : client.resources(kind).withLabel(CLUSTER, cluster)))
        .stream()
        .map(kind::cast)
        .sorted(Comparator.comparing(Owned::name))
        .toList();
  }

  public <T extends HasMetadata> List<T> of(Class<T> kind, PodRole role) {
    return all(kind).stream().filter(object -> role.label().equals(label(object, ROLE))).toList();
  }

  public <T extends HasMetadata> Optional<T> named(Class<T> kind, String name) {
    return all(kind).stream().filter(object -> name(object).equals(name)).findFirst();
  }

  /** Whether the object exists, and was last applied from another manifest. */
  public <T extends HasMetadata> boolean isOutdated(Class<T> kind, ObjectNode manifest) {
    return named(kind, manifest.at("/metadata/name").asText())
        .map(there -> there.getMetadata().getAnnotations().get(DIGEST))
        .filter(applied -> !applied.equals(digest(manifest.toString())))
        .isPresent();
  }

  /** Server-side, unless it is as it was applied last. */
  public <T extends HasMetadata> void apply(Class<T> kind, ObjectNode manifest) {
    String name = manifest.at("/metadata/name").asText();
    String digest = digest(manifest.toString());
    String key = kind.getSimpleName() + "/" + name;
    boolean same =
        named(kind, name)
            .filter(there -> digest.equals(there.getMetadata().getAnnotations().get(DIGEST)))
            .filter(there -> Objects.equals(generations.get(key), generation(there)))
            .isPresent();
    if (same) {
      return;
    }
    manifest.withObject("/metadata/annotations").put(DIGEST, digest);
    manifest.withObject("/metadata/labels").put(CLUSTER, cluster);
    if (Namespaced.class.isAssignableFrom(kind)) {
      manifest.withObject("/metadata").put("namespace", namespace);
    }
    T object = client.getKubernetesSerialization().convertValue(manifest, kind);
    generations.put(
        key,
        generation(
            client.resource(object).fieldManager(MANAGER).forceConflicts().serverSideApply()));
    lists.remove(kind);
  }

  public void delete(HasMetadata object) {
    client.resource(object).delete();
    generations.remove(object.getClass().getSimpleName() + "/" + name(object));
    lists.remove(object.getClass());
  }

  private static long generation(HasMetadata object) {
    return Objects.requireNonNullElse(object.getMetadata().getGeneration(), 0L);
  }

  public static String name(HasMetadata object) {
    return object.getMetadata().getName();
  }

  /** Empty when it has none. */
  public static String label(HasMetadata object, String key) {
    return object.getMetadata().getLabels().getOrDefault(key, "");
  }

  /** 32 hexadecimal digits. */
  public static String digest(String text) {
    return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8))
        .toString()
        .replace("-", "");
  }
}
