package io.kurve.mds.repair;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.topology.Drains;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** What administrators and the operator ask before they stop a server or remove a disk. */
public record MaintenanceService(StopPermits permits, Drains drains, RebuildLimitsService limits)
    implements Maintenance {
  @Override
  public CompletionStage<StopAnswer> permitStop(String server, Duration length) {
    return permits.permitStop(server, length);
  }

  @Override
  public CompletionStage<Void> endStop(String server) {
    return permits.endStop(server);
  }

  @Override
  public CompletionStage<Void> removeDisk(ChunkserverId disk) {
    return drains.removeDisk(disk);
  }

  @Override
  public CompletionStage<RebuildLimits> rebuildLimits() {
    return limits.limits();
  }

  @Override
  public CompletionStage<RebuildLimits> changeRebuildLimits(RebuildLimits.Change change) {
    return limits.change(change);
  }
}
