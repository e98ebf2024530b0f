package io.kurve.operator.cluster;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.ObjectStoreSpec;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.BackupLocation;
import io.kurve.operator.kubernetes.EncryptionKeyMount;
import io.kurve.operator.kubernetes.JobManifests;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.PodRole;
import io.kurve.operator.pool.PoolSetup;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.operator.rollout.Roll;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** What one pass over a schedule or a restore needs of a cluster. */
public final class ClusterAccess implements AutoCloseable {
  private final Reconciliation reconciliation;
  private Optional<Boolean> supportsBatches = Optional.empty();

  ClusterAccess(Reconciliation reconciliation) {
    this.reconciliation = reconciliation;
  }

  public ClusterId id() {
    return reconciliation.id();
  }

  public boolean isBeingDeleted() {
    return reconciliation.cluster().isMarkedForDeletion();
  }

  /** Whether the last pass over the cluster found that volumes can be created and used. */
  public boolean isReady() {
    ClusterState status = reconciliation.cluster().getStatus();
    return status != null
        && status.conditions().stream()
            .anyMatch(condition -> condition.type().equals(Condition.READY) && condition.holds());
  }

  /**
   * Whether the cluster's Jobs have the hidden commands and options of ADR 225. An older image
   * would refuse them. For another image than the operator's, the answer is no while in doubt.
   */
  public boolean supportsBatches() {
    String image = reconciliation.spec().image();
    if (image == null || image.equals(reconciliation.context().image())) {
      return true;
    }
    if (supportsBatches.isEmpty()) {
      // New Jobs get a changed image at once, so an MDS of the former image must not speak for it.
      supportsBatches =
          Optional.of(
              Roll.runsOnly(owned(), PodRole.MDS, image)
                  && Answer.of(engine().supportsBatches()).value().orElse(false));
    }
    return supportsBatches.orElseThrow();
  }

  public Engine engine() {
    return reconciliation.engine();
  }

  public Owned owned() {
    return reconciliation.owned();
  }

  public JobManifests jobs() {
    return new JobManifests(reconciliation.manifests());
  }

  /** The entry of {@code spec.objectStores}. */
  public Optional<ObjectStoreSpec> objectStoreSpec(String name) {
    return Optional.ofNullable(reconciliation.spec().objectStores()).orElse(List.of()).stream()
        .filter(store -> store.name().equals(name))
        .findFirst();
  }

  /**
   * @throws KurveException unless the store is usable, and is for backups
   */
  public BackupLocation backupStore(String name) {
    Optional<ObjectStoreSpec> spec = objectStoreSpec(name);
    Optional<String> claim = spec.map(ObjectStoreSpec::claim);
    if (claim.isEmpty()) {
      return BackupLocation.of(objectStore(name, ObjectStoreSpec::servesBackups, "backups"));
    }
    Optional<KurveException> problem =
        ObjectStores.problemOfShare(reconciliation.context(), spec.orElseThrow());
    if (problem.isPresent()) {
      throw problem.get();
    }
    return BackupLocation.onClaim(claim.get(), spec.map(ObjectStoreSpec::prefix).orElse(""));
  }

  /**
   * @throws KurveException unless the store is usable, and is for file systems
   */
  public Bucket fileSystemStore(String name) {
    return objectStore(name, ObjectStoreSpec::servesFileSystems, "file systems");
  }

  private Bucket objectStore(String name, Predicate<ObjectStoreSpec> serves, String content) {
    Optional<ObjectStoreSpec> spec = objectStoreSpec(name);
    if (spec.filter(serves.negate()).isPresent()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "object store %s of cluster %s is not for %s"
              .formatted(name, reconciliation.name(), content),
          "name another store, or change its use in the cluster's spec.objectStores");
    }
    return StoreCopy.fromFiles(secret(JobManifests.objectStoresName(reconciliation.name())))
        .stream()
        .filter(store -> store.name().equals(name) && spec.isPresent())
        .map(StoreCopy::bucket)
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "cluster %s has no usable object store %s".formatted(reconciliation.name(), name),
                "add it to the cluster's spec.objectStores, and check the condition "
                    + ClusterConditions.OBJECT_STORES_READY));
  }

  /**
   * @throws KurveException NOT_FOUND if a pod could not mount the key
   */
  public void requireEncryptionKey(String secret) {
    if (!secret(secret).containsKey(EncryptionKeyMount.KEY_ITEM)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no Secret %s with the key %s".formatted(secret, EncryptionKeyMount.KEY_ITEM),
          "create it in the namespace " + reconciliation.context().namespace());
    }
  }

  /**
   * @throws KurveException NOT_FOUND unless {@code spec.masterKeys} has the key
   */
  public void requireMasterKey(MasterKeyName name) {
    if (reconciliation.spec().allMasterKeys().stream()
        .noneMatch(key -> key.name().equals(name.value()))) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "cluster %s has no master key %s".formatted(reconciliation.name(), name),
          "add it to the cluster's spec.masterKeys");
    }
  }

  /**
   * @throws KurveException if the pool is missing or lacks disks
   */
  public void requirePool(String name) {
    PoolSetup.requireUsable(engine(), name);
  }

  private Map<String, String> secret(String name) {
    return Secrets.find(reconciliation.context(), name).map(Secrets::texts).orElse(Map.of());
  }

  @Override
  public void close() {
    reconciliation.engine().close();
  }
}
