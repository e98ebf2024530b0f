package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A playground's zones and further pools. Chunkservers are numbered pool by pool, beginning with
 * the default pool, and take turns in the zones.
 *
 * @param zones 0: the failure domain is the server
 */
public record Topology(int zones, List<String> pools) {
  public static final Topology PLAIN = new Topology(0, List.of());

  /** Also the number of disks in each further pool. */
  static final int REPLICAS = 3;

  private static final int MOST_POOLS = 3;

  /**
   * @param disks of the default pool
   * @throws KurveException INVALID_ARGUMENT
   */
  static Topology checked(Optional<Integer> zones, List<String> pools, int disks) {
    if (zones.isPresent() && (zones.get() < REPLICAS || zones.get() > disks)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "--zones is " + zones.get(),
          "give at least 3 zones, and no more than --disks");
    }
    pools.forEach(Pool::checkName);
    if (pools.size() > MOST_POOLS
        || pools.contains(Pool.DEFAULT)
        || Set.copyOf(pools).size() < pools.size()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "--pools is " + String.join(",", pools),
          "give up to 3 different names; the pool default always exists");
    }
    return new Topology(zones.orElse(0), List.copyOf(pools));
  }

  FailureDomain failureDomain() {
    return zones == 0 ? FailureDomain.SERVER : FailureDomain.ZONE;
  }

  /**
   * @param chunkserver counted from 1
   * @param disks of the default pool
   */
  List<String> arguments(int chunkserver, int disks) {
    List<String> arguments = new ArrayList<>();
    if (chunkserver > disks) {
      arguments.addAll(List.of("--pool", pools.get((chunkserver - disks - 1) / REPLICAS)));
    }
    if (zones > 0) {
      arguments.addAll(List.of("--zone", "zone-" + ((chunkserver - 1) % zones + 1)));
    }
    return arguments;
  }
}
