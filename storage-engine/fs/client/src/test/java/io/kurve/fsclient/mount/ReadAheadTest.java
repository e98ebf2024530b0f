package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReadDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class ReadAheadTest {
  /** Too long to be stored inline. */
  private static final int SMALL_BYTES = 40_000;

  @TempDir private Path root;

  private static void saveSmallFiles(TestHost host, int count) {
    for (int i = 0; i < count; i++) {
      host.save("f" + i, bytes(i, SMALL_BYTES));
    }
  }

  private static TestHost afterListing(TestHost host) {
    ReadDirectory all = ReadDirectory.newBuilder().setInode(ROOT_INODE).setLimit(1024).build();
    var _ = host.mount().files().readDirectory(all);
    return host;
  }

  @Test
  void twoReadersOfOneFileEachGetTheirBlocksAhead() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", new byte[12 * BLOCK_BYTES]);
      TestHost host = fs.mount("b");
      Open first = host.open("f", 0);
      Open second = host.open("f", 0);
      for (int at = 0; at < MIB; at += MIB / 4) {
        host.read(first, at, MIB / 4);
        host.read(second, 8L * BLOCK_BYTES + at, MIB / 4);
      }
      await("two blocks for each", () -> host.cachedBytes() == 4 * BLOCK_BYTES);
    }
  }

  @Test
  void theWindowGrowsTo64MiB() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", new byte[24 * BLOCK_BYTES]);
      TestHost host = fs.mount("b");
      Open file = host.open("f", 0);
      for (int at = 0; at < 20 * MIB; at += MIB) {
        host.read(file, at, MIB);
      }
      // Reads start the fetches, as far as the budget allows.
      await(
          "the full window",
          () -> host.read(file, 20 * MIB - 1, 1).length == 1 && host.cachedBytes() >= 84 * MIB);
      assertThat(host.cachedBytes()).isEqualTo(84 * MIB);
      // In its own five blocks, the reader may overtake a fetch ahead and get the block in parts.
      assertThat(fs.slices.gets).filteredOn(length -> length == BLOCK_BYTES).hasSizeBetween(16, 21);
    }
  }

  @Test
  void smallRandomReadsFetchNothingAhead() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", new byte[4 * BLOCK_BYTES]);
      TestHost host = fs.mount("b");
      Open file = host.open("f", 0);
      Random random = new Random(1);
      for (int i = 0; i < 1000; i++) {
        host.read(file, 4096L * random.nextInt(4096), 4096);
      }
      assertThat(fs.slices.gets).containsOnly(CHECKSUM_BYTES);
    }
  }

  @Test
  void cachedRangesOfAnyAlignmentAreReadExactly() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      byte[] content = bytes(1, 5 * CHECKSUM_BYTES + 123);
      TestHost host = fs.mount("a");
      host.save("f", content);
      Open file = host.open("f", 0);
      int[] edges = {0, 1, CHECKSUM_BYTES, 70_000, 4 * CHECKSUM_BYTES, 327_700, content.length};
      for (int from : edges) {
        for (int to : edges) {
          if (from < to) {
            assertThat(host.read(file, from, to - from))
                .isEqualTo(Arrays.copyOfRange(content, from, to));
          }
        }
      }
      assertThat(fs.slices.gets).isEmpty();
    }
  }

  @Test
  void theSlicesOfOneReadAreFetchedSideBySide() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      Open written = writer.create("f");
      byte[] content = bytes(1, 6 * SMALL_BYTES);
      for (int at = 0; at < content.length; at += SMALL_BYTES) {
        writer.write(written, at, Arrays.copyOfRange(content, at, at + SMALL_BYTES));
        writer.fsync(written);
      }
      TestHost host = fs.mount("b");
      fs.slices.getsMayEnd = new CompletableFuture<>();
      CompletableFuture<byte[]> read = inBackground(() -> host.load("f"));
      await("six fetches at once", () -> fs.slices.gets.size() == 6);
      fs.slices.getsMayEnd.complete(true);
      assertThat(read.join()).isEqualTo(content);
    }
  }

  @Test
  void filesThatAreReadInTheOrderOfTheirListingAreFetchedAheadAndOnce() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      saveSmallFiles(fs.mount("a"), 50);
      TestHost host = afterListing(fs.mount("b"));
      host.load("f0");
      host.load("f1");
      await("sixteen more files", () -> fs.slices.gets.size() == 18);
      for (int i = 2; i < 50; i++) {
        assertThat(host.load("f" + i)).isEqualTo(bytes(i, SMALL_BYTES));
      }
      assertThat(fs.slices.gets).hasSize(50);
      assertThat(host.sent).filteredOn(FileRequest::hasReadMap).hasSize(50);
    }
  }

  @Test
  void aSliceFetchedAheadIsReadFromMemoryAndAWarmUpStillWritesIt() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      saveSmallFiles(fs.mount("a"), 3);
      TestHost host = afterListing(fs.mount("b"));
      host.load("f0");
      host.load("f1");
      await("the third file", () -> host.cachedBytes() >= 3L * SMALL_BYTES);
      Path folder = host.cache.resolve("read");
      for (Path cached : Folders.list(folder)) {
        Files.delete(cached);
      }
      fs.slices.objects.clear();

      assertThat(host.load("f2")).isEqualTo(bytes(2, SMALL_BYTES));
      host.mount().warm("f2", _ -> {});
      assertThat(Folders.list(folder).getFirst()).hasBinaryContent(bytes(2, SMALL_BYTES));
    }
  }

  @Test
  void filesThatAreReadInAnotherOrderFetchNothingAhead() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      saveSmallFiles(fs.mount("a"), 20);
      TestHost host = afterListing(fs.mount("b"));
      for (int i = 0; i < 20; i += 2) {
        host.load("f" + i);
      }
      assertThat(fs.slices.gets).hasSize(10);
    }
  }

  @Test
  void f12AFileThatChangesAfterItWasFetchedAheadIsReadAnew() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      saveSmallFiles(writer, 3);
      TestHost host = afterListing(fs.mount("b"));
      host.load("f0");
      host.load("f1");
      await("the third file", () -> fs.slices.gets.size() == 3);
      writer.save("f2", bytes(9, SMALL_BYTES));
      assertThat(host.load("f2")).isEqualTo(bytes(9, SMALL_BYTES));
    }
  }

  @Test
  void aWarmUpFetchesManyFilesAtOnceAndReportsEach() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      saveSmallFiles(fs.mount("a"), 40);
      TestHost host = fs.mount("b");
      fs.slices.getsMayEnd = new CompletableFuture<>();
      AtomicLong bytes = new AtomicLong();
      CompletableFuture<Long> total =
          inBackground(() -> {
            host.mount().warm("/", bytes::addAndGet);
            return bytes.get();
          });
      await("32 fetches at once", () -> fs.slices.gets.size() == 32);
      assertThat(bytes).hasValue(0);
      fs.slices.getsMayEnd.complete(true);
      assertThat(total.join()).isEqualTo(40L * SMALL_BYTES);
      assertThat(fs.slices.gets).hasSize(40);
    }
  }
}
