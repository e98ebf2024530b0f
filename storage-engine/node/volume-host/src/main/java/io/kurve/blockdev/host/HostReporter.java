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

/**
 * Tells the MDS what impairs this host's file systems. A healthy host reports too, so that the MDS
 * knows its version.
 */
final class HostReporter implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(HostReporter.class);

  private final Supplier<HostReport> inspection;
  private final Function<HostReport, CompletionStage<Void>> mds;
  private boolean failing;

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
      Stages.await(mds.apply(inspection.get()));
      failing = false;
    } catch (RuntimeException e) {
      // Expected while the MDS is down, or of an older release.
      if (!failing) {
        LOG.info("the report on this host's file systems is delayed: {}", e.toString());
      }
      failing = true;
    }
  }
}
