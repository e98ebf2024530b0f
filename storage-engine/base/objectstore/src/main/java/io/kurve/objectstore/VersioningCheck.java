package io.kurve.objectstore;

import io.kurve.core.failure.KurveException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;

/**
 * Finds out whether a bucket keeps old versions. Asking the bucket would need a permission of its
 * own. R2 and Garage keep none, but name a version in the answer to each PUT, so one GET has to
 * confirm it.
 */
final class VersioningCheck {
  private static final Logger LOG = LoggerFactory.getLogger(VersioningCheck.class);
  private static final Duration RETRY_PAUSE = Duration.ofMinutes(1);

  private final LongSupplier nanoTime;
  private volatile boolean putNamesVersion;
  private volatile Optional<Boolean> getNamesVersion = Optional.empty();
  private long dueNanos;

  VersioningCheck(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.dueNanos = nanoTime.getAsLong();
  }

  boolean isVersioned() {
    return putNamesVersion && getNamesVersion.orElse(false);
  }

  /** Call it before the PUT is reported as done, because its object may then be deleted. */
  void afterPut(PutObjectResponse put, Supplier<GetObjectResponse> readBack) {
    boolean named = isVersion(put.versionId());
    putNamesVersion = named;
    if (named && getNamesVersion.isEmpty() && takeTurn()) {
      try {
        getNamesVersion = Optional.of(isVersion(readBack.get().versionId()));
      } catch (KurveException failure) {
        LOG.debug("a later upload checks for versioning again: {}", failure.getMessage());
      }
    }
  }

  private synchronized boolean takeTurn() {
    long now = nanoTime.getAsLong();
    boolean due = now - dueNanos >= 0;
    if (due) {
      dueNanos = now + RETRY_PAUSE.toNanos();
    }
    return due;
  }

  private static boolean isVersion(@Nullable String id) {
    return id != null && !id.equals("null");
  }
}
