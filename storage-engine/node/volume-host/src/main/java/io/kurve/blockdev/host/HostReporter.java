package io.kurve.blockdev.host;

import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.HostReport;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the MDS what impairs this host's file systems. A healthy host says so only once. */
final class HostReporter implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(HostReporter.class);

  /** What the previous round has achieved. */
  private enum Outcome {
    NONE,
    REPORTED_HEALTHY,
    REPORTED_TROUBLE,
    FAILED
  }

  private final Supplier<HostReport> inspection;
  private final Function<HostReport, CompletionStage<Void>> mds;
  private Outcome previous = Outcome.NONE;

  HostReporter(Supplier<HostReport> inspection, Function<HostReport, CompletionStage<Void>> mds) {
    this.inspection = inspection;
    this.mds = mds;
  }

  /** On a thread of its own, because a round waits for the disk and the MDS. */
  ScheduledExecutorService start() {
    ScheduledExecutorService thread =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("host-report").daemon().factory());
    // The first delay keeps the work out of a hand-over.
    var _ =
        thread.scheduleWithFixedDelay(this, 1, HostReport.INTERVAL.toSeconds(), TimeUnit.SECONDS);
    return thread;
  }

  @Override
  public void run() {
    try {
      HostReport report = inspection.get();
      if (!report.isHealthy() || previous != Outcome.REPORTED_HEALTHY) {
        Stages.await(mds.apply(report));
      }
      previous = report.isHealthy() ? Outcome.REPORTED_HEALTHY : Outcome.REPORTED_TROUBLE;
    } catch (RuntimeException e) {
      // Expected while the MDS is down, or of an older release.
      if (previous != Outcome.FAILED) {
        LOG.info("the report on this host's file systems is delayed: {}", e.toString());
      }
      previous = Outcome.FAILED;
    }
  }
}
