package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class CoherenceTest {
  private static final Time LONG_AGO = Time.newBuilder().setSeconds(1000).build();

  @TempDir private Path root;

  private static void backdate(TestHost host, long inode) {
    SetAttributes change =
        SetAttributes.newBuilder().setInode(inode).setAtime(LONG_AGO).setMtime(LONG_AGO).build();
    host.call((files, request) -> files.setAttributes(request, change));
  }

  private static Attributes stat(TestHost host, String name) {
    return host.mount().files().lookup(ROOT_INODE, ByteString.copyFromUtf8(name));
  }

  @Test
  void f22ALockRevealsARewriteOfAnotherFileThatKeptSizeAndTime() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      FileOperations files = b.mount().files();
      Open lock = b.create("lock");
      a.save("f", new byte[] {1});
      backdate(a, a.inode("f"));
      Open file = b.open("f", TestHost.O_NOATIME);
      assertThat(b.read(file, 0, 1)).containsExactly(1);
      assertThat(files.beforeCachedRead(file.inode(), file.handle())).isEmpty();

      a.save("f", new byte[] {2});
      backdate(a, file.inode());
      b.lock(lock);

      Attributes shown = files.getAttributes(file.inode());
      assertThat(shown.getMtime()).isEqualTo(LONG_AGO);
      assertThat(files.awaitsRead(shown)).as("the kernel asks before it reads").isTrue();
      assertThat(files.beforeCachedRead(file.inode(), file.handle()).orElseThrow().getMtime())
          .isNotEqualTo(LONG_AGO);
      assertThat(b.read(file, 0, 1)).containsExactly(2);
    }
  }

  @Test
  void f32AWriterWhoseDataIsLateGetsErrorsAndKeepsItAsLost() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.intercept =
          request ->
              Optional.of(request)
                  .filter(one -> one.getCommit().hasBasis())
                  .map(_ ->
                      CompletableFuture.completedStage(
                          FileReply.newBuilder().setErrno(Errno.ESTALE.number()).build()));
      host.write(file, 0, bytes(1, 3));

      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.ESTALE.number());
      assertThat(errno(() -> host.write(file, 3, bytes(1, 3)))).isEqualTo(Errno.ESTALE.number());
      assertThat(root.resolve("a/lost/a-inode-" + file.inode() + "/1"))
          .hasBinaryContent(bytes(1, 3));
      assertThat(host.open("f", 0).keepPages()).isFalse();
      host.intercept = _ -> Optional.empty();
      host.save("f", bytes(2, 2));
      assertThat(host.load("f")).isEqualTo(bytes(2, 2));
    }
  }

  @Test
  void aSuccessorKeepsWhatItsPredecessorHasMovedToLost() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      fs.slices.delay = _ -> new CompletableFuture<>();
      host.write(file, 0, bytes(1, 3));
      host.kill();
      Path saved =
          Files.createDirectories(root.resolve("a/lost/a-inode-" + file.inode())).resolve("1");
      Files.move(host.pendingFolder().resolve("1"), saved);

      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.EIO.number());
      assertThat(saved).hasBinaryContent(bytes(1, 3));
    }
  }

  @Test
  void aReadUpdatesAnOldAccessTimeOnceAndNoOtherTime() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost a = fs.mount("a");
      TestHost b = fs.mount("b");
      FileOperations files = a.mount().files();
      Open file = a.create("f");
      backdate(a, file.inode());
      Attributes before = stat(a, "f");
      files.accessed(file.inode(), TestHost.O_NOATIME);
      assertThat(stat(a, "f")).isEqualTo(before);
      assertThat(files.awaitsRead(before)).isTrue();

      var _ = files.beforeCachedRead(file.inode(), file.handle());
      fs.skipUntil("the batch is sent", () -> !stat(b, "f").getAtime().equals(LONG_AGO));
      Attributes after = stat(a, "f");
      assertThat(after.toBuilder().setAtime(LONG_AGO).build()).isEqualTo(before);
      files.accessed(file.inode(), 0);
      a.mount().close();
      assertThat(stat(b, "f")).isEqualTo(after);
    }
  }

  @Test
  void anAccessTimeThatIsRestoredAfterAReadStays() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      long inode = host.create("f").inode();
      backdate(host, inode);
      host.mount().files().accessed(inode, 0);
      backdate(host, inode);
      host.mount().close();
      assertThat(stat(fs.mount("b"), "f").getAtime()).isEqualTo(LONG_AGO);
    }
  }
}
