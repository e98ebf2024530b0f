package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * What the operator has made for one cluster, as one pass finds it. It is known by a label and not
 * by an owner reference: the garbage collector must not take servers away under volumes in use.
 */
public final class Owned {

  public static final String CLUSTER = "kurve.io/cluster";
  public static final String ROLE = "kurve.io/role";

  private static final String DIGEST = "kurve.io/applied";
  private static final String MANAGER = "kurve-operator";

  /** The API server's own limit for a request. */
  private static final int SCAN_TIMEOUT_MILLIS = 60_000;

  private final KubernetesClient client;
  private final String namespace;
  private final String cluster;
  private final Map<String, Long> generations;
  private final Map<Class<?>, Listing> listings = new HashMap<>();

  /**
   * The objects of one kind, as they were listed or applied.
   *
   * @param deleted since the list was read; only the API server knows whether they are gone yet
   */
  private record Listing(SortedMap<String, HasMetadata> byName, Set<String> deleted) {}

  /**
   * @param generations by cluster, kind and name, of what this process has applied; outlives the
   *     pass
   */
  public Owned(
      KubernetesClient client, String namespace, String cluster, Map<String, Long> generations) {
    this.client = client;
    this.namespace = namespace;
    this.cluster = cluster;
    this.generations = generations;
  }

  /** By name; read once a pass, and again after one of the kind was deleted. */
  public <T extends HasMetadata> List<T> all(Class<T> kind) {
    return listing(kind, deleted -> !deleted.isEmpty()).byName().values().stream()
        .map(kind::cast)
        .toList();
  }

  public <T extends HasMetadata> List<T> of(Class<T> kind, PodRole role) {
    return all(kind).stream().filter(object -> role.label().equals(label(object, ROLE))).toList();
  }

  public <T extends HasMetadata> Optional<T> named(Class<T> kind, String name) {
    return Optional.ofNullable(listing(kind, deleted -> deleted.contains(name)).byName().get(name))
        .map(kind::cast);
  }

  private <T extends HasMetadata> Listing listing(
      Class<T> kind, Predicate<Set<String>> outdatedBy) {
    Listing listing = listings.get(kind);
    if (listing == null || outdatedBy.test(listing.deleted())) {
      listing = read(kind);
      listings.put(kind, listing);
    }
    return listing;
  }

  private <T extends HasMetadata> Listing read(Class<T> kind) {
    // Taken before the list, which may lack what another thread applies meanwhile.
    String prefix = key(kind, "");
    List<String> applied =
        generations.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    SortedMap<String, HasMetadata> byName = new TreeMap<>();
    Pages.stream(
            Namespaced.class.isAssignableFrom(kind)
                ? client.resources(kind).inNamespace(namespace).withLabel(CLUSTER, cluster)
                : patientClient().resources(kind).withLabel(CLUSTER, cluster))
        .forEach(object -> byName.put(name(object), object));
    // Kubernetes deletes some objects itself, such as the Jobs of a deleted restore.
    applied.stream()
        .filter(key -> !byName.containsKey(key.substring(prefix.length())))
        .forEach(generations::remove);
    return new Listing(byName, new HashSet<>());
  }

  private String key(Class<?> kind, String name) {
    return cluster + "/" + kind.getSimpleName() + "/" + name;
  }

  /** To fill one page, the API server may have to decode the PersistentVolumes of all claims. */
  private KubernetesClient patientClient() {
    return client
        .newClient(
            new RequestConfigBuilder(client.getConfiguration().getRequestConfig())
                .withRequestTimeout(SCAN_TIMEOUT_MILLIS)
                .build())
        .adapt(KubernetesClient.class);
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
    String key = key(kind, name);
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
    T applied = client.resource(object).fieldManager(MANAGER).forceConflicts().serverSideApply();
    generations.put(key, generation(applied));
    listing(kind, _ -> false).byName().put(name, Pages.withoutManagedFields(applied));
  }

  public void delete(HasMetadata object) {
    client.resource(object).delete();
    generations.remove(key(object.getClass(), name(object)));
    Optional.ofNullable(listings.get(object.getClass()))
        .ifPresent(listing -> listing.deleted().add(name(object)));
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
