package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.fsclient.CacheLimits;
import io.kurve.fsclient.DiskSpace;
import io.kurve.fsclient.mount.TestHost.Open;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class DiskPressureTest {
  @TempDir private Path root;

  @Test
  void readAheadContinuesWhileTheCacheIsOff() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      byte[] content = bytes(1, 3 * BLOCK_BYTES);
      fs.mount("a").save("f", content);
      TestHost host = withCacheOff(fs.mount("b"));
      Open file = host.open("f", 0);
      for (int at = 0; at < BLOCK_BYTES; at += MIB) {
        host.read(file, at, MIB);
      }
      await(
          "the read-ahead",
          () -> fs.slices.gets.stream().filter(length -> length == BLOCK_BYTES).count() == 3);
      fs.slices.gets.clear();

      assertThat(Arrays.mismatch(host.read(file, 0, content.length), content)).isEqualTo(-1);
      assertThat(fs.slices.gets).isEmpty();
      assertThat(host.cachedBytes()).isZero();
    }
  }

  @Test
  void uploadsRunSideBySideWhileTheCacheIsOff() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = withCacheOff(fs.mount("a"));
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = _ -> held;
      Open file = host.create("f");
      host.write(file, 0, new byte[4 * BLOCK_BYTES]);
      await("four uploads at once", () -> fs.slices.puts.get() == 4);
      held.complete(true);
      host.close(file);
      assertThat(fs.slices.objects).hasSize(4);
    }
  }

  @Test
  void theCacheIsReportedAsOffUntilSpaceReturns() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = withCacheOff(fs.mount("a"));
      assertThat(host.mounts().inspect("a").cacheOff())
          .contains(new CacheOff(48L << 30, 50L << 30, 20, false, List.of("files")));
      assertThat(host.metric("cache_off", Map.of())).isEqualTo(1);

      host.spareBytes.set(1L << 30);
      assertThat(host.mounts().inspect("a").isHealthy()).isTrue();

      host.spareBytes.set(-TestHost.MARGIN_BYTES);
      assertThat(host.mounts().inspect("a").cacheOff().map(CacheOff::full)).contains(true);
      host.mount().close();
      assertThat(host.mounts().inspect("a").isHealthy()).as("without a mount").isTrue();
    }
  }

  @Test
  void theLargerMarginApplies() {
    CacheLimits limits = new CacheLimits(MIB, 10, 500);
    assertThat(limits.onDisk(7, 1000)).isEqualTo(new DiskSpace(7, 500, 0));
    assertThat(limits.onDisk(7, 9000)).isEqualTo(new DiskSpace(7, 900, 10));
  }

  private static TestHost withCacheOff(TestHost host) {
    host.spareBytes.set(-(2L << 30));
    // A new process looks at the disk at once.
    host.resume();
    return host;
  }
}
