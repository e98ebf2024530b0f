package io.kurve.fsclient;

import io.kurve.core.metadata.HostReport;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import io.prometheus.client.Histogram;
import java.util.Set;

/** The metrics of all mounts of a host. */
public final class ClientMetrics {
  private final Histogram operations;
  private final Counter failures;
  private final Counter lookups;
  private final Counter storeBytes;
  private final Counter storeErrors;
  private final Gauge pendingBytes;
  private final Gauge pendingSlices;
  private final Gauge cachedBytes;
  private final Gauge cacheOff;
  private final Gauge lostFiles;
  private final FileSystemMetrics fileSystems;
  private Set<String> withLostFiles = Set.of();

  public ClientMetrics(CollectorRegistry registry) {
    fileSystems = new FileSystemMetrics(registry);
    operations =
        Histogram.build("kurve_fsclient_operation_seconds", "How long file operations took.")
            .labelNames("operation")
            .buckets(0.0001, 0.001, 0.01, 0.1, 1, 10)
            .register(registry);
    failures =
        Counter.build("kurve_fsclient_io_errors_total", "File operations that ended with EIO.")
            .labelNames("operation")
            .register(registry);
    lookups =
        Counter.build(
                "kurve_fsclient_cache_lookups_total", "Hits and misses of the client's caches.")
            .labelNames("cache", "result")
            .register(registry);
    storeBytes =
        Counter.build("kurve_fsclient_store_bytes_total", "Bytes of slices uploaded and fetched.")
            .labelNames("operation")
            .register(registry);
    storeErrors =
        Counter.build("kurve_fsclient_store_errors_total", "Uploads and fetches that failed.")
            .labelNames("operation")
            .register(registry);
    pendingBytes =
        Gauge.build("kurve_fsclient_pending_bytes", "Bytes written but not committed yet.")
            .register(registry);
    pendingSlices =
        Gauge.build("kurve_fsclient_pending_slices", "Slices not committed yet.")
            .register(registry);
    cachedBytes =
        Gauge.build("kurve_fsclient_read_cache_bytes", "The size of the read cache.")
            .register(registry);
    cacheOff =
        Gauge.build("kurve_fsclient_cache_off", "1 while the cache is off for lack of space.")
            .register(registry);
    lostFiles =
        Gauge.build("kurve_fsclient_lost_files", "Files with uncommitted data in lost/.")
            .labelNames("volume")
            .register(registry);
  }

  public FileSystemMetrics.OfMount mount(String fileSystem) {
    return fileSystems.mount(fileSystem);
  }

  public void operation(String name, long nanos) {
    operations.labels(name).observe(nanos / 1e9);
  }

  public void ioError(String operation) {
    failures.labels(operation).inc();
  }

  public void attributeLookup(boolean hit) {
    lookups.labels("attributes", hit ? "hit" : "miss").inc();
  }

  public void dataLookup(boolean hit) {
    lookups.labels("data", hit ? "hit" : "miss").inc();
  }

  public void transferred(String operation, int bytes) {
    storeBytes.labels(operation).inc(bytes);
  }

  public void storeError(String operation) {
    storeErrors.labels(operation).inc();
  }

  public void addPending(int slices, long bytes) {
    pendingSlices.inc(slices);
    pendingBytes.inc((double) bytes);
  }

  public void readCacheSize(long bytes) {
    cachedBytes.set((double) bytes);
  }

  public synchronized void health(HostReport report) {
    cacheOff.set(report.cacheOff().isPresent() ? 1 : 0);
    report.lost().forEach((name, lost) -> lostFiles.labels(name).set(lost.files()));
    withLostFiles.stream()
        .filter(name -> !report.lost().containsKey(name))
        .forEach(lostFiles::remove);
    withLostFiles = report.lost().keySet();
  }
}
