package io.kurve.csi.call;

import static io.kurve.core.metadata.StorageClassParameters.ALLOW_SHARED_BLOCK;
import static io.kurve.core.metadata.StorageClassParameters.CLUSTER;
import static io.kurve.core.metadata.StorageClassParameters.FS_TYPE;
import static io.kurve.core.metadata.StorageClassParameters.MIGRATABLE;
import static io.kurve.core.metadata.StorageClassParameters.MKFS_OPTIONS;
import static io.kurve.core.metadata.StorageClassParameters.OF_BLOCK_VOLUMES;
import static io.kurve.core.metadata.StorageClassParameters.POOL;
import static io.kurve.core.metadata.StorageClassParameters.RETENTION;

import io.grpc.Status;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.StorageClassParameters;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a StorageClass says. Those that count later travel in the volume's context.
 *
 * @param cluster name of a KurveCluster; empty: the only one
 * @param retention empty: the pool's
 * @param migratable whether volumes for several nodes are virtual machines' disks
 * @param fileSystem empty: as the capability says
 * @param masterKey empty: not encrypted
 */
public record Parameters(
    Optional<String> cluster,
    String pool,
    Optional<Duration> retention,
    boolean allowSharedBlock,
    boolean migratable,
    String mkfsOptions,
    String fileSystem,
    Optional<MasterKeyName> masterKey) {

  /**
   * @throws CsiException INVALID_ARGUMENT, also for a typo
   */
  public static Parameters of(Map<String, String> given) {
    requireKnown(given, OF_BLOCK_VOLUMES);
    return new Parameters(
        Optional.ofNullable(given.get(CLUSTER)),
        pool(given),
        Optional.ofNullable(given.get(RETENTION)).map(Parameters::retention),
        flag(given, ALLOW_SHARED_BLOCK),
        flag(given, MIGRATABLE),
        given.getOrDefault(MKFS_OPTIONS, "").strip(),
        fileSystem(given),
        masterKey(given));
  }

  static void requireKnown(Map<String, String> given, List<String> known) {
    Optional<String> unknown = StorageClassParameters.firstUnknown(given, known);
    if (unknown.isPresent()) {
      throw invalid(
          "there is no parameter " + unknown.get(),
          "the parameters are " + String.join(", ", known));
    }
  }

  /** Its name may be in any case, as the provisioner reads it. */
  static String fileSystem(Map<String, String> given) {
    return new TreeMap<>(given)
        .entrySet().stream()
            .filter(parameter -> parameter.getKey().equalsIgnoreCase(FS_TYPE))
            .map(Map.Entry::getValue)
            .reduce("", (_, later) -> later);
  }

  static String pool(Map<String, String> given) {
    String pool = given.getOrDefault(POOL, "");
    try {
      return pool.isEmpty() ? Pool.DEFAULT : Pool.checkName(pool);
    } catch (KurveException e) {
      throw invalid(e.text(), "use default, or a name from the KurveCluster's spec.pools");
    }
  }

  static Optional<MasterKeyName> masterKey(Map<String, String> given) {
    try {
      return StorageClassParameters.masterKey(given);
    } catch (KurveException e) {
      throw invalid(e.text(), "set masterKey to a name from the KurveCluster's spec.masterKeys");
    }
  }

  static boolean flag(Map<String, String> given, String name) {
    try {
      return StorageClassParameters.flag(given, name);
    } catch (KurveException e) {
      throw new CsiException(Status.Code.INVALID_ARGUMENT, e.text(), e.cure());
    }
  }

  static Duration retention(String text) {
    try {
      Duration retention = TimeSpan.parse(text);
      VolumePolicy.checkRetention(retention);
      return retention;
    } catch (IllegalArgumentException e) {
      throw invalid(RETENTION + ": " + e.getMessage(), "use a duration such as 24h or 30m, or 0");
    }
  }

  public Map<String, String> volumeContext() {
    Map<String, String> context = new TreeMap<>();
    // After a downgrade, the driver would refuse the attribute migratable.
    if (allowSharedBlock || migratable) {
      context.put(ALLOW_SHARED_BLOCK, "true");
    }
    if (!mkfsOptions.isEmpty()) {
      context.put(MKFS_OPTIONS, mkfsOptions);
    }
    if (!fileSystem.isEmpty()) {
      context.put(FS_TYPE, fileSystem);
    }
    return context;
  }

  /**
   * With this file system, if the capability names none.
   *
   * @throws CsiException INVALID_ARGUMENT when that is not served
   */
  public Use complete(Use use) {
    if (use.block() || !use.fileSystem().isEmpty()) {
      return use;
    }
    Use complete = new Use(false, fileSystem, use.mountOptions(), use.mode());
    complete.requireServedFileSystem(Status.Code.INVALID_ARGUMENT);
    return complete;
  }

  /**
   * @throws CsiException INVALID_ARGUMENT when it is to be written by several and may not
   */
  public void allow(Use use) {
    if (use.manyWriters() && !allowSharedBlock && !migratable) {
      throw invalid(
          "ReadWriteMany is not allowed: uncoordinated nodes would overwrite each other's data",
          "if the application coordinates its own writes, set "
              + ALLOW_SHARED_BLOCK
              + ": \"true\"; for a virtual machine, use the StorageClass kurve-vm");
    }
  }

  static CsiException invalid(String text, String cure) {
    return new CsiException(Status.Code.INVALID_ARGUMENT, "StorageClass: " + text, cure);
  }
}
