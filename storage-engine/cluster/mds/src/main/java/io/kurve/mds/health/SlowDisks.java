package io.kurve.mds.health;

import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.FailureDetector;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.PoolLayout;
import io.kurve.mds.topology.TopologyTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Finds the disks of a pool whose durable writes are slow (ADR 123). */
record SlowDisks(TopologyTable topology, FailureDetector detector, PoolLayout pool) {
  private static final Duration SLOW = Duration.ofMillis(100);
  private static final int TIMES_THE_USUAL = 5;
  private static final Duration SLOW_IN_ANY_POOL = Duration.ofSeconds(1);

  List<Reason> find() {
    List<ChunkserverRecord> measured =
        pool.disks().stream()
            .filter(disk -> detector.state(disk) == DiskState.ONLINE && !latency(disk).isZero())
            .filter(disk -> !topology.copysetsOf(disk.replica()).isEmpty())
            .toList();
    List<Duration> sorted = measured.stream().map(this::latency).sorted().toList();
    // The lower quartile, so that two slow disks of three still stand out.
    return measured.stream()
        .flatMap(disk -> reason(disk, sorted.get(sorted.size() / 4)).stream())
        .toList();
  }

  private Optional<Reason> reason(ChunkserverRecord disk, Duration usual) {
    Duration own = latency(disk);
    boolean standsOut =
        own.compareTo(SLOW) >= 0 && own.compareTo(usual.multipliedBy(TIMES_THE_USUAL)) >= 0;
    if (!standsOut && own.compareTo(SLOW_IN_ANY_POOL) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Reason(
            ReasonCode.DISK_SLOW.name(),
            Names.of(disk),
            "%s is slow: a durable write takes %d ms%s"
                .formatted(
                    Names.of(disk),
                    own.toMillis(),
                    standsOut
                        ? ", and %d ms on other disks of its pool"
                            .formatted(Math.max(1, usual.toMillis()))
                        : ""),
            standsOut
                ? "check the disk (dmesg, smartctl) and what else uses it; if it stays slow, "
                    + Diagnosis.replacement(disk)
                : "check the disks (dmesg, smartctl) and what else uses them; if they are"
                    + " saturated, add disks"));
  }

  private Duration latency(ChunkserverRecord disk) {
    return detector.report(disk.id()).map(ChunkserverReport::writeLatency).orElse(Duration.ZERO);
  }
}
