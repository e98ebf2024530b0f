package io.kurve.blockdev.mount;

import io.kurve.fsclient.MountSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the data that earlier mounts have left in the cache. A failed salvage is repeated,
 * because this host has the only copy of that data.
 */
final class Salvages {
  private static final Logger LOG = LoggerFactory.getLogger(Salvages.class);

  private final Mounter mounter;
  private final Executor retries;
  private final Map<MountSettings, CompletableFuture<?>> started = new ConcurrentHashMap<>();
  private final Set<MountSettings> awaitingRetry = ConcurrentHashMap.newKeySet();

  /**
   * @param retries runs a task after a pause, on a thread that may block
   */
  Salvages(Mounter mounter, Executor retries) {
    this.mounter = mounter;
    this.retries = retries;
  }

  /** Starts the chosen salvages that are not running, and returns all that have not ended. */
  List<CompletableFuture<?>> start(Predicate<MountSettings> chosen) {
    return start(chosen, true);
  }

  private synchronized List<CompletableFuture<?>> start(
      Predicate<MountSettings> chosen, boolean awaited) {
    // Copied first: the folder of a salvage that ends meanwhile may still be listed.
    Map<MountSettings, CompletableFuture<?>> running = new HashMap<>(started);
    running.keySet().removeIf(chosen.negate());
    running.values().removeIf(CompletableFuture::isCompletedExceptionally);
    mounter.leftBehind().stream()
        .filter(chosen)
        .forEach(settings -> running.computeIfAbsent(settings, _ -> startOne(settings, awaited)));
    return List.copyOf(running.values());
  }

  private CompletableFuture<?> startOne(MountSettings settings, boolean awaited) {
    CompletableFuture<Boolean> done =
        Waiting.start(
            "salvage of " + settings.mountId(),
            () -> {
              mounter.salvage(settings, awaited);
              return true;
            });
    started.put(settings, done);
    var _ =
        done.whenComplete((_, failure) -> {
          started.remove(settings, done);
          if (failure == null) {
            LOG.info("closed an earlier mount of {}", settings.fileSystem());
          } else {
            failed(settings, failure);
          }
        });
    return done;
  }

  private void failed(MountSettings settings, Throwable failure) {
    LOG.error("could not close an earlier mount of {}", settings.fileSystem(), failure);
    retryLater(settings);
  }

  private void retryLater(MountSettings settings) {
    if (awaitingRetry.add(settings)) {
      retries.execute(() -> retry(settings));
    }
  }

  /** Only this mount: during a hand-over, the successor's mounts also count as left behind. */
  private void retry(MountSettings settings) {
    awaitingRetry.remove(settings);
    try {
      // A folder that can't be read just now is not listed.
      if (start(one -> one.mountId().equals(settings.mountId()), false).isEmpty()
          && !mounter.isSalvaged(settings)) {
        retryLater(settings);
      }
    } catch (RuntimeException e) {
      failed(settings, e);
    }
  }
}
