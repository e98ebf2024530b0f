package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Secret;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.ObjectStoreSpec;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Bindings;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Secrets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Keeps the copies of {@code spec.objectStores}, and the CSI driver's list of them. Backup Jobs
 * mount a Secret with all stores. Metaservers and volume hosts mount one without the stores for
 * backups, because a kubelet can read the whole Secret of each of its pods (rule S7).
 */
final class ObjectStores {

  /**
   * The driver's list lags, so it may still create a file system in a store that was just removed.
   */
  private static final Duration GRACE = Duration.ofMinutes(10);

  private static final String CHANGED = "kurve.io/changed";

  private ObjectStores() {}

  /**
   * @param fileSystems empty if the MDS has not listed them; no store is dropped then
   */
  static Finding reconcile(
      Reconciliation reconciliation, Optional<List<SharedFileSystem>> fileSystems) {
    OperatorContext context = reconciliation.context();
    String nodesName = Manifests.objectStoresName(reconciliation.name());
    String jobsName = JobManifests.objectStoresName(reconciliation.name());
    Optional<Secret> ofNodes = Secrets.find(context, nodesName);
    Optional<Secret> ofJobs = Secrets.find(context, jobsName);
    Optional<Secret> foreign =
        Stream.concat(ofNodes.stream(), ofJobs.stream())
            .filter(secret -> !isOwn(reconciliation, secret))
            .findFirst();
    if (foreign.isPresent()) {
      return Finding.not(
          Reason.ObjectStoreUnusable,
          "the operator needs the name of Secret %s — give yours another name"
              .formatted(Owned.name(foreign.get())));
    }
    List<ObjectStoreSpec> spec =
        Objects.requireNonNullElse(reconciliation.spec().objectStores(), List.of());
    Map<String, Optional<Map<String, String>>> sources = new HashMap<>();
    Function<String, Optional<Map<String, String>>> source =
        name -> sources.computeIfAbsent(name, _ -> Secrets.find(context, name).map(Secrets::texts));
    // Earlier releases had only the nodes' Secret, which has the last good keys.
    StoreCopies forJobs = new StoreCopies(spec, source, copiesIn(ofJobs.or(() -> ofNodes)));
    StoreCopies forNodes = StoreCopies.forNodes(spec, source, copiesIn(ofNodes));
    update(reconciliation, jobsName, ofJobs, forJobs, fileSystems);
    update(reconciliation, nodesName, ofNodes, forNodes, fileSystems);
    tellDriver(reconciliation, forNodes.offered());
    Finding all = forJobs.finding(fileSystems.orElse(List.of()));
    Finding nodes = forNodes.finding(fileSystems.orElse(List.of()));
    return spec.stream()
        .flatMap(store -> problemOfShare(context, store).stream())
        .findFirst()
        .map(problem -> Finding.not(Reason.ObjectStoreUnusable, problem.oneLine()))
        .orElse(all.holds() && !nodes.holds() ? nodes : all);
  }

  /** Why Jobs can't keep backups on the store's claim. Empty for a bucket. */
  static Optional<KurveException> problemOfShare(OperatorContext context, ObjectStoreSpec store) {
    return Optional.ofNullable(store.claim())
        .flatMap(claim -> faultOfClaim(context, claim))
        .map(fault ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                "object store %s: claim %s %s".formatted(store.name(), store.claim(), fault),
                "bind a ReadWriteMany claim in namespace %s to a share outside Kurve"
                    .formatted(context.namespace())));
  }

  private static Optional<String> faultOfClaim(OperatorContext context, String name) {
    PersistentVolumeClaim claim =
        context
            .client()
            .persistentVolumeClaims()
            .inNamespace(context.namespace())
            .withName(name)
            .get();
    if (claim == null) {
      return Optional.of("does not exist");
    }
    if (!claim.getSpec().getAccessModes().contains("ReadWriteMany")) {
      return Optional.of("is not ReadWriteMany");
    }
    Optional<PersistentVolume> volume = Bindings.volumeOf(context.client(), claim);
    if (volume.isEmpty()) {
      return Optional.of("is not bound");
    }
    return volume
        .map(bound -> bound.getSpec().getCsi())
        .filter(csi -> VolumeHandle.CSI_DRIVER.equals(csi.getDriver()))
        .map(_ -> "is stored by Kurve, so its backups would be lost with their volumes");
  }

  private static List<StoreCopy> copiesIn(Optional<Secret> secret) {
    return StoreCopy.fromFiles(secret.map(Secrets::texts).orElse(Map.of()));
  }

  private static void update(
      Reconciliation reconciliation,
      String name,
      Optional<Secret> secret,
      StoreCopies copies,
      Optional<List<SharedFileSystem>> fileSystems) {
    OperatorContext context = reconciliation.context();
    Map<String, String> before = secret.map(Secrets::texts).orElse(Map.of());
    List<StoreCopy> stores = new ArrayList<>(copies.offered());
    stores.addAll(copies.removed());
    if (fileSystems.isPresent()
        && StoreCopy.toFiles(stores).equals(before)
        && secret.filter(found -> isSettled(context, found)).isPresent()) {
      stores.removeAll(
          copies.removed().stream()
              .filter(store -> copies.dependents(store, fileSystems.get()).isEmpty())
              .toList());
    }
    Map<String, String> files = StoreCopy.toFiles(stores);
    if (secret.isEmpty() || !files.equals(before)) {
      write(reconciliation, name, secret, files);
    }
  }

  private static boolean isOwn(Reconciliation reconciliation, Secret secret) {
    return Owned.label(secret, Owned.CLUSTER).equals(reconciliation.name());
  }

  private static boolean isSettled(OperatorContext context, Secret secret) {
    return Optional.ofNullable(secret.getMetadata().getAnnotations().get(CHANGED))
        .map(Instant::parse)
        .orElse(Instant.EPOCH)
        .plus(GRACE)
        .isBefore(context.clock().instant());
  }

  /** Fails if the Secret has changed since it was read. */
  private static void write(
      Reconciliation reconciliation,
      String name,
      Optional<Secret> before,
      Map<String, String> files) {
    OperatorContext context = reconciliation.context();
    Secret secret = before.orElseGet(() -> Secrets.empty(context, name));
    secret.getMetadata().getLabels().put(Owned.CLUSTER, reconciliation.name());
    if (!files.isEmpty()) {
      secret.getMetadata().getAnnotations().put(CHANGED, context.clock().instant().toString());
    }
    secret.setData(Map.of());
    secret.setStringData(files);
    if (before.isPresent()) {
      context.client().resource(secret).update();
    } else {
      context.client().resource(secret).create();
    }
  }

  /** The file's name starts with a dot, because a driver takes every other file for a cluster. */
  static void tellDriver(Reconciliation reconciliation, List<StoreCopy> stores) {
    DriverContacts.write(
        reconciliation.context(),
        DriverContacts.SECRET,
        "." + reconciliation.name() + ".object-stores",
        stores.stream()
            .map(store -> store.name() + " " + store.bucket().url() + "\n")
            .reduce(String::concat));
  }

  static void deleteCopies(Reconciliation reconciliation) {
    Stream.of(
            Manifests.objectStoresName(reconciliation.name()),
            JobManifests.objectStoresName(reconciliation.name()))
        .flatMap(name -> Secrets.find(reconciliation.context(), name).stream())
        .filter(secret -> isOwn(reconciliation, secret))
        .forEach(secret -> reconciliation.client().resource(secret).delete());
  }
}
