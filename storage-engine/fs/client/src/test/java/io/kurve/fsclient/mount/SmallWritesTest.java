package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.FileRequest.OperationCase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
final class SmallWritesTest {
  @TempDir private Path root;

  private TestFileSystem inline(long maxInlineBytes) {
    TestFileSystem fs = new TestFileSystem(root);
    fs.allowInlineSlices(maxInlineBytes);
    return fs;
  }

  private static List<OperationCase> calls(TestHost host) {
    return host.sent.stream()
        .filter(request -> !request.hasRenew() && !request.hasReserveCredit())
        .map(FileRequest::getOperationCase)
        .toList();
  }

  @Test
  void aSmallFileWithItsTimesCostsTwoCallsAndNoPut() {
    try (TestFileSystem fs = inline(MIB)) {
      TestHost host = fs.mount("a");
      host.save("first", bytes(1, 100));
      host.sent.clear();

      Open file = host.create("second");
      host.write(file, 0, bytes(2, 10_000));
      assertThat(host.setMtime(file, 7).getMtime().getSeconds()).isEqualTo(7);
      host.close(file);

      assertThat(calls(host)).containsExactly(OperationCase.MAKE, OperationCase.BATCH);
      assertThat(fs.slices.puts).hasValue(0);
      TestHost other = fs.mount("b");
      assertThat(other.load("second")).isEqualTo(bytes(2, 10_000));
      assertThat(other.attributes("second").getMtime().getSeconds()).isEqualTo(7);
      assertThat(fs.slices.gets).isEmpty();
    }
  }

  @Test
  void f23ASyncedSmallWriteNeedsNeitherTheStoreNorItsHost() {
    try (TestFileSystem fs = inline(MIB)) {
      fs.slices.fails = () -> true;
      TestHost host = fs.mount("a");
      Open file = host.create(TestHost.file("log").build(), O_RDWR | O_APPEND);
      host.write(file, 0, bytes(1, 2000));
      host.fsync(file);
      host.kill();

      assertThat(fs.mount("b").load("log")).isEqualTo(bytes(1, 2000));
    }
  }

  @Test
  void f23ARefusedSliceIsUploadedInstead() {
    try (TestFileSystem fs = inline(4096)) {
      TestHost host = fs.mount("a");
      host.save("fits", bytes(1, 100));
      Open file = host.create("refused");
      host.write(file, 0, bytes(2, 100));
      host.setMtime(file, 7);

      TestHost other = fs.mount("b");
      assertThat(fs.slices.objects).as("the stored slices").hasSize(1);
      assertThat(other.load("refused")).isEqualTo(bytes(2, 100));
      assertThat(other.attributes("refused").getMtime().getSeconds()).isEqualTo(7);
    }
  }

  @Test
  void aReaderWithAnOldMapFindsTheSliceInTheStore() {
    try (TestFileSystem fs = inline(MIB)) {
      TestHost writer = fs.mount("a");
      Open written = writer.create("f");
      writer.write(written, 0, bytes(1, 100));
      writer.write(written, BLOCK_BYTES, bytes(2, 100));
      writer.close(written);
      TestHost reader = fs.mount("b");
      Open file = reader.open("f", 0);
      assertThat(reader.read(file, 0, 100)).isEqualTo(bytes(1, 100));

      fs.startCompaction();
      await("the slices' move", () -> fs.inlineBytes() == 0);

      assertThat(reader.read(file, BLOCK_BYTES, 100)).isEqualTo(bytes(2, 100));
      fs.slices.gets.clear();
      assertThat(writer.load("f")).startsWith(bytes(1, 100));
      assertThat(fs.slices.gets).as("reads that miss the writer's cache").isEmpty();
    }
  }

  /** Three slices queue behind a held commit, and so form one batch. */
  private static Open queueABatch(
      TestHost host, CompletableFuture<Boolean> firstMayGo, TestFileSystem fs) {
    Open file = host.create("f");
    fs.slices.delay = _ -> firstMayGo;
    host.write(file, 0, bytes(0, 100_000));
    for (int block = 1; block <= 3; block++) {
      host.write(file, (long) block * BLOCK_BYTES, bytes(block, 100));
    }
    host.fsync(file);
    await("four ready slices", () -> host.cachedBytes() >= 100_000 + 300);
    return file;
  }

  private static void expectTheBatch(TestFileSystem fs, TestHost host) {
    await("the commits", () -> host.pendingBytes() == 0);
    TestHost other = fs.mount("b");
    Open file = other.open("f", 0);
    assertThat(other.read(file, 0, 100_000)).isEqualTo(bytes(0, 100_000));
    for (int block = 1; block <= 3; block++) {
      assertThat(other.read(file, (long) block * BLOCK_BYTES, 100)).isEqualTo(bytes(block, 100));
    }
    assertThat(host.mounts().lost()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"applied, resumed", "lost, resumed", "applied, rebooted", "lost, rebooted"})
  void f6f23ABatchOutlivesItsHost(String fate) {
    try (TestFileSystem fs = inline(MIB)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 1L << 30);
      CompletableFuture<Boolean> firstMayGo = new CompletableFuture<>();
      queueABatch(host, firstMayGo, fs);
      CompletableFuture<FileRequest> held = new CompletableFuture<>();
      host.intercept =
          request ->
              request.hasBatch() && held.complete(request)
                  ? Optional.of(new CompletableFuture<>())
                  : Optional.empty();
      firstMayGo.complete(true);
      assertThat(held.join().getBatch().getStepsCount()).isGreaterThan(1);
      if (fate.startsWith("applied")) {
        assertThat(fs.administer(held.join().toBuilder()).getErrno()).isZero();
      }

      if (fate.endsWith("resumed")) {
        host.resume();
      } else {
        host.reboot();
      }

      expectTheBatch(fs, host);
    }
  }

  @Test
  void f16ADamagedSmallSliceIsNotCommitted() throws IOException {
    try (TestFileSystem fs = inline(MIB)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.write(file, 0, bytes(1, 100));
      Files.write(Folders.list(host.pendingFolder()).getFirst(), bytes(2, 100));

      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.EIO.number());
      assertThat(fs.mount("b").load("f")).isEmpty();
      assertThat(host.mounts().lost()).hasSize(1);
    }
  }
}
