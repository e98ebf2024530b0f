package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Slot;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
final class AppendTest {
  @TempDir private Path root;

  private static Open log(TestHost host) {
    return host.create(TestHost.file("log").build(), O_RDWR | O_APPEND);
  }

  private static void appendAndSync(TestHost host, Open log, int value) {
    host.write(log, 0, new byte[] {(byte) value});
    host.fsync(log);
  }

  /** The host reaches a metaserver without features. */
  private static void failOverToOlder(TestFileSystem fs, TestHost host) {
    host.intercept =
        request ->
            Optional.of(
                fs.namespace
                    .call(request.toBuilder().clearAppend().clearNoteAccesses().build())
                    .thenApply(reply -> reply.toBuilder().clearFeatures().build()));
  }

  @Test
  void f31PendingAppendsOfTwoHostsAreBothKept() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open ofA = log(a);
      Open ofB = log(b);
      b.write(ofB, 0, new byte[] {2});
      appendAndSync(a, ofA, 1);
      assertThat(b.read(ofB, 0, 9)).containsExactlyInAnyOrder(1, 2);
    }
  }

  @Test
  void f31ConcurrentRecordsStayWholeAcrossBlocksAndKills() {
    int records = 80;
    try (TestFileSystem fs = new TestFileSystem(root)) {
      List<TestHost> hosts = List.of(fs.mount("a"), fs.mount("b"));
      Set<Slot> seen = ConcurrentHashMap.newKeySet();
      hosts.getFirst().killedDuring = request -> request.hasAppend() && seen.add(request.getSlot());
      IntStream.range(0, 2)
          .mapToObj(writer ->
              inBackground(() -> {
                TestHost host = hosts.get(writer);
                Open log = log(host);
                for (int i = 0; i < records; i++) {
                  host.write(log, 0, record(writer, i));
                  if (i % 7 == 0) {
                    host.fsync(log);
                  }
                }
                host.close(log);
                return true;
              }))
          .toList()
          .forEach(CompletableFuture::join);

      int[] next = new int[2];
      ByteBuffer content = ByteBuffer.wrap(fs.mount("c").load("log"));
      assertThat(content.remaining()).isGreaterThan(8 * MIB);
      while (content.hasRemaining()) {
        int writer = content.get(content.position());
        byte[] expected = record(writer, next[writer]++);
        byte[] found = new byte[expected.length];
        content.get(found);
        assertThat(found).isEqualTo(expected);
      }
      assertThat(next).containsExactly(records, records);
    }
  }

  /** Except in the first case, the mount has since closed the file and dropped its state. */
  enum EarlierUse {
    STILL_OPEN,
    OPENED,
    APPENDED,
    SAW_THE_WRITE
  }

  @ParameterizedTest
  @CsvSource({
    "4096, STILL_OPEN",
    "4194304, STILL_OPEN",
    "4096, OPENED",
    "4096, APPENDED",
    "4096, SAW_THE_WRITE"
  })
  void anAppendThatTheKernelSplitsStaysWhole(int pageEnd, EarlierUse use) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open ofB = log(b);
      int flags = O_RDWR | O_APPEND | FileOperations.NEEDS_PAGES;
      Open ofA = a.open("log", flags);
      int missing = pageEnd - 2;
      if (use == EarlierUse.APPENDED) {
        appendAndSync(a, ofA, 0);
        missing--;
      }
      b.write(ofB, 0, new byte[missing]);
      b.fsync(ofB);
      if (use == EarlierUse.SAW_THE_WRITE) {
        a.close(a.open("log", O_RDWR));
      }
      if (use != EarlierUse.STILL_OPEN) {
        a.close(ofA);
        a.displaceClosedFiles();
        ofA = a.open("log", flags);
      }
      Open other = a.open("log", O_RDWR);
      Set<Integer> committed = ConcurrentHashMap.newKeySet();
      a.intercept =
          request -> {
            if (request.hasAppend()) {
              committed.add(request.getAppend().getSlice().getLength());
            }
            return Optional.empty();
          };

      a.write(ofA, pageEnd - 2, new byte[] {1, 2});
      // A release seals the file's slices.
      a.call((files, _) -> {
        files.release(other.handle());
        return true;
      });
      a.write(ofA, pageEnd, new byte[] {3});
      a.fsync(ofA);
      assertThat(fs.mount("c").load("log")).hasSize(pageEnd + 1).endsWith(1, 2, 3);
      assertThat(committed).containsExactly(3);
    }
  }

  @Test
  void anAppendThatEndsWithAPageByChanceIsCommitted() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open ofB = log(b);
      Open ofA = a.open("log", O_RDWR | O_APPEND | FileOperations.NEEDS_PAGES);
      appendAndSync(b, ofB, 1);
      appendAndSync(a, ofA, 2);
      a.write(ofA, 4095, new byte[] {3});
      assertThat(a.read(ofA, 0, 9)).containsExactly(1, 2, 3);
    }
  }

  @Test
  void aCachedReaderAndADirectAppenderAreNeverOpenTogether() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      Open cached = a.create(TestHost.file("log").build(), O_RDWR);
      a.write(cached, 0, new byte[] {1});
      assertThat(opensDirect(a, O_RDWR | O_APPEND))
          .as("an appender beside a cached reader")
          .isFalse();
      a.close(cached);
      assertThat(opensDirect(a, 0)).as("a reader of an ordinary file").isFalse();
      assertThat(opensDirect(a, O_RDWR | O_APPEND)).as("an appender alone").isTrue();

      Open appender = a.open("log", O_RDWR | O_APPEND);
      assertThat(opensDirect(a, O_RDWR)).as("any handle beside a direct appender").isTrue();
      appendAndSync(a, appender, 2);
      a.close(appender);
      assertThat(opensDirect(a, 0)).as("a reader of an active log").isTrue();
    }
  }

  private static boolean opensDirect(TestHost host, int flags) {
    long inode = host.inode("log");
    return host.call((files, request) -> {
      FileOperations.Opened opened = files.open(request, inode, flags);
      files.release(opened.handle());
      return opened.direct();
    });
  }

  private static byte[] record(int writer, int index) {
    byte[] record = bytes(index, (128 << 10) - index * 1009);
    record[0] = (byte) writer;
    return record;
  }

  @Test
  void f31ARebootAppendsOnceWhateverOthersHaveAppended() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a", CacheMode.BACK, 1L << 30);
      TestHost b = fs.mount("b");
      Open ofA = log(a);
      Open ofB = log(b);
      b.truncate(ofB, 4 * MIB - 3);
      CompletableFuture<Boolean> stored = new CompletableFuture<>();
      fs.slices.delay = _ -> stored;
      a.killedDuring = FileRequest::hasAppend;
      appendAndSync(a, ofA, 1);
      a.write(ofA, 0, new byte[] {3, 4});
      a.fsync(ofA);
      stored.complete(true);
      await("the kill", () -> a.mount().status().state() == MountStatus.State.SUSPENDED);
      a.killedDuring = _ -> false;
      appendAndSync(b, ofB, 2);

      a.reboot();
      assertThat(b.read(log(b), 4 * MIB - 3, 9)).containsExactly(1, 2, 3, 4);
      assertThat(root.resolve("a/lost")).isEmptyDirectory();
    }
  }

  @Test
  void theSizeCountsAnAppendOnceWhileItsReplyIsUnderWay() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 1L << 30);
      Open log = log(host);
      CompletableFuture<FileReply> applied = new CompletableFuture<>();
      host.intercept =
          request ->
              Optional.of(request)
                  .filter(FileRequest::hasAppend)
                  .map(append ->
                      fs.namespace
                          .call(append)
                          .thenApply(applied::complete)
                          .thenCompose(_ -> new CompletableFuture<>()));
      appendAndSync(host, log, 1);
      applied.join();
      assertThat(host.size(host.open("log", 0))).isEqualTo(1);
    }
  }

  @Test
  void aReadIncludesAnAppendThatIsAnsweredWhileItWaits() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open log = log(host);
      CompletableFuture<Boolean> stored = new CompletableFuture<>();
      fs.slices.delay = _ -> stored;
      host.write(log, 0, new byte[] {1});
      CompletableFuture<byte[]> read = inBackground(() -> host.read(log, 0, 4096));
      await("the upload", () -> fs.slices.puts.get() == 1);
      host.write(log, 0, new byte[] {2});
      stored.complete(true);
      assertThat(read.join()).containsExactly(1, 2);
    }
  }

  @Test
  void aPositionedWriteFollowsPendingAppends() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open log = log(host);
      Open positioned = host.open("log", O_RDWR);
      host.write(log, 0, new byte[] {1, 2});
      host.write(positioned, 1, new byte[] {3, 4});
      host.write(log, 0, new byte[] {5});
      assertThat(host.size(log)).isEqualTo(4);
      assertThat(host.load("log")).containsExactly(1, 3, 4, 5);
    }
  }

  @Test
  void everyAnsweredAppendFitsTheQuota() {
    try (TestFileSystem fs = new TestFileSystem(root, MIB)) {
      TestHost host = fs.mount("a");
      Open log = log(host);
      int answered = 0;
      while (errno(() -> host.write(log, 0, bytes(1, 5000))) == 0) {
        answered += 5000;
      }
      host.close(log);
      assertThat(answered).isGreaterThan(MIB - 20_000);
      assertThat(host.load("log")).hasSize(answered);
    }
  }

  @Test
  void f21AppendsContinueAfterAFailoverToAnOlderMetaserver() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open log = log(a);
      a.write(log, 0, new byte[] {2});
      failOverToOlder(fs, a);
      appendAndSync(b, log(b), 1);
      a.fsync(log);
      a.sent.clear();
      appendAndSync(a, log, 3);

      assertThat(a.sent).as("requests that need a feature").noneMatch(FileRequest::hasAppend);
      assertThat(b.load("log")).containsExactlyInAnyOrder(1, 2, 3);
    }
  }

  @Test
  void f21AnAppendAcrossBlocksWaitsForANewerMetaserver() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open log = log(host);
      host.truncate(log, 4 * MIB - 1);
      CompletableFuture<Boolean> stored = new CompletableFuture<>();
      fs.slices.delay = _ -> stored;
      host.write(log, 0, new byte[] {1, 2});
      failOverToOlder(fs, host);
      stored.complete(true);
      await("the problem", () -> host.mount().status().problem().isPresent());
      assertThat(host.mount().status().problem().orElseThrow()).contains("upgrade the metaservers");

      host.intercept = _ -> Optional.empty();
      assertThat(host.read(log, 4 * MIB - 1, 9)).containsExactly(1, 2);
    }
  }
}
