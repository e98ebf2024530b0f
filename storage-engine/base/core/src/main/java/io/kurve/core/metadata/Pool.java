package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A set of disks with copysets of its own. A disk belongs to one pool, and so does a volume.
 *
 * @param failureDomains how many different servers or zones the pool's disks are in
 * @param volumes including those in the recycle bin and those of file systems
 * @param capacityBytes what volumes can store, without counting replicas
 * @param availableBytes the size of the largest volume that can be created now
 * @param snapshotReservePercent see {@link Pools#setSnapshotReserve}; empty for a pool from before
 *     format 3, until it is set
 */
public record Pool(
    String name,
    int replicas,
    FailureDomain failureDomain,
    int failureDomains,
    int disks,
    int copysets,
    int volumes,
    ClusterInspection.Health health,
    long capacityBytes,
    long usedBytes,
    long availableBytes,
    Optional<Integer> snapshotReservePercent) {

  /** Every cluster has this pool. It has the disks and volumes that name no other. */
  public static final String DEFAULT = "default";

  public static final int MOST_REPLICAS = 7;

  public static final int DEFAULT_SNAPSHOT_RESERVE_PERCENT = 20;

  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
  private static final int LONGEST_SHOWN = 80;

  /** For databases that replicate themselves, such a pool looks like local disks, but is not. */
  public Optional<ClusterInspection.Reason> spreadNotice() {
    if (replicas > 1 || failureDomains < 2) {
      return Optional.empty();
    }
    return Optional.of(
        new ClusterInspection.Reason(
            "SINGLE_REPLICA_SPREAD",
            "pool " + name,
            "the pool has one replica, and spreads each volume over its disks in %d %ss, so one lost disk damages every volume, also those of a database that replicates itself"
                .formatted(failureDomains, failureDomain.label()),
            "raise the pool's replicas to 3, or give each node a pool of its own"));
  }

  /** A pool without a snapshot reserve. */
  public Pool(
      String name,
      int replicas,
      FailureDomain failureDomain,
      int failureDomains,
      int disks,
      int copysets,
      int volumes,
      ClusterInspection.Health health,
      long capacityBytes,
      long usedBytes,
      long availableBytes) {
    this(
        name,
        replicas,
        failureDomain,
        failureDomains,
        disks,
        copysets,
        volumes,
        health,
        capacityBytes,
        usedBytes,
        availableBytes,
        Optional.empty());
  }

  /**
   * @throws KurveException INVALID_ARGUMENT
   */
  public static void checkSnapshotReserve(String pool, int percent) {
    if (percent < 0 || percent > 100) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "pool %s can't have a snapshot reserve of %d %%".formatted(pool, percent),
          "use 0 to 100");
    }
  }

  /**
   * @return the name
   * @throws KurveException INVALID_ARGUMENT
   */
  public static String checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "'%s' is not a valid pool name"
              .formatted(name.substring(0, Math.min(name.length(), LONGEST_SHOWN))),
          "use 1 to 63 lower-case letters, digits or '-', with a letter or digit at both ends");
    }
    return name;
  }

  public static KurveException notFound(String name) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "pool " + name + " does not exist",
        "list the pools with `kurve pool list`");
  }
}
