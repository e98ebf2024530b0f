package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.Make;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class ReadingTest {
  @TempDir private Path root;

  @Test
  void aRandomReadFetchesOnlyItsPartsAndOnlyOnce() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      byte[] content = bytes(1, MIB);
      fs.mount("a").save("f", content);
      TestHost host = fs.mount("b");
      Open file = host.open("f", 0);
      for (int i = 0; i < 2; i++) {
        assertThat(host.read(file, 70_000, 100))
            .isEqualTo(Arrays.copyOfRange(content, 70_000, 70_100));
      }
      assertThat(fs.slices.gets).containsExactly(CHECKSUM_BYTES);
      assertThat(host.metric("cache_lookups_total", Map.of("cache", "data", "result", "hit")))
          .isEqualTo(1);
    }
  }

  @Test
  void aSequentialReaderFetchesWholeSlicesAhead() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", bytes(1, 3 * BLOCK_BYTES));
      TestHost host = fs.mount("b");
      Open file = host.open("f", 0);
      for (int at = 0; at < BLOCK_BYTES; at += MIB / 4) {
        host.read(file, at, MIB / 4);
      }
      await("the read-ahead", () -> host.cachedBytes() == 3 * BLOCK_BYTES);
    }
  }

  @Test
  void aWarmTreeIsReadWithoutTheStore() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      Make directory = TestHost.file("d").setMode(040755).build();
      long parent = writer.call((files, request) -> files.make(request, directory)).getInode();
      Open inner = writer.create(TestHost.file("inner").setParent(parent).build(), O_RDWR);
      writer.write(inner, CHUNK_BYTES - 10, bytes(1, 20));
      writer.close(inner);
      writer.save("f", bytes(2, 1000));

      TestHost host = fs.mount("b");
      assertThat(warm(host, "d/inner")).isEqualTo(20);
      assertThat(warm(host, "/")).isEqualTo(1020);
      assertThat(errno(() -> warm(host, "missing"))).isEqualTo(Errno.ENOENT.number());
      fs.slices.objects.clear();
      assertThat(host.load("f")).isEqualTo(bytes(2, 1000));
      assertThat(host.read(inner, CHUNK_BYTES - 10, 50)).isEqualTo(bytes(1, 20));
    }
  }

  private static long warm(TestHost host, String path) {
    AtomicLong bytes = new AtomicLong();
    host.mount().warm(path, bytes::addAndGet);
    return bytes.get();
  }

  @Test
  void f16BadObjectsAreFetchedAgainOrEio() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      byte[] content = bytes(1, 100_000);
      fs.mount("a").save("f", content);
      TestHost host = fs.mount("b");
      byte[] flipped = content.clone();
      flipped[99_999] ^= 1;
      for (byte[] served : List.of(flipped, Arrays.copyOf(content, 70_000), bytes(2, 100_000))) {
        fs.slices.damage = _ -> served;
        assertThat(errno(() -> host.load("f"))).isEqualTo(Errno.EIO.number());
      }
      AtomicBoolean once = new AtomicBoolean();
      fs.slices.damage = stored -> once.getAndSet(true) ? stored : flipped;
      assertThat(host.load("f")).isEqualTo(content);

      fs.slices.objects.clear();
      assertThat(errno(() -> fs.mount("c").load("f"))).isEqualTo(Errno.EIO.number());
    }
  }

  @Test
  void f16BadCacheFilesAreFetchedAgain() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      byte[] content = bytes(1, 100_000);
      host.save("f", content);
      Path cached = Folders.list(host.cache.resolve("read")).getFirst();
      for (byte[] damaged : List.of(Arrays.copyOf(content, 70_000), bytes(2, 100_000))) {
        Files.write(cached, damaged);
        assertThat(host.load("f")).isEqualTo(content);
      }
      Files.delete(cached);
      assertThat(host.load("f")).isEqualTo(content);
      assertThat(fs.slices.gets).hasSize(3);
    }
  }

  @Test
  void f16AReaderThatMissesAnObjectFetchesTheMapAgain() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      writer.save("f", bytes(1, 100_000));
      TestHost host = fs.mount("b");
      Open file = host.open("f", 0);
      host.read(file, 0, 10);
      fs.slices.objects.clear();
      writer.save("f", bytes(2, 100_000));
      assertThat(host.read(file, 0, 100_000)).isEqualTo(bytes(2, 100_000));
    }
  }

  @Test
  void f19TheCacheKeepsItsLimitsAndNeverTrimsPendingData() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 8 * MIB);
      TestHost other = fs.mount("b");
      other.save("old", bytes(1, 12 * MIB));
      host.load("old");
      assertThat(host.cachedBytes()).isBetween((long) BLOCK_BYTES, 8L * MIB);

      fs.slices.fails = () -> true;
      host.save("f", bytes(2, BLOCK_BYTES));
      host.spareBytes.set(-(1L << 30));
      fs.skipUntil("the trim", () -> fs.slices.puts.get() > 5 && host.cachedBytes() == 0);
      await("an empty folder", () -> host.cache.resolve("read").toFile().list().length == 0);
      assertThat(Arrays.mismatch(host.load("f"), bytes(2, BLOCK_BYTES))).isEqualTo(-1);

      Open file = host.create("waits");
      CompletableFuture<Integer> beyond =
          inBackground(() -> errno(() -> host.write(file, 0, bytes(3, 10))));
      fs.skipUntil("the write ends", beyond::isDone);
      assertThat(beyond.join()).isEqualTo(Errno.EIO.number());

      fs.slices.fails = () -> false;
      fs.skipUntil("the upload", () -> host.pendingBytes() == 0);
      assertThat(host.write(file, 0, bytes(3, 10))).isEqualTo(10);
      assertThat(Arrays.mismatch(other.load("f"), bytes(2, BLOCK_BYTES))).isEqualTo(-1);
    }
  }
}
