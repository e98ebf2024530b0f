package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.LostWrites;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class HostHealthTest {
  private static final SliceId SLICE = SliceId.getDefaultInstance();

  @TempDir private Path root;
  private final AtomicLong seconds = new AtomicLong();
  private final FaultySlices slices = new FaultySlices();
  private final WatchedStore watched =
      new WatchedStore(slices, () -> TimeUnit.SECONDS.toNanos(seconds.get()));

  @Test
  void onlyTheHostThatWaitsReportsAStoreThatDoesNotAnswer() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      TestHost idle = fs.mount("b");
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = _ -> held;
      CompletableFuture<Integer> saved =
          inBackground(() -> errno(() -> host.save("f", bytes(1, 10))));

      fs.skipUntil("the stall", () -> host.mounts().inspect("a").waits().containsKey("files"));
      assertThat(idle.mounts().inspect("b").isHealthy()).isTrue();

      held.complete(true);
      assertThat(saved.join()).isZero();
      assertThat(host.mounts().inspect("a").isHealthy()).isTrue();
    }
  }

  @Test
  void failingUploadsAreAStallAlthoughReadsAreAnswered() {
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(watched.stall()).isEmpty();
      slices.fails = () -> true;
      put();
      slices.fails = () -> false;
      var _ = watched.get(SLICE, 0, 1);
      seconds.addAndGet(10);
    }
    assertThat(watched.stall().flatMap(StoreWait::failure))
        .contains(
            new HostReport.Failure(
                Optional.of(BucketFault.UNAVAILABLE), "the bucket says UNAVAILABLE", ""));

    seconds.addAndGet(10);
    assertThat(watched.stall()).as("after the caller has given up").isEmpty();
  }

  @Test
  void aStallCountsFromTheLastSuccess() {
    slices.delay =
        number -> number == 1 ? new CompletableFuture<>() : CompletableFuture.completedFuture(true);
    seconds.set(100);
    put();
    seconds.set(119);
    assertThat(watched.stall()).isEmpty();
    put();
    seconds.set(139);
    assertThat(watched.stall()).contains(new StoreWait(Duration.ofSeconds(20), Optional.empty()));
  }

  @Test
  void lostWritesAreReportedWithoutAMountUntilTheyAreDeleted() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 64 * MIB);
      fs.slices.fails = () -> true;
      host.save("f", bytes(1, 100));
      host.save("g", bytes(2, 20));
      host.mount().abort();
      assertThat(host.mounts().inspect("a").lost())
          .isEqualTo(Map.of("files", new LostWrites(2, 120)));
      assertThat(host.metric("lost_files", Map.of("volume", "files"))).isEqualTo(2);

      List<Path> folders = host.mounts().lost();
      Files.delete(folders.getFirst().resolve("1"));
      Files.delete(folders.getLast().resolve("extents.txt"));
      assertThat(host.mounts().inspect("a").lost())
          .isEqualTo(Map.of("(unknown)", new LostWrites(1, 20)));

      Folders.delete(host.cache.resolve("lost"));
      assertThat(host.mounts().inspect("a").isHealthy()).isTrue();
    }
  }

  private void put() {
    var _ = watched.put(SLICE, ByteBuffer.allocate(1));
  }
}
