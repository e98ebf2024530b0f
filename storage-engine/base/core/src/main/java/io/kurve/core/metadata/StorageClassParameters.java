package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.MasterKeyName;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The parameters of Kurve's StorageClasses, for the CSI driver and for {@code kurve why}. */
public final class StorageClassParameters {
  public static final String CLUSTER = "cluster";
  public static final String POOL = "pool";
  public static final String RETENTION = "retention";
  public static final String ALLOW_SHARED_BLOCK = "allowSharedBlock";
  public static final String MIGRATABLE = "migratable";
  public static final String MKFS_OPTIONS = "mkfsOptions";
  public static final String OBJECT_STORE = "objectStore";
  public static final String CACHE_MODE = "cacheMode";
  public static final String EARLY_REPLIES = "earlyReplies";
  public static final String FS_TYPE = "fsType";
  public static final String IOPS = "iops";
  public static final String BANDWIDTH = "bandwidth";
  public static final String MASTER_KEY = "masterKey";

  public static final List<String> OF_BLOCK_VOLUMES =
      List.of(
          CLUSTER,
          POOL,
          RETENTION,
          ALLOW_SHARED_BLOCK,
          MKFS_OPTIONS,
          FS_TYPE,
          IOPS,
          BANDWIDTH,
          MASTER_KEY,
          MIGRATABLE);
  public static final List<String> OF_SHARED_FILE_SYSTEMS =
      List.of(
          CLUSTER, POOL, RETENTION, OBJECT_STORE, CACHE_MODE, FS_TYPE, MASTER_KEY, EARLY_REPLIES);

  private StorageClassParameters() {}

  /** The provisioner reads fsType in any case. */
  public static boolean isFileSystemType(String name) {
    return name.equalsIgnoreCase(FS_TYPE) || name.equals("csi.storage.k8s.io/fstype");
  }

  public static boolean askForSharedFileSystem(Map<String, String> given) {
    return given.containsKey(OBJECT_STORE)
        || given.containsKey(CACHE_MODE)
        || given.entrySet().stream()
            .anyMatch(one ->
                isFileSystemType(one.getKey()) && one.getValue().equalsIgnoreCase("kurvefs"));
  }

  /**
   * @throws KurveException INVALID_ARGUMENT, also for an empty name: it must not mean plaintext
   */
  public static Optional<MasterKeyName> masterKey(Map<String, String> given) {
    return Optional.ofNullable(given.get(MASTER_KEY)).map(MasterKeyName::parse);
  }

  /**
   * False if the parameter is absent.
   *
   * @throws KurveException INVALID_ARGUMENT unless it is "true" or "false"
   */
  public static boolean flag(Map<String, String> given, String name) {
    String value = given.getOrDefault(name, "false");
    if (!List.of("true", "false").contains(value)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "StorageClass: " + name + " is '" + value + "'",
          "use \"true\" or \"false\"");
    }
    return value.equals("true");
  }

  /** Names with a slash are Kubernetes' own. */
  public static Optional<String> firstUnknown(Map<String, String> given, List<String> known) {
    return given.keySet().stream()
        .filter(name -> !known.contains(name) && !isFileSystemType(name) && !name.contains("/"))
        .min(Comparator.naturalOrder());
  }
}
