package io.kurve.fsprotocol.net;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.Publications;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Keeps nodes from file systems that are published nowhere (rule S8). Once a file system has a
 * publication, its namespace admits only the hosts that it is published to.
 */
final class PublishedFileSystems {
  /** Spares the data path a listing for each call. An unpublish fences the sessions at once. */
  static final Duration VALID_FOR = Duration.ofSeconds(1);

  private final MetaserverEndpoint.Served served;
  private final LongSupplier nanoTime;
  private final Map<Long, Long> confirmedAtNanos = new ConcurrentHashMap<>();

  PublishedFileSystems(MetaserverEndpoint.Served served, LongSupplier nanoTime) {
    this.served = served;
    this.nanoTime = nanoTime;
  }

  /** Fails with FENCED, as every call of a mount does after its unpublish. */
  CompletionStage<Void> require(long fileSystem) {
    long now = nanoTime.getAsLong();
    Long confirmed = confirmedAtNanos.get(fileSystem);
    if (confirmed != null && isValid(confirmed, now)) {
      return CompletableFuture.completedStage(null);
    }
    return new Publications(fileSystem, served.metadata(fileSystem))
        .admitted()
        .thenAccept(admitted -> {
          if (admitted.readOnlyByHost().isEmpty()) {
            throw new KurveException(
                ErrorCode.FENCED,
                "file system " + fileSystem + " is not published to any node",
                "use it through its PersistentVolume");
          }
          confirmedAtNanos.values().removeIf(at -> !isValid(at, now));
          confirmedAtNanos.put(fileSystem, now);
        });
  }

  private static boolean isValid(long confirmedAtNanos, long now) {
    return now - confirmedAtNanos < VALID_FOR.toNanos();
  }
}
