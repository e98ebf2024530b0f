package io.kurve.fsclient.mount;

import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.fsclient.ClientMetrics;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.cache.DiskCache;
import io.kurve.fsclient.cache.LostFolder;
import io.kurve.fsclient.cache.MountFolder;
import io.kurve.fsprotocol.SliceStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Finds what impairs the mounts of a host. It takes no mount's lock, so no stall can hide. */
final class HostHealth {
  private final Path root;
  private final DiskCache cache;
  private final ClientMetrics metrics;
  private final Map<WatchedStore, String> fileSystems = new ConcurrentHashMap<>();

  HostHealth(Path root, DiskCache cache, ClientMetrics metrics) {
    this.root = root;
    this.cache = cache;
    this.metrics = metrics;
  }

  /** Returns the store that the mount or the salvage must use. */
  SliceStore watch(String fileSystem, SliceStore store, Lifetime lifetime) {
    WatchedStore watched = new WatchedStore(store, lifetime::nanoTime);
    fileSystems.put(watched, fileSystem);
    lifetime.whenEnded(() -> fileSystems.remove(watched));
    return watched;
  }

  HostReport inspect(String host) {
    Map<String, StoreWait> waits = new TreeMap<>();
    fileSystems.forEach((store, name) -> store.stall().ifPresent(wait -> waits.put(name, wait)));
    HostReport report =
        new HostReport(
            host,
            root.toString(),
            cacheOff(),
            waits,
            new LostFolder(MountFolder.lost(root)).count());
    metrics.health(report);
    return report;
  }

  private Optional<CacheOff> cacheOff() {
    List<String> mounted = fileSystems.values().stream().distinct().sorted().toList();
    return cache
        .shortage()
        .filter(_ -> !mounted.isEmpty())
        .map(disk ->
            new CacheOff(
                disk.availableBytes(),
                disk.marginBytes(),
                disk.marginPercent(),
                disk.isFull(),
                mounted));
  }
}
