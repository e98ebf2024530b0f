package io.kurve.protocol.convert;

import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.protocol.v1.FailureDomainKind;
import io.kurve.protocol.v1.PoolInfo;
import java.util.Optional;

/** Pools, and the fields that name a pool or a zone. */
public final class PoolMessages {
  private PoolMessages() {}

  public static PoolInfo pool(Pool pool) {
    PoolInfo.Builder info = PoolInfo.newBuilder();
    pool.snapshotReservePercent().ifPresent(info::setSnapshotReservePercent);
    return info.setName(pool.name())
        .setReplicas(pool.replicas())
        .setFailureDomain(failureDomain(pool.failureDomain()))
        .setFailureDomains(pool.failureDomains())
        .setDisks(pool.disks())
        .setCopysets(pool.copysets())
        .setVolumes(pool.volumes())
        .setHealth(InspectionMessages.health(pool.health()))
        .setCapacityBytes(pool.capacityBytes())
        .setUsedBytes(pool.usedBytes())
        .setAvailableBytes(pool.availableBytes())
        .build();
  }

  public static Pool pool(PoolInfo info) {
    return new Pool(
        info.getName(),
        info.getReplicas(),
        failureDomain(info.getFailureDomain()),
        info.getFailureDomains(),
        info.getDisks(),
        info.getCopysets(),
        info.getVolumes(),
        InspectionMessages.health(info.getHealth()),
        info.getCapacityBytes(),
        info.getUsedBytes(),
        info.getAvailableBytes(),
        info.hasSnapshotReservePercent()
            ? Optional.of(info.getSnapshotReservePercent())
            : Optional.empty());
  }

  public static FailureDomainKind failureDomain(FailureDomain domain) {
    return switch (domain) {
      case SERVER -> FailureDomainKind.FAILURE_DOMAIN_SERVER;
      case ZONE -> FailureDomainKind.FAILURE_DOMAIN_ZONE;
    };
  }

  public static FailureDomain failureDomain(FailureDomainKind kind) {
    return switch (kind) {
      case FAILURE_DOMAIN_SERVER -> FailureDomain.SERVER;
      case FAILURE_DOMAIN_ZONE -> FailureDomain.ZONE;
      case FAILURE_DOMAIN_UNSPECIFIED, UNRECOGNIZED ->
          throw new BadMessage("unknown failure domain");
    };
  }

  /** Empty for the default pool, so that its messages are those of a release without pools. */
  static String poolField(String pool) {
    return pool.equals(Pool.DEFAULT) ? "" : Pool.checkName(pool);
  }

  static String poolOf(String field) {
    return field.isEmpty() ? Pool.DEFAULT : field;
  }

  static DiskLabels labels(String poolField, String zoneField) {
    return new DiskLabels(
        poolOf(poolField), Optional.of(zoneField).filter(zone -> !zone.isEmpty()));
  }
}
