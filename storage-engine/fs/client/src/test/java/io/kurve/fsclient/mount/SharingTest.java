package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_EXCL;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static io.kurve.fsclient.mount.TestHost.O_TRUNC;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Make;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class SharingTest {
  @TempDir private Path root;

  @Test
  void f12AnOpenSeesTheLastCloseAndKeepsOnlyValidPages() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      a.save("f", bytes(1, 100));
      Open stays = b.open("f", 0);
      assertThat(stays.keepPages()).isFalse();
      assertThat(b.read(stays, 0, 200)).isEqualTo(bytes(1, 100));
      assertThat(b.open("f", 0).keepPages()).isTrue();

      a.save("f", bytes(2, 150));
      Open again = b.open("f", 0);
      assertThat(again.keepPages()).isFalse();
      assertThat(b.read(again, 0, 200)).isEqualTo(bytes(2, 150));
      assertThat(a.open("f", 0).keepPages()).as("after its own writes").isTrue();
    }
  }

  @Test
  void f12ALockSeesWhatWasWrittenUnderTheLastOne() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      List<TestHost> hosts = List.of(fs.mount("a"), fs.mount("b"));
      List<Open> files =
          hosts.stream().map(h -> h.create(TestHost.file("f").build(), O_RDWR | O_APPEND)).toList();
      for (int turn = 0; turn < 6; turn++) {
        TestHost host = hosts.get(turn % 2);
        Open file = files.get(turn % 2);
        host.lock(file);
        host.write(file, 0, new byte[] {(byte) turn});
        host.run(operations -> operations.unlock(TestHost.whole(file)));
      }
      assertThat(hosts.getFirst().load("f")).containsExactly(0, 1, 2, 3, 4, 5);
    }
  }

  @Test
  void f12ARenameCommitsFirstAndAReplacedFileIsStale() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      a.save("f", bytes(1, 10));
      long replaced = b.inode("f");
      a.write(a.create("new"), 0, bytes(2, 10));
      a.rename("new", "f");
      assertThat(errno(() -> b.call((files, request) -> files.open(request, replaced, 0))))
          .isEqualTo(Errno.ESTALE.number());
      assertThat(b.load("f")).isEqualTo(bytes(2, 10));
    }
  }

  @Test
  void aChangeOfNamesShowsInCachedAttributesAtOnce() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      FileOperations files = host.mount().files();
      int links = files.getAttributes(ROOT_INODE).getLinks();
      host.call((_, request) -> files.make(request, TestHost.file("d").setMode(040755).build()));
      assertThat(files.getAttributes(ROOT_INODE).getLinks()).isEqualTo(links + 1);
      Open file = host.create("f");
      host.remove("f");
      assertThat(files.getAttributes(file.inode()).getLinks()).isZero();
    }
  }

  @Test
  void aRemovedPipeKeepsItsAttributesOnAMountThatHasSeenIt() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      TestHost other = fs.mount("b");
      Make pipe = TestHost.file("pipe").setMode(010600).build();
      long inode = host.call((files, request) -> files.make(request, pipe)).getInode();
      other.remove("pipe");
      fs.skipUntil(
          "the metaserver has deleted the pipe",
          () ->
              fs.administer(FileRequest.newBuilder().setGetUsage(Empty.getDefaultInstance()))
                      .getUsage()
                      .getInodes()
                  == 1);

      assertThat(host.mount().files().getAttributes(inode).getLinks()).isZero();
    }
  }

  @Test
  void createOpensAFileThatExistsOnlyIfThatIsSurelyAllowed() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", bytes(1, 10));
      TestHost b = fs.mount("b");
      Make owner = TestHost.file("f").build();
      Make other = owner.toBuilder().setUid(5).setGid(5).build();
      assertThat(b.size(b.create(owner, O_RDWR))).isEqualTo(10);
      assertThat(b.size(b.create(other, 0))).isEqualTo(10);
      assertThat(errno(() -> b.create(owner, O_RDWR | O_EXCL))).isEqualTo(Errno.EEXIST.number());
      assertThat(errno(() -> b.create(owner, O_RDWR | O_TRUNC))).isEqualTo(Errno.ESTALE.number());
      assertThat(errno(() -> b.create(other, O_RDWR))).isEqualTo(Errno.ESTALE.number());
    }
  }

  @Test
  void aLockWaitEndsWithAnInterruptionOrWithTheHoldersCloseAfterAKill() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      Open held = a.create("f");
      Open wanted = b.open("f", O_RDWR);
      a.lock(held);
      a.resume();
      assertThat(errno(() -> b.lock(wanted))).isEqualTo(Errno.EAGAIN.number());
      assertThat(b.mount().files().testLock(TestHost.whole(wanted))).isPresent();

      CompletableFuture<Boolean> interruption = new CompletableFuture<>();
      CompletableFuture<Integer> interrupted = awaitLock(b, wanted, interruption);
      interruption.complete(true);
      assertThat(interrupted.join()).isEqualTo(Errno.EINTR.number());

      CompletableFuture<Integer> granted = awaitLock(b, wanted, new CompletableFuture<>());
      a.close(held);
      assertThat(granted.join()).isZero();
      b.run(files -> files.release(wanted.handle()));
      a.lock(a.open("f", O_RDWR));
    }
  }

  private static CompletableFuture<Integer> awaitLock(
      TestHost host, Open file, CompletableFuture<Boolean> interruption) {
    FileOperations files = host.mount().files();
    return inBackground(
        () -> errno(() -> files.awaitLock(file.handle(), TestHost.whole(file), interruption)));
  }

  @Test
  void f18RenewalsListOpenFilesAlsoAfterAKill() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      host.save("closed", new byte[0]);
      Open file = host.create("open");
      host.resume();
      await("a renewal", () -> host.sent.stream().anyMatch(FileRequest::hasRenew));
      assertThat(host.sent)
          .filteredOn(FileRequest::hasRenew)
          .allSatisfy(renew ->
              assertThat(renew.getRenew().getOpenInodesList()).containsExactly(file.inode()));
    }
  }

  @Test
  void f17AFencedMountAnswersEioAndKeepsItsDataAsLost() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      CompletableFuture<Boolean> held = new CompletableFuture<>();
      fs.slices.delay = _ -> held;
      host.write(file, 5, bytes(1, 10));
      fs.administer(FileRequest.newBuilder().setEvict(Evict.newBuilder().setHost("a")));
      held.complete(true);

      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.EIO.number());
      assertThat(errno(() -> host.read(file, 0, 10))).isEqualTo(Errno.EIO.number());
      assertThat(host.mount().status().state()).isEqualTo(MountStatus.State.FENCED);
      host.mount().close();
      Path lost = host.mounts().lost().getFirst();
      assertThat(Files.readAllLines(lost.resolve("extents.txt")).getLast()).isEqualTo("1 0 10 5");
      assertThat(lost.resolve("1")).hasBinaryContent(bytes(1, 10));
      assertThat(fs.mount("b").load("f")).isEmpty();
    }
  }
}
