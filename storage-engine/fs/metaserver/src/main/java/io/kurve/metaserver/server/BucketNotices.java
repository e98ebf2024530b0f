package io.kurve.metaserver.server;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last known notices about one file system's bucket. A heartbeat never waits for S3. */
final class BucketNotices {
  private static final Logger LOG = LoggerFactory.getLogger(BucketNotices.class);

  /** Versioning shows only once the prefix has been claimed. */
  private static final Duration FIRST_DELAY = Duration.ofSeconds(10);

  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private List<Reason> known = List.of();
  private long dueNanos;

  synchronized List<Reason> known() {
    return known;
  }

  synchronized void update(List<Reason> found) {
    found.stream()
        .filter(notice -> !known.contains(notice))
        .forEach(notice -> LOG.warn("{} — {}", notice.text(), notice.cure()));
    known = found;
  }

  synchronized void opened() {
    dueNanos = System.nanoTime() + FIRST_DELAY.toNanos();
  }

  synchronized void refreshIfDue(BucketPrefix bucket) {
    if (System.nanoTime() - dueNanos >= 0) {
      dueNanos = System.nanoTime() + INTERVAL.toNanos();
      var _ = bucket.notices().thenAccept(this::update);
    }
  }
}
