package io.kurve.operator.cluster;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.operator.api.ObjectStoreSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which object stores the servers get, from the spec, the user's Secrets and the last
 * copies (ADR 094). Keys stay with the address that they were given for, never with a name.
 */
final class StoreCopies {
  private static final List<String> KEYS = List.of("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY");
  private static final String TOKEN = "AWS_SESSION_TOKEN";
  private static final String CA = "ca.crt";

  private final int count;
  private final List<StoreCopy> before;
  private final Function<String, Optional<Map<String, String>>> secrets;
  private final List<StoreCopy> offered = new ArrayList<>();
  private final List<String> faults = new ArrayList<>();

  /**
   * @param secrets gives the content of the user's Secret of that name
   */
  StoreCopies(
      List<ObjectStoreSpec> spec,
      Function<String, Optional<Map<String, String>>> secrets,
      List<StoreCopy> before) {
    this.before = before;
    this.count = spec.size();
    this.secrets = secrets;
    for (ObjectStoreSpec store : spec.stream().filter(one -> one.claim() == null).toList()) {
      try {
        offer(store, bucket(store));
      } catch (KurveException malformed) {
        fault(store, malformed.text() + " — correct its endpoint");
      }
    }
  }

  /** A store that becomes one for backups counts as removed, so its file systems keep working. */
  static StoreCopies forNodes(
      List<ObjectStoreSpec> spec,
      Function<String, Optional<Map<String, String>>> secrets,
      List<StoreCopy> before) {
    return new StoreCopies(
        spec.stream().filter(ObjectStoreSpec::servesFileSystems).toList(), secrets, before);
  }

  /** The stores of the spec that are usable. */
  List<StoreCopy> offered() {
    return List.copyOf(offered);
  }

  /** The stores that were copied earlier and are not offered any more. */
  List<StoreCopy> removed() {
    return before.stream()
        .filter(old -> offered.stream().noneMatch(store -> store.isAt(old.bucket())))
        .map(StoreCopy::removed)
        .toList();
  }

  /**
   * The file systems that only this removed store gives access to. Deleted ones are yet to be
   * emptied, and the MDS also lists purged ones while a snapshot or clone needs them.
   */
  List<SharedFileSystem> dependents(StoreCopy removed, List<SharedFileSystem> fileSystems) {
    return fileSystems.stream()
        .filter(fileSystem ->
            fileSystem
                .bucket()
                .filter(removed.bucket()::covers)
                .filter(
                    bucket -> offered.stream().noneMatch(store -> store.bucket().covers(bucket)))
                .isPresent())
        .toList();
  }

  Finding finding(List<SharedFileSystem> fileSystems) {
    if (!faults.isEmpty()) {
      return Finding.not(Reason.ObjectStoreUnusable, String.join("; ", faults));
    }
    return removed().stream()
        .flatMap(store ->
            dependents(store, fileSystems).stream()
                .map(fileSystem ->
                    "file system %s keeps its data in %s, which is not in spec.objectStores, or only for Backups; the last keys stay in use — add the store again, or delete and purge the file system, its snapshots and its clones"
                        .formatted(fileSystem.name(), store.bucket().url())))
        .findFirst()
        .map(message -> Finding.not(Reason.ObjectStoreRemoved, message))
        .orElse(Finding.good("object stores in the spec: " + count));
  }

  private static Bucket bucket(ObjectStoreSpec store) {
    String prefix = Objects.requireNonNullElse(store.prefix(), "").replaceFirst("^/", "");
    return Bucket.parse(
        "%s/%s/%s?style=%s%s"
            .formatted(
                Objects.requireNonNull(store.endpoint()).replaceFirst("/$", ""),
                store.bucket(),
                prefix,
                store.style().name().toLowerCase(Locale.ROOT),
                store.region() == null ? "" : "&region=" + store.region()));
  }

  private void offer(ObjectStoreSpec store, Bucket bucket) {
    Optional<StoreCopy> twin = offered.stream().filter(other -> other.isAt(bucket)).findFirst();
    if (twin.isPresent()) {
      fault(
          store,
          "it has the endpoint, bucket and prefix of "
              + twin.get().name()
              + " — give it a prefix of its own");
      return;
    }
    Optional<Map<String, String>> last =
        before.stream().filter(old -> old.isAt(bucket)).findFirst().map(StoreCopy::secrets);
    List<String> allKeys = Stream.concat(KEYS.stream(), Stream.of(TOKEN)).toList();
    Optional<Map<String, String>> keys =
        read(store, store.credentialsSecret(), KEYS)
            .or(() -> last)
            .map(found -> only(allKeys, found));
    Optional<Map<String, String>> ca =
        read(store, store.caSecret(), List.of(CA))
            .or(() -> last)
            .map(found -> only(List.of(CA), found));
    // Without its keys a store would be tried with the pods' own.
    if (keys.isPresent() && ca.isPresent()) {
      Map<String, String> all = new TreeMap<>(keys.get());
      all.putAll(ca.get());
      Optional.ofNullable(store.serverSideEncryption())
          .ifPresent(method -> all.put("KURVE_S3_SSE", method));
      Optional.ofNullable(store.kmsKeyId())
          .ifPresent(key -> all.put("KURVE_S3_SSE_KMS_KEY_ID", key));
      offered.add(new StoreCopy(store.name(), bucket, all));
    }
  }

  /** Empty, with a fault, if the Secret is unusable. */
  private Optional<Map<String, String>> read(
      ObjectStoreSpec store, @Nullable String secret, List<String> required) {
    if (secret == null) {
      return Optional.of(Map.of());
    }
    Optional<Map<String, String>> content = secrets.apply(secret);
    Optional<String> fault =
        content.isEmpty() ? Optional.of("does not exist") : lack(content.get(), required);
    fault.ifPresent(text ->
        fault(
            store,
            "Secret %s %s — create it in the operator's namespace, with %s"
                .formatted(secret, text, String.join(" and ", required))));
    return content.filter(_ -> fault.isEmpty());
  }

  private static Optional<String> lack(Map<String, String> content, List<String> required) {
    for (String key : required) {
      String text = content.getOrDefault(key, "");
      if (text.isBlank()) {
        return Optional.of("has no " + key);
      }
      if (key.equals(CA) && !text.contains("BEGIN CERTIFICATE")) {
        return Optional.of("has a " + CA + " that is not in PEM format");
      }
    }
    return Optional.empty();
  }

  private static Map<String, String> only(List<String> keys, Map<String, String> content) {
    return keys.stream()
        .filter(key -> !content.getOrDefault(key, "").isBlank())
        .collect(Collectors.toMap(key -> key, key -> content.getOrDefault(key, "").strip()));
  }

  private void fault(ObjectStoreSpec store, String text) {
    faults.add("object store " + store.name() + ": " + text);
  }
}
