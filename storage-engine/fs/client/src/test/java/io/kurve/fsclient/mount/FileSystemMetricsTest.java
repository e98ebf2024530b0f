package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.KurveException;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileSystemMetrics;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSystemMetricsTest {
  private static final Map<String, String> FILES = Map.of("volume", "files");

  @Test
  void bytesAreThoseThatWereTransferred(@TempDir Path root) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      TestHost.Open file = host.create("f");

      host.write(file, 0, bytes(1, 10));
      assertThat(host.read(file, 3, 100)).hasSize(7);
      host.fsync(file);

      assertThat(host.metric("io_bytes_total", of("write"))).isEqualTo(10);
      assertThat(host.metric("io_bytes_total", of("read"))).isEqualTo(7);
      assertThat(host.metric("io_seconds_count", of("fsync"))).isOne();
    }
  }

  @Test
  void pendingDataAgesUntilItsUploadSucceeds(@TempDir Path root) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      fs.slices.fails = () -> true;
      host.write(host.create("f"), 0, bytes(1, 10));

      fs.skipUntil("the data is old", () -> host.metric("oldest_pending_seconds", FILES) > 300);
      assertThat(host.pendingBytes()).isEqualTo(10);

      fs.slices.fails = () -> false;
      fs.skipUntil("the upload", () -> host.metric("oldest_pending_seconds", FILES) == 0);
      assertThat(host.pendingBytes()).isZero();
    }
  }

  @Test
  void dataFromBeforeARebootAgesUntilASalvageSucceeds(@TempDir Path root) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      fs.slices.fails = () -> true;
      host.write(host.create("f"), 0, bytes(1, 10));
      host.kill();

      CompletableFuture<Boolean> salvage =
          TestFileSystem.inBackground(() -> {
            host.mounts().salvage("a", "next", fs.namespace, fs.slices);
            return true;
          });
      fs.skipUntil("the salvage gives up", salvage::isDone);
      assertThat(salvage.exceptionNow()).isInstanceOf(KurveException.class);
      fs.clock.skip(Duration.ofHours(1));
      assertThat(host.metric("oldest_pending_seconds", FILES)).isGreaterThan(3600);

      fs.slices.fails = () -> false;
      host.mounts().salvage("a", "next", fs.namespace, fs.slices);
      MountSettings next = new MountSettings("b", "files", "a", "next", CacheMode.BACK, Map.of());
      Mount mount = host.mounts().start(next, fs.namespace, fs.slices);
      assertThat(host.metric("oldest_pending_seconds", FILES)).isZero();
      mount.close();
    }
  }

  @Test
  void theSeriesEndWithTheLastMount() {
    CollectorRegistry registry = new CollectorRegistry();
    FileSystemMetrics metrics = new FileSystemMetrics(registry);
    FileSystemMetrics.OfMount first = metrics.mount("files");
    FileSystemMetrics.OfMount second = metrics.mount("files");
    first.pendingFor(Duration.ofSeconds(9));
    second.pendingFor(Duration.ofSeconds(2));
    String[] label = {"volume"};
    String[] value = {"files"};
    String oldest = "kurve_fsclient_oldest_pending_seconds";
    assertThat(registry.getSampleValue(oldest, label, value)).isEqualTo(9);

    first.end();
    assertThat(registry.getSampleValue(oldest, label, value)).isEqualTo(2);

    second.end();
    second.operation("read", 1);
    second.pendingFor(Duration.ofSeconds(3));
    assertThat(Collections.list(registry.metricFamilySamples()))
        .allMatch(family -> family.samples.isEmpty());
  }

  private static Map<String, String> of(String operation) {
    return Map.of("volume", "files", "operation", operation);
  }
}
