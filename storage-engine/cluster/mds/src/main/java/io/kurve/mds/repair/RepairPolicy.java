package io.kurve.mds.repair;

import io.kurve.core.metadata.RebuildLimits;
import java.time.Duration;

/**
 * @param grace how long a disk may be silent before its replicas are rebuilt elsewhere
 * @param rest how long nothing must have been missing before replicas move only to even out what
 *     the disks hold, so that a disk that comes and goes has none moved
 * @param movesAtOnce in the whole cluster; {@link RebuildLimits} can set a lower limit
 */
public record RepairPolicy(Duration grace, Duration rest, int movesAtOnce) {
  public static RepairPolicy standard() {
    return new RepairPolicy(
        Duration.ofMinutes(10), Duration.ofMinutes(10), RebuildLimits.MAX_MOVES);
  }

  public RepairPolicy withGrace(Duration wanted) {
    return new RepairPolicy(wanted, wanted, movesAtOnce);
  }
}
