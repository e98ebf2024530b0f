package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kurve.operator.kubernetes.Templates;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a backup keeps of its claim, so that the application's manifests apply to the restored claim
 * (ADR 137): labels, annotations, the requested size and the immutable fields.
 */
final class ClaimManifest {

  private static final Logger LOG = LoggerFactory.getLogger(ClaimManifest.class);

  private static final String LABELS = "/metadata/labels";
  private static final String ANNOTATIONS = "/metadata/annotations";
  private static final String SPEC = "/spec";
  private static final String OMITTED = "omitted";

  /** Marks a restored claim whose backup had no space for this many fields. */
  private static final String OMITTED_ANNOTATION = "kurve.io/omitted-fields";

  /** Marks a restored claim whose file system these other claims used too. */
  static final String SHARING_ANNOTATION = "kurve.io/was-shared-with";

  private static final String HELM_NAMESPACE = "meta.helm.sh/release-namespace";
  static final String CLASS_ANNOTATION = "volume.beta.kubernetes.io/storage-class";

  private static final Set<String> SPEC_FIELDS =
      Set.of("resources", "selector", "dataSource", "dataSourceRef", "volumeAttributesClassName");

  private static final String CDI_PREFIX = "cdi.kubevirt.io/";
  private static final String CDI_ADOPTION = CDI_PREFIX + "allowClaimAdoption";

  /** Some releases of CDI read the first annotation only on the DataVolume, but accept this one. */
  private static final String CDI_POPULATED = CDI_PREFIX + "storage.populatedFor";

  /** Without the phase of its finished pod, CDI would import the image again. */
  private static final Set<String> CDI_MARKS =
      Set.of(CDI_ADOPTION, CDI_PREFIX + "storage.pod.phase");

  /** Helm adopts an object only if it has these. */
  private static final Set<String> HELM_MARKS =
      Set.of("app.kubernetes.io/managed-by", "meta.helm.sh/release-name", HELM_NAMESPACE);

  /** Annotations in which Kubernetes records how it provisioned and bound the old volume. */
  private static final Pattern BINDING =
      Pattern.compile(
          "(pv|volume|volume\\.alpha|volume\\.beta)\\.kubernetes\\.io/(?!storage-class$).*");

  /** By these, Argo CD, Flux, kapp and kubectl find the objects that they may prune. */
  private static final Pattern TRACKING =
      Pattern.compile(
          "app\\.kubernetes\\.io/instance|argocd\\.argoproj\\.io/(instance|tracking-id|installation-id)"
              + "|(kustomize|helm)\\.toolkit\\.fluxcd\\.io/(name|namespace)"
              + "|kapp\\.k14s\\.io/(app|association|identity)|applyset\\.kubernetes\\.io/part-of");

  private record Field(String parent, String key, JsonNode value) {

    /** Kurve's own annotations describe one claim, and say nothing about its successor. */
    boolean isKept() {
      return parent.equals(SPEC)
          ? SPEC_FIELDS.contains(key)
          : parent.equals(LABELS)
              || !(BINDING.matcher(key).matches() || key.startsWith("kurve.io/"));
    }

    /** The next apply cannot add the fields of rank 0, and schedules select by those of rank 1. */
    int rank() {
      if (parent.equals(SPEC) || HELM_MARKS.contains(key) || CDI_MARKS.contains(key)) {
        return 0;
      }
      return parent.equals(LABELS) ? 1 : 2;
    }

    int length() {
      return key.length() + value.toString().length();
    }

    void addTo(ObjectNode claim) {
      claim.withObject(parent).set(key, value.deepCopy());
    }
  }

  private final JsonNode stored;

  private ClaimManifest(JsonNode stored) {
    this.stored = stored;
  }

  /** The labels for a backup of this claim. If space runs out, the longest annotations go first. */
  static Map<String, String> backupLabels(PersistentVolumeClaim claim) {
    ObjectNode manifest = new ObjectMapper().valueToTree(claim);
    if (claim.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> owner.getKind().equals("DataVolume"))) {
      manifest.withObject(ANNOTATIONS).put(CDI_ADOPTION, "true");
    }
    List<Field> fields =
        fields(manifest)
            .sorted(
                Comparator.comparingInt(Field::rank)
                    .thenComparingInt(Field::length)
                    .thenComparing(Field::key))
            .toList();
    ObjectNode kept = JsonNodeFactory.instance.objectNode();
    int omitted = fields.size();
    Map<String, String> labels = Map.of();
    for (Field field : fields) {
      field.addTo(kept.put(OMITTED, --omitted));
      Optional<Map<String, String>> larger = ManifestLabels.write(kept);
      if (larger.isEmpty()) {
        break;
      }
      labels = larger.get();
    }
    return labels;
  }

  /**
   * Has no fields if the backup has none. Malformed labels must not keep the data from its owner.
   */
  static ClaimManifest of(FoundBackup backup) {
    try {
      return new ClaimManifest(
          ManifestLabels.read(backup.labels()).orElse(MissingNode.getInstance()));
    } catch (IOException e) {
      LOG.warn(
          "backup {} is restored without its claim's labels and annotations, which are unreadable",
          backup.name(),
          e);
      return new ClaimManifest(MissingNode.getInstance());
    }
  }

  private static Stream<Field> fields(JsonNode claim) {
    return Stream.of(LABELS, ANNOTATIONS, SPEC)
        .flatMap(parent ->
            claim.at(parent).properties().stream()
                .map(field -> new Field(parent, field.getKey(), field.getValue())))
        .filter(Field::isKept);
  }

  /** For a copy in another namespace, which the original's deployment tool must not prune. */
  ClaimManifest withoutTracking() {
    ObjectNode kept =
        JsonNodeFactory.instance.objectNode().put(OMITTED, stored.path(OMITTED).asInt());
    fields(stored)
        .filter(field -> !TRACKING.matcher(field.key()).matches())
        .forEach(field -> field.addTo(kept));
    return new ClaimManifest(kept);
  }

  Optional<String> requestedSize() {
    return Optional.ofNullable(stored.at("/spec/resources/requests/storage").textValue());
  }

  Optional<String> attributesClass() {
    return Optional.ofNullable(stored.at("/spec/volumeAttributesClassName").textValue())
        .filter(name -> !name.isEmpty());
  }

  /** Earlier releases did not record the owner, but CDI marks its claims. */
  private boolean belongedToDataVolume() {
    return stored.at(LABELS + "/app").asText().equals("containerized-data-importer")
        || fields(stored).anyMatch(field -> field.key().startsWith(CDI_PREFIX));
  }

  /** Returns the claim with the stored fields added. The claim's own fields win. */
  ObjectNode complete(ObjectNode claim) {
    ObjectNode complete = JsonNodeFactory.instance.objectNode();
    fields(stored).forEach(field -> field.addTo(complete));
    Templates.merge(complete, claim);
    ObjectNode annotations = complete.withObject(ANNOTATIONS);
    // A restore may go into another namespace or class.
    if (annotations.has(HELM_NAMESPACE)) {
      annotations.set(HELM_NAMESPACE, claim.at("/metadata/namespace"));
    }
    if (annotations.has(CLASS_ANNOTATION)) {
      annotations.set(CLASS_ANNOTATION, claim.at("/spec/storageClassName"));
    }
    if (belongedToDataVolume()) {
      annotations.put(CDI_ADOPTION, "true").set(CDI_POPULATED, claim.at("/metadata/name"));
    }
    if (stored.path(OMITTED).asInt() > 0) {
      annotations.put(OMITTED_ANNOTATION, stored.path(OMITTED).asText());
    }
    return complete;
  }

  /** What a restore's final message adds about this restored claim. */
  static String remarkOn(PersistentVolumeClaim restored) {
    Map<String, String> annotations = restored.getMetadata().getAnnotations();
    return Stream.concat(
            Stream.ofNullable(annotations.get(OMITTED_ANNOTATION))
                .map(
                    "; the backup had no space for %s of its labels and annotations — apply the claim's manifest to add them"
                        ::formatted),
            Stream.ofNullable(annotations.get(SHARING_ANNOTATION))
                .map(
                    "; it no longer shares its file system with %s — to share it again, write their PersistentVolumes with the new handle"
                        ::formatted))
        .collect(Collectors.joining());
  }
}
