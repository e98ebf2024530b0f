package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.TailReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
final class EarlyRepliesTest {
  private static final Duration RECOVERY_WAIT = Duration.ofSeconds(5);
  private static final int EIO = Errno.EIO.number();

  private final JournaledMetaserver server = new JournaledMetaserver();
  private TestFileSystem fs;

  @BeforeEach
  void start(@TempDir Path root) {
    fs = new TestFileSystem(root);
    fs.metaserver = server;
  }

  @AfterEach
  void stop() {
    fs.close();
  }

  /** A mount's first change, its credit and its slice ids wait for the journal. */
  private TestHost writer(String name, CacheMode mode) {
    TestHost host = fs.mount(name, mode, 1L << 30);
    host.save(name, new byte[1]);
    await("the first commit", () -> host.pendingBytes() == 0);
    host.remove(name);
    host.run(FileOperations::syncNames);
    return host;
  }

  private TestHost writer(String name) {
    return writer(name, CacheMode.THROUGH);
  }

  private static List<String> names(TestHost host) {
    ReadDirectory all =
        ReadDirectory.newBuilder()
            .setInode(FileLimits.ROOT_INODE)
            .setAfterCookie(2)
            .setLimit(1024)
            .build();
    return host.mount().files().readDirectory(all).getEntriesList().stream()
        .map(entry -> entry.getName().toStringUtf8())
        .toList();
  }

  private static CompletableFuture<Integer> contact(TestHost host) {
    return inBackground(() -> errno(() -> host.run(FileOperations::usage)));
  }

  private void failOverWithout(TestHost host) {
    server.cutOff(host);
    server.crash();
    server.advance(RECOVERY_WAIT);
  }

  @Test
  void f42AnsweredChangesSurviveTheMetaserverAndTheHost() {
    TestHost host = writer("a");
    server.holdWrites();
    Open file = host.create("f");
    host.rename("f", "g");
    host.setMtime(file, 7);
    assertThat(names(host)).containsExactly("g");
    host.resume();
    host.kill();
    server.crash();
    host.resume();

    assertThat(names(host)).containsExactly("g");
    assertThat(fs.mount("b").attributes("g").getMtime().getSeconds()).isEqualTo(7);
  }

  @Test
  void f42APredecessorsReplyAfterTheReportIsNotUsed() {
    TestHost host = writer("a");
    server.holdWrites();
    CompletableFuture<FileReply> answered = new CompletableFuture<>();
    CompletableFuture<FileReply> delivered = new CompletableFuture<>();
    host.intercept =
        request ->
            request.hasMake() && !answered.isDone()
                ? Optional.of(
                    server.call(request).thenAccept(answered::complete).thenCompose(_ -> delivered))
                : Optional.empty();
    CompletableFuture<Open> created = inBackground(() -> host.create("f"));
    assertThat(answered.join().getTail().getTransactionsList()).isNotEmpty();
    server.crash();
    assertThat(contact(host).join()).isZero();

    delivered.complete(answered.join());
    created.join();
    assertThat(names(host)).as("the names after a late reply").containsExactly("f");
  }

  @Test
  void f42OverlappingTailsSurviveAnyLostSuffixAndACrashDuringRecovery() {
    Random random = new Random(1);
    List<TestHost> hosts = List.of(writer("a"), writer("b"));
    List<String> expected = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      server.holdWrites();
      for (int step = random.nextInt(12); step > 0; step--) {
        TestHost host = hosts.get(random.nextInt(2));
        String name = round + "-" + step;
        switch (expected.isEmpty() ? 0 : random.nextInt(6)) {
          case 1 -> host.remove(expected.removeFirst());
          case 2 -> {
            host.rename(expected.removeLast(), name);
            expected.add(name);
          }
          case 3 -> server.writeOneFrame();
          default -> {
            host.close(host.create(name));
            expected.add(name);
          }
        }
      }
      int first = random.nextInt(2);
      server.cutOff(hosts.get(1 - first));
      server.crash();
      CompletableFuture<Integer> reported = contact(hosts.get(first));
      await("the first report", () -> server.hasWaiting(FileRequest::hasReportTail));
      if (random.nextBoolean()) {
        server.writeOneFrame();
      }
      if (random.nextBoolean()) {
        server.crash();
      }
      server.reconnect();
      assertThat(names(hosts.get(1 - first))).containsExactlyElementsOf(expected);
      assertThat(reported.join()).isZero();
    }
  }

  @Test
  void aWatchHandsOverTheTailOfAnIdleMount() {
    server.allowLeases();
    server.advance(RECOVERY_WAIT);
    TestHost host = writer("a");
    await("a watch", () -> server.hasWaiting(FileRequest::hasWatch));

    server.holdWrites();
    host.create("f");
    server.crash();
    assertThat(names(fs.mount("b"))).containsExactly("f");
  }

  @Test
  void f43SyncsClosesLocksAndOtherMountsWaitForTheJournal() {
    TestHost host = writer("a");
    TestHost cached = writer("b", CacheMode.BACK);
    TestHost other = writer("c");
    assertWaits("a directory's sync", host, _ -> host.run(FileOperations::syncNames));
    assertWaits("fsync", host, host::fsync);
    assertWaits("fsync in mode back", cached, cached::fsync);
    assertWaits("a lock", host, host::lock);
    assertWaits("a truncation", host, file -> host.truncate(file, 1));
    assertWaits(
        "a written file's close",
        host,
        file -> {
          host.write(file, 0, new byte[1]);
          host.close(file);
        });
    assertWaits("another mount's listing", host, _ -> names(other));
    assertWaits("a refusal", host, _ -> other.create("a refusal"));
    assertWaits("an unmount", host, _ -> host.mount().close());
  }

  private void assertWaits(String what, TestHost author, Consumer<Open> call) {
    server.holdWrites();
    Open file = author.create(what);
    CompletableFuture<Integer> result = inBackground(() -> errno(() -> call.accept(file)));
    await(what, () -> result.isDone() || server.hasWaiting(_ -> true));
    assertThat(result).as(what).isNotDone();
    server.releaseWrites();
    assertThat(result.join()).as(what).isZero();
  }

  @Test
  void aLongTailWaitsForTheJournal() {
    TestHost host = writer("a");
    server.holdWrites();
    AtomicInteger created = new AtomicInteger();
    CompletableFuture<Integer> all =
        inBackground(() -> {
          while (created.get() < 400) {
            host.create("n".repeat(240) + created.getAndIncrement());
          }
          return names(host).size();
        });
    await("a waiting change", () -> server.hasWaiting(FileRequest::hasMake));
    assertThat(created).hasValueBetween(200, 399);
    server.crash();
    assertThat(all.join()).isEqualTo(400);
  }

  @Test
  void f44AMountThatReturnsWithALostTailIsFenced() {
    TestHost host = writer("a");
    server.holdWrites();
    host.create("kept");
    server.writeOneFrame();
    Open undone = host.create("undone");
    failOverWithout(host);
    failOverWithout(host);
    TestHost other = fs.mount("b");
    assertThat(other.create("new").inode()).isGreaterThan(undone.inode());
    server.reconnect();

    assertThat(contact(host).join()).as("the errno after the cut").isEqualTo(EIO);
    assertThat(host.mount().status().state()).isEqualTo(MountStatus.State.FENCED);
    assertThat(names(other)).containsExactly("kept", "new");
  }

  @Test
  void f44ALateMountContinuesIfItsTailWasWritten() {
    TestHost host = writer("a");
    host.create("f");
    server.advance(Duration.ofMillis(10));
    failOverWithout(host);
    server.reconnect();
    assertThat(names(host)).containsExactly("f");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void f44AfterARebootDataIsCommittedOnlyIfItsFileHasSurvived(boolean inTime) {
    TestHost host = writer("a");
    server.holdWrites();
    host.write(host.create("f"), 0, new byte[] {1, 2});
    host.kill();
    server.crash();
    server.advance(inTime ? Duration.ZERO : RECOVERY_WAIT);
    host.reboot();

    if (inTime) {
      assertThat(host.load("f")).containsExactly(1, 2);
      assertThat(host.mounts().lost()).isEmpty();
    } else {
      assertThat(names(host)).isEmpty();
      assertThat(host.mounts().lost()).isNotEmpty();
    }
  }

  private void assertRefused(Consumer<TailReport.Builder> alteration) {
    TestHost host = writer("a");
    server.holdWrites();
    host.create("f");
    host.create("g");
    host.intercept =
        request ->
            Optional.of(request)
                .filter(FileRequest::hasReportTail)
                .map(report -> {
                  FileRequest.Builder altered = report.toBuilder();
                  alteration.accept(altered.getReportTailBuilder());
                  return server.call(altered.build());
                });
    server.crash();
    assertThat(contact(host).join()).as("the errno after a bad tail").isEqualTo(EIO);
    assertThat(names(fs.mount("b"))).isEmpty();
  }

  @Test
  void f45AnAlteredTailIsRefused() {
    assertRefused(tail ->
        tail.getTransactionsBuilder(0)
            .setWrites(tail.getTransactions(tail.getTransactionsCount() - 1).getWrites()));
  }

  @Test
  void f45ATailWithAGapIsRefused() {
    assertRefused(tail -> tail.removeTransactions(0));
  }

  @Test
  void f45ATailOfAnEarlierEpochIsRefused() {
    TestHost host = writer("earlier");
    server.holdWrites();
    IntStream.range(0, 40).forEach(number -> host.create("undone" + number));
    failOverWithout(host);
    server.reconnect();
    assertThat(contact(host).join()).isEqualTo(EIO);
    TailReport old =
        host.sent.stream()
            .filter(FileRequest::hasReportTail)
            .findFirst()
            .orElseThrow()
            .getReportTail();
    assertRefused(tail -> tail.clearTransactions().addAllTransactions(old.getTransactionsList()));
  }

  @Test
  void f45ACloneTakesNoTailOfItsOrigin() {
    TestHost host = writer("a");
    server.holdWrites();
    host.create("f");
    server.becomeClone();
    assertThat(contact(host).join()).isEqualTo(EIO);
    assertThat(names(fs.mount("b"))).isEmpty();
  }
}
