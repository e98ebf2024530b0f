package io.kurve.diskagent;

import io.kurve.chunkserver.store.DiskContent;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.diskagent.BlockDeviceScan.Device;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the superblocks of devices past the cache and without a lock, so that their owners are not
 * disturbed.
 */
final class StoreSearch {
  private static final Logger LOG = LoggerFactory.getLogger(StoreSearch.class);
  private static final Duration MAX_WAIT = Duration.ofSeconds(3);

  /** A disk may have to spin up, but a dead disk must not hold up an install for ever. */
  private static final Duration MAX_READ_TIME = Duration.ofMinutes(1);

  private final Executor executor;

  /** By path. A disk that hangs keeps one thread, however often it is searched. */
  private final Map<String, Read> reads = new TreeMap<>();

  private record Read(
      CompletableFuture<Optional<FoundStore>> actual,
      CompletableFuture<Optional<FoundStore>> limited) {}

  StoreSearch(Executor executor) {
    this.executor = executor;
  }

  /**
   * Leaves out the devices that fail or hang.
   *
   * @throws KurveException UNAVAILABLE while a device is slow; the next call gets the result
   */
  synchronized List<FoundStore> in(List<Device> devices) {
    List<CompletableFuture<Optional<FoundStore>>> started =
        devices.stream()
            .filter(device -> device.obstacle().isEmpty() || isUnresponsive(device))
            .map(device ->
                reads.computeIfAbsent(device.names().path(), _ -> start(device)).limited())
            .toList();
    if (!CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new))
        .handle((_, _) -> true)
        .completeOnTimeout(false, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .join()) {
      throw notYet();
    }
    reads.values().removeIf(read -> read.actual().isDone());
    List<FoundStore> stores = started.stream().flatMap(read -> read.join().stream()).toList();
    // A selector may need the serial number, which a disk that has just woken up still owes.
    if (devices.stream()
        .filter(StoreSearch::isUnresponsive)
        .anyMatch(device ->
            stores.stream().anyMatch(store -> store.disk().names().equals(device.names())))) {
      throw notYet();
    }
    return stores;
  }

  private static boolean isUnresponsive(Device device) {
    return device.obstacle().filter(one -> one.kind() == ObstacleKind.UNREADABLE).isPresent();
  }

  private static KurveException notYet() {
    return new KurveException(ErrorCode.UNAVAILABLE, "a disk has not answered yet", "try again");
  }

  private Read start(Device device) {
    CompletableFuture<Optional<FoundStore>> actual =
        CompletableFuture.supplyAsync(() -> read(device), executor);
    return new Read(
        actual,
        actual
            .copy()
            .completeOnTimeout(Optional.empty(), MAX_READ_TIME.toMillis(), TimeUnit.MILLISECONDS));
  }

  private static Optional<FoundStore> read(Device device) {
    try (Disk disk = FileDisk.observe(Path.of(device.names().path()))) {
      return DiskContent.store(disk)
          .filter(DiskContent.Store::everOpened)
          .map(store ->
              new FoundStore(
                  LocalDisks.found(device, Optional.empty(), Optional.of(store)),
                  store.identity().cluster(),
                  store.format(),
                  store.sequence()));
    } catch (IOException | KurveException e) {
      LOG.warn("{} can't be searched for a store: {}", device.names().path(), e.getMessage());
      return Optional.empty();
    }
  }
}
