package io.kurve.fsclient;

import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import io.prometheus.client.Histogram;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The metrics of each file system. Its series end with its last mount on this host. */
public final class FileSystemMetrics {
  private static final List<String> OPERATIONS = List.of("read", "write", "fsync");

  private final Histogram seconds;
  private final Counter bytes;
  private final Gauge oldestPending;

  // Guarded by this.
  private final List<OfMount> mounts = new ArrayList<>();

  public FileSystemMetrics(CollectorRegistry registry) {
    seconds =
        Histogram.build("kurve_fsclient_io_seconds", "How long reads, writes and syncs took.")
            .labelNames("volume", "operation")
            .exponentialBuckets(25e-6, 2, 20)
            .register(registry);
    bytes =
        Counter.build("kurve_fsclient_io_bytes_total", "Bytes that were read and written.")
            .labelNames("volume", "operation")
            .register(registry);
    oldestPending =
        Gauge.build(
                "kurve_fsclient_oldest_pending_seconds",
                "The age of the oldest written data that is not committed yet.")
            .labelNames("volume")
            .register(registry);
  }

  public synchronized OfMount mount(String fileSystem) {
    OfMount mount = new OfMount(fileSystem);
    mounts.add(mount);
    oldestPending.setChild(
        new Gauge.Child() {
          @Override
          public double get() {
            return (double) oldestPending(fileSystem).orElse(Duration.ZERO).toSeconds();
          }
        },
        fileSystem);
    return mount;
  }

  /** Empty if the file system has no mount. */
  private synchronized Optional<Duration> oldestPending(String fileSystem) {
    return mounts.stream()
        .filter(mount -> mount.fileSystem.equals(fileSystem))
        .map(mount -> mount.pendingFor.get())
        .max(Comparator.naturalOrder());
  }

  private void forget(String fileSystem) {
    oldestPending.remove(fileSystem);
    for (String operation : OPERATIONS) {
      seconds.remove(fileSystem, operation);
      bytes.remove(fileSystem, operation);
    }
  }

  /** Holds its series, so that a call that outlives the mount does not create them again. */
  public final class OfMount {
    private final String fileSystem;
    private final List<Histogram.Child> times;
    private final Counter.Child read;
    private final Counter.Child written;
    private volatile Supplier<Duration> pendingFor = () -> Duration.ZERO;

    private OfMount(String fileSystem) {
      this.fileSystem = fileSystem;
      times = OPERATIONS.stream().map(operation -> seconds.labels(fileSystem, operation)).toList();
      read = bytes.labels(fileSystem, "read");
      written = bytes.labels(fileSystem, "write");
    }

    /** Ignores operations on names and attributes. */
    public void operation(String name, long nanos) {
      int index = OPERATIONS.indexOf(name);
      if (index >= 0) {
        times.get(index).observe(nanos / 1e9);
      }
    }

    public void read(int count) {
      read.inc(count);
    }

    public void written(int count) {
      written.inc(count);
    }

    public void pendingFor(Duration age) {
      pendingFor(() -> age);
    }

    /** Each scrape asks for the age, so the supplier must not wait. */
    public void pendingFor(Supplier<Duration> age) {
      pendingFor = age;
    }

    public void end() {
      synchronized (FileSystemMetrics.this) {
        mounts.remove(this);
        if (oldestPending(fileSystem).isEmpty()) {
          forget(fileSystem);
        }
      }
    }
  }
}
