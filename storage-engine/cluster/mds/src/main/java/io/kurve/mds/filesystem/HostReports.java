package io.kurve.mds.filesystem;

import io.kurve.core.metadata.HostReport;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The latest reports of the volume hosts that have trouble. Nothing here is stored. */
public final class HostReports {
  private static final Duration CURRENT_FOR = HostReport.INTERVAL.multipliedBy(6);

  /** Outlasts a reboot, and still ends for a node that was removed. */
  private static final Duration REMEMBERED_FOR = Duration.ofMinutes(15);

  private record Received(HostReport report, long atNanos) {}

  private final LongSupplier nanoTime;
  private final Map<String, Received> byHost = new TreeMap<>();

  public HostReports(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  void note(HostReport report) {
    byHost.values().removeIf(received -> !isWithin(REMEMBERED_FOR, received));
    if (report.isHealthy()) {
      byHost.remove(report.host());
    } else {
      byHost.put(report.host(), new Received(report, nanoTime.getAsLong()));
    }
  }

  /** The reports of the hosts that are running, ordered by name. */
  Stream<HostReport> current() {
    return within(CURRENT_FOR);
  }

  /** Also of the hosts that have stopped lately, whose disks still hold the same. */
  Stream<HostReport> remembered() {
    return within(REMEMBERED_FOR);
  }

  private Stream<HostReport> within(Duration age) {
    return byHost.values().stream()
        .filter(received -> isWithin(age, received))
        .map(Received::report);
  }

  private boolean isWithin(Duration age, Received received) {
    return nanoTime.getAsLong() - received.atNanos() < age.toNanos();
  }
}
