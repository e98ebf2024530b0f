package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static io.kurve.fsclient.mount.TestHost.O_SYNC;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.Mounts;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Make;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
final class WritingTest {
  private static final int ENOSPC = 28;

  @TempDir private Path root;

  @Test
  void aSmallFileCostsTwoCallsAndOnePut() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      host.save("first", bytes(1, 100));
      host.sent.clear();
      host.save("second", bytes(2, 100));
      assertThat(host.sent)
          .filteredOn(request -> !request.hasRenew() && !request.hasReserveCredit())
          .map(FileRequest::getOperationCase)
          .containsExactly(FileRequest.OperationCase.MAKE, FileRequest.OperationCase.COMMIT);
      assertThat(host.load("second")).isEqualTo(bytes(2, 100));
      assertThat(fs.slices.puts).hasValue(2);
      assertThat(fs.slices.gets).isEmpty();
    }
  }

  @Test
  void aWriteIsAnsweredAtOnceOnlyIfItExtendsAnOpenSliceWithoutASync() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      Open syncing = host.open("f", O_RDWR | TestHost.O_SYNC);
      Open appending = host.open("f", O_RDWR | TestHost.O_APPEND);
      byte[] line = bytes(1, 100);

      assertThat(host.writeAtOnce(file, 0, line)).isFalse();
      host.write(file, 0, line);
      assertThat(host.writeAtOnce(syncing, 100, line)).isFalse();
      assertThat(host.writeAtOnce(file, BLOCK_BYTES - 99, line)).isFalse();
      assertThat(host.writeAtOnce(appending, 0, line)).isFalse();
      assertThat(host.writeAtOnce(file, 100, bytes(2, 100))).isTrue();
      host.write(appending, 0, bytes(3, 100));
      assertThat(host.writeAtOnce(file, 0, line)).isFalse();
      assertThat(host.writeAtOnce(appending, 0, bytes(4, 100))).isTrue();
      host.fsync(file);

      ByteBuffer expected = ByteBuffer.allocate(400);
      IntStream.rangeClosed(1, 4).forEach(seed -> expected.put(bytes(seed, 100)));
      assertThat(fs.mount("b").load("f")).isEqualTo(expected.array());
    }
  }

  @Test
  void f20AWriteThatNeedsMoreCreditIsNotAnsweredAtOnce() {
    try (TestFileSystem fs = new TestFileSystem(root, 1 << 20)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      byte[] page = new byte[4096];
      host.write(file, 0, page);
      host.sent.clear();

      int written = page.length;
      while (host.writeAtOnce(file, written, page)) {
        written += page.length;
      }

      assertThat(written).isBetween(2 * page.length, 1 << 20);
      assertThat(host.sent).noneMatch(FileRequest::hasReserveCredit);
    }
  }

  @Test
  void f7NothingIsCommittedBeforeItAndAllEarlierSlicesAreStored() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      TestHost reader = fs.mount("b");
      writer.save("f", bytes(1, 1000));
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = number -> number == 2 ? held : CompletableFuture.completedFuture(true);
      Open file = writer.open("f", O_RDWR);
      byte[] next = bytes(2, 2 * BLOCK_BYTES);
      writer.write(file, 0, Arrays.copyOf(next, BLOCK_BYTES));
      await("the first put", () -> fs.slices.puts.get() == 2);
      writer.write(file, BLOCK_BYTES, Arrays.copyOfRange(next, BLOCK_BYTES, next.length));
      await("the second slice", () -> fs.slices.objects.size() == 2);

      assertThat(reader.load("f")).isEqualTo(bytes(1, 1000));
      held.complete(true);
      writer.close(file);
      assertThat(Arrays.mismatch(reader.load("f"), next)).isEqualTo(-1);
    }
  }

  @Test
  void f7ASliceWhosePutHasFailedIsNotCommitted() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.slices.fails = () -> fs.slices.puts.get() == 1;
      fs.mount("a").save("f", bytes(1, 10));
      assertThat(fs.slices.objects).hasSize(1);
    }
  }

  @Test
  void f9WhatWasSyncedOrClosedNeedsNoCache() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open synced = host.create("synced");
      host.write(synced, 0, bytes(1, 10));
      host.fsync(synced);
      host.write(host.create(TestHost.file("osync").build(), O_RDWR | O_SYNC), 0, bytes(2, 10));
      host.save("closed", bytes(3, 10));
      host.kill();

      TestHost other = fs.mount("b");
      assertThat(other.load("synced")).isEqualTo(bytes(1, 10));
      assertThat(other.load("osync")).isEqualTo(bytes(2, 10));
      assertThat(other.load("closed")).isEqualTo(bytes(3, 10));
    }
  }

  @Test
  void f9ASyncFailsAfterFiveMinutesAndItsDataStaysQueued() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      fs.slices.fails = () -> true;
      host.write(file, 0, bytes(1, 10));
      long since = fs.clock.nanoTime();
      CompletableFuture<Integer> sync = inBackground(() -> errno(() -> host.fsync(file)));
      fs.skipUntil("the sync ends", sync::isDone);

      assertThat(sync.join()).isEqualTo(Errno.EIO.number());
      assertThat(Duration.ofNanos(fs.clock.nanoTime() - since))
          .isGreaterThan(Duration.ofMinutes(5));
      assertThat(host.mount().status().problem()).contains("the bucket says UNAVAILABLE");
      assertThat(host.metric("store_errors_total", Map.of("operation", "put"))).isPositive();
      assertThat(host.metric("pending_bytes", Map.of())).isEqualTo(10);

      fs.slices.fails = () -> false;
      fs.skipUntil("the upload", () -> host.pendingBytes() == 0);
      assertThat(fs.mount("b").load("f")).isEqualTo(bytes(1, 10));
      assertThat(host.mount().status().problem()).isEmpty();
    }
  }

  @Test
  void f9f16ADamagedPendingSliceFailsReadsAndEverySync() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.write(file, 0, bytes(1, 10));
      Files.write(Folders.list(host.pendingFolder()).getFirst(), bytes(2, 10));

      assertThat(errno(() -> host.read(file, 0, 10))).isEqualTo(Errno.EIO.number());
      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.EIO.number());
      host.resume();
      assertThat(errno(() -> host.close(file))).isEqualTo(Errno.EIO.number());
      assertThat(fs.slices.objects).isEmpty();
      assertThat(host.mounts().lost()).hasSize(1);
    }
  }

  @Test
  void f9ASynchronousWriteFailsAlsoWhenItIsResent() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create(TestHost.file("f").build(), O_RDWR | O_SYNC);
      host.fail(FileRequest::hasCommit, ErrorCode.DATA_LOST);
      IntSupplier write =
          () ->
              errno(() ->
                  host.mount()
                      .files()
                      .write(100, file.inode(), file.handle(), 0, ByteBuffer.allocate(10), O_SYNC));

      assertThat(write.getAsInt()).isEqualTo(Errno.EIO.number());
      host.resume();
      assertThat(write.getAsInt()).isEqualTo(Errno.EIO.number());
    }
  }

  @Test
  void aSyncDoesNotWaitForEverForSliceIdsThatAreRefused() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.fail(FileRequest::hasAllocateSliceIds, ErrorCode.BAD_STORE);
      host.write(file, 0, bytes(1, 10));

      CompletableFuture<Integer> sync = inBackground(() -> errno(() -> host.fsync(file)));
      fs.skipUntil("the sync ends", sync::isDone);
      assertThat(sync.join()).isEqualTo(Errno.EIO.number());
      assertThat(host.mount().status().problem().orElseThrow()).contains("slice ids");
    }
  }

  @Test
  void dataIsCommittedInTimeWithoutASync() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      host.write(host.create("f"), 0, bytes(1, 10));
      fs.skipUntil("the commit", () -> host.pendingBytes() == 0);
      assertThat(fs.mount("b").load("f")).isEqualTo(bytes(1, 10));
    }
  }

  @Test
  void theStalledMountsOfAHostShareALimitOnTheirUploads() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = _ -> held;
      fs.heapBytes = 256 * MIB;
      Mounts host = fs.mount("a").mounts();
      List<Mount> mounts =
          Stream.of("x", "y", "z")
              .map(id ->
                  host.start(
                      new MountSettings(id, "files", "a", "boot", CacheMode.BACK, Map.of()),
                      fs.namespace,
                      fs.slices))
              .toList();
      try {
        for (Mount mount : mounts) {
          writeBlocks(mount, mount.equals(mounts.getLast()) ? 2 : 8);
        }
        // Two full windows use up the limit, and the third mount has its one block.
        await("the puts", () -> fs.slices.puts.get() >= 17);
        assertThat(fs.slices.puts).hasValue(17);
      } finally {
        held.complete(true);
        mounts.forEach(Mount::close);
      }
      assertThat(fs.slices.objects).hasSize(18);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, 1024, 4",
    "true, false, 1024, 16",
    "true, true, 1024, 16",
    "true, false, 256, 8",
    "true, true, 256, 4"
  })
  void aFilesUploadsUnderWayFitItsStoreAndTheHeap(
      boolean inBucket, boolean encrypted, long heapMib, int uploads) {
    try (TestFileSystem fs = new TestFileSystem(root).inBucket(inBucket).encrypted(encrypted)) {
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = _ -> held;
      fs.heapBytes = heapMib * MIB;
      TestHost host = fs.mount("a");
      Open file = host.create("large");
      try {
        for (int block = 0; block <= uploads; block++) {
          host.write(file, (long) block * BLOCK_BYTES, new byte[BLOCK_BYTES]);
        }
        await("the puts", () -> fs.slices.puts.get() >= uploads);
        assertThat(fs.slices.puts).hasValue(uploads);
      } finally {
        held.complete(true);
      }
      host.close(file);
      assertThat(fs.slices.objects).hasSize(uploads + 1);
    }
  }

  /** Each in a file of its own. */
  private static void writeBlocks(Mount mount, int count) {
    for (int index = 1; index <= count; index++) {
      Make make = TestHost.file(mount.settings().mountId() + index).build();
      FileOperations.Opened file = mount.files().create(4L * index, make, O_RDWR);
      mount
          .files()
          .write(
              4L * index + 2,
              file.attributes().getInode(),
              file.handle(),
              0,
              ByteBuffer.allocate(BLOCK_BYTES),
              O_RDWR);
    }
  }

  @Test
  void scatteredWritesShareSlices() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      byte[] model = new byte[2 * 600 - 1];
      for (int at = 0; at < model.length; at += 2) {
        model[at] = (byte) at;
        host.write(file, at, new byte[] {model[at]});
      }
      host.close(file);
      assertThat(fs.slices.objects).hasSizeBetween(2, 3);
      assertThat(fs.mount("b").load("f")).isEqualTo(model);
    }
  }

  @Test
  void appendsOfManyThreadsAreWholeAndComplete() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      fs.startCompaction();
      host.save("log", new byte[0]);
      List<CompletableFuture<Boolean>> writers = new ArrayList<>();
      for (int thread = 0; thread < 8; thread++) {
        int first = thread * 50;
        writers.add(inBackground(() -> appendNumbers(host, first)));
      }
      writers.forEach(CompletableFuture::join);
      ByteBuffer log = ByteBuffer.wrap(fs.mount("b").load("log"));
      assertThat(log.remaining()).isEqualTo(400 * Integer.BYTES);
      assertThat(IntStream.generate(log::getInt).limit(400).sorted().toArray())
          .isEqualTo(IntStream.range(0, 400).toArray());
    }
  }

  private static boolean appendNumbers(TestHost host, int first) {
    Open file = host.open("log", O_RDWR | O_APPEND);
    for (int number = first; number < first + 50; number++) {
      host.write(file, 0, ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
      assertThat(host.read(file, 0, MIB).length).isGreaterThan((number - first) * Integer.BYTES);
      if (number % 25 == 0) {
        host.fsync(file);
      }
    }
    host.close(file);
    return true;
  }

  @Test
  void f13TruncatedBytesNeverReturn() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.write(file, 0, bytes(1, 9000));
      host.truncate(file, 100);
      host.truncate(file, 9000);
      byte[] expected = Arrays.copyOf(Arrays.copyOf(bytes(1, 9000), 100), 9000);
      assertThat(host.read(file, 0, 10_000)).isEqualTo(expected);
      host.close(file);
      assertThat(fs.mount("b").load("f")).isEqualTo(expected);
    }
  }

  @Test
  void aFileEndsAtItsLimit() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      assertThat(host.write(file, FileLimits.FILE_BYTES - 4, bytes(1, 10))).isEqualTo(4);
      assertThat(errno(() -> host.write(file, FileLimits.FILE_BYTES, bytes(1, 10))))
          .isEqualTo(Errno.EFBIG.number());
      host.fsync(file);
      assertThat(host.read(file, FileLimits.FILE_BYTES - 4, 10)).isEqualTo(bytes(1, 4));
    }
  }

  @Test
  void f20TheQuotaRefusesAWriteAndNeverAClose() {
    int quota = 4 * MIB;
    int piece = 64 << 10;
    try (TestFileSystem fs = new TestFileSystem(root, quota)) {
      List<TestHost> hosts = List.of(fs.mount("a"), fs.mount("b"), fs.mount("c"));
      List<Open> files = hosts.stream().map(h -> h.create(h.mount().settings().host())).toList();
      int[] written = new int[hosts.size()];
      for (int round = 0; round < quota / piece; round++) {
        for (int i = 0; i < hosts.size(); i++) {
          int at = i;
          int errno =
              errno(() -> hosts.get(at).write(files.get(at), written[at], bytes(at, piece)));
          assertThat(errno).isIn(0, ENOSPC);
          written[at] += errno == 0 ? piece : 0;
        }
      }
      for (int i = 0; i < hosts.size(); i++) {
        hosts.get(i).close(files.get(i));
        assertThat(hosts.get(i).size(files.get(i))).isEqualTo(written[i]);
        assertThat(hosts.get(i).mounts().lost()).isEmpty();
      }
      assertThat(Arrays.stream(written).sum()).isBetween(quota - 6 * piece, quota);

      TestHost first = hosts.getFirst();
      Open again = first.open("a", O_RDWR);
      assertThat(first.write(again, 0, bytes(9, 8 * piece))).isEqualTo(8 * piece);
      AtomicBoolean once = new AtomicBoolean();
      first.killedDuring = request -> request.hasCommit() && !once.getAndSet(true);
      first.fsync(again);
      assertThat(errno(() -> first.write(again, 2L * BLOCK_BYTES, bytes(9, MIB))))
          .isEqualTo(ENOSPC);
      first.truncate(again, 0);
      assertThat(first.write(again, 0, bytes(9, piece))).isEqualTo(piece);
      first.close(again);
    }
  }
}
