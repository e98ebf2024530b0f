package io.kurve.csi.call;

import static io.kurve.core.metadata.StorageClassParameters.CACHE_MODE;
import static io.kurve.core.metadata.StorageClassParameters.CLUSTER;
import static io.kurve.core.metadata.StorageClassParameters.EARLY_REPLIES;
import static io.kurve.core.metadata.StorageClassParameters.OBJECT_STORE;
import static io.kurve.core.metadata.StorageClassParameters.OF_SHARED_FILE_SYSTEMS;
import static io.kurve.core.metadata.StorageClassParameters.RETENTION;

import io.grpc.Status;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.StorageClassParameters;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.csi.v1.VolumeCapability;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/**
 * What a StorageClass of shared file systems says. All of it is recorded at the creation.
 *
 * @param cluster name of a KurveCluster; empty: the only one
 * @param pool has the metadata, and the data unless that is in an object store
 * @param retention empty: the pool's
 * @param objectStore name of an entry of spec.objectStores; empty: the data is on Kurve's disks
 * @param masterKey empty: not encrypted
 */
public record SharedParameters(
    Optional<String> cluster,
    String pool,
    Optional<Duration> retention,
    Optional<String> objectStore,
    CacheMode cacheMode,
    Optional<MasterKeyName> masterKey,
    boolean earlyReplies) {

  /** The parameters count too: a claim in Block mode comes without its class's fstype. */
  public static boolean areMeant(Map<String, String> given, List<VolumeCapability> capabilities) {
    return StorageClassParameters.askForSharedFileSystem(given)
        || capabilities.stream()
            .anyMatch(one -> one.getFileSystem().getType().equalsIgnoreCase(Use.KURVEFS));
  }

  /**
   * @throws CsiException INVALID_ARGUMENT, also for a typo
   */
  public static SharedParameters of(Map<String, String> given) {
    Parameters.requireKnown(given, OF_SHARED_FILE_SYSTEMS);
    String mode = given.getOrDefault(CACHE_MODE, "through");
    return new SharedParameters(
        Optional.ofNullable(given.get(CLUSTER)),
        Parameters.pool(given),
        Optional.ofNullable(given.get(RETENTION)).map(Parameters::retention),
        Optional.ofNullable(given.get(OBJECT_STORE)).filter(name -> !name.isEmpty()),
        switch (mode) {
          case "through" -> CacheMode.THROUGH;
          case "back" -> CacheMode.BACK;
          default ->
              throw Parameters.invalid(CACHE_MODE + " is '" + mode + "'", "use through or back");
        },
        Parameters.masterKey(given),
        Parameters.flag(given, EARLY_REPLIES));
  }

  /**
   * @throws CsiException FAILED_PRECONDITION for an unknown store: the provisioner would be slow to
   *     repeat a call that got INVALID_ARGUMENT, and the store may be added at any time
   */
  public Optional<Bucket> bucket(Cluster in) {
    Map<String, String> stores = in.shared().objectStores();
    return objectStore.map(name -> {
      String url = stores.get(name);
      if (url == null) {
        throw new CsiException(
            Status.Code.FAILED_PRECONDITION,
            "KurveCluster %s has no object store %s; it has %s"
                .formatted(
                    in.name(),
                    name,
                    stores.isEmpty() ? "none" : String.join(", ", new TreeSet<>(stores.keySet()))),
            "correct objectStore in the StorageClass, or add the store to spec.objectStores; the"
                + " driver learns of it within two minutes");
      }
      return Bucket.parse(url);
    });
  }
}
