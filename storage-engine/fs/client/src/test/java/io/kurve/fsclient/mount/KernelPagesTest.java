package io.kurve.fsclient.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Time;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class KernelPagesTest {
  @TempDir private Path root;

  private static Time mtime(TestHost host, Open file) {
    return host.mount().files().getAttributes(file.inode()).getMtime();
  }

  private static Time mtimeAfterWrite(TestHost host, Open file) {
    host.write(file, 0, new byte[1]);
    host.fsync(file);
    return mtime(host, file);
  }

  @Test
  void f12AClosedFileKeepsItsPagesUntilItChangesOrTheKernelForgetsIt() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("a");
      TestHost host = fs.mount("b");
      for (String name :
          List.of("kept", "changed", "created-again", "forgotten", "forgotten-early")) {
        writer.save(name, new byte[1]);
        host.load(name);
      }
      FileOperations files = host.mount().files();
      files.forget(host.inode("forgotten-early"));
      host.displaceClosedFiles();
      writer.save("changed", new byte[1]);
      writer.save("created-again", new byte[1]);
      files.forget(host.inode("forgotten"));

      assertThat(host.open("kept", 0).keepPages()).isTrue();
      assertThat(host.open("changed", 0).keepPages()).isFalse();
      assertThat(host.create("created-again").keepPages()).isFalse();
      assertThat(host.open("forgotten", 0).keepPages()).isFalse();
      assertThat(host.open("forgotten-early", 0).keepPages()).isFalse();
    }
  }

  @Test
  void anUnusedFileLeavesTheHeapAndKeepsItsPages() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("a").save("f", new byte[1]);
      TestHost host = fs.mount("b");
      fs.clock.stop();
      // The file's state and the cache of attributes both hold this reply.
      Open file = host.open("f", 0);
      var reply = new WeakReference<>(host.mount().files().getAttributes(file.inode()));
      host.close(file);
      assertThat(isCollected(reply)).isFalse();

      fs.clock.skip(Duration.ofMinutes(2));
      fs.skipUntil("the mount has dropped the file's attributes", () -> isCollected(reply));
      assertThat(host.open("f", 0).keepPages()).isTrue();
    }
  }

  @Test
  void theKernelCanForgetAFileWhoseSlicesArePending() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a", CacheMode.BACK, 1L << 30);
      fs.mount("b").save("f", new byte[1]);
      Open file = host.open("f", TestHost.O_RDWR);
      CompletableFuture<Boolean> stored = new CompletableFuture<>();
      fs.slices.delay = _ -> stored;
      host.write(file, 0, new byte[1]);
      host.run(files -> files.release(file.handle()));

      host.mount().files().forget(file.inode());
      assertThat(host.open("f", 0).keepPages()).isFalse();
      stored.complete(true);
    }
  }

  private static boolean isCollected(WeakReference<?> reference) {
    ManagementFactory.getMemoryMXBean().gc();
    return reference.refersTo(null);
  }

  @Test
  void ownWritesMoveTheMtimeAtFirstThenEveryFiveSecondsAndAtTheClose() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      Time created = mtime(host, file);
      Time first = mtimeAfterWrite(host, file);
      assertThat(first).isNotEqualTo(created);
      assertThat(mtimeAfterWrite(host, file)).isEqualTo(first);

      fs.clock.skip(Duration.ofSeconds(5));
      Time later = mtime(host, file);
      assertThat(later).isNotEqualTo(first);
      assertThat(mtimeAfterWrite(host, file)).isEqualTo(later);

      host.run(files -> files.flush(file.inode(), file.handle(), TestHost.OWNER));
      assertThat(mtime(host, file)).isNotEqualTo(later).isEqualTo(mtime(fs.mount("b"), file));
    }
  }

  @Test
  void f22AHeldMtimeHidesNoChangeOfAnotherMount() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      TestHost other = fs.mount("b");
      Open file = host.create("f");
      var _ = mtime(host, file);
      var _ = mtimeAfterWrite(host, file);
      Time longAgo = Time.newBuilder().setSeconds(1000).build();
      SetAttributes change =
          SetAttributes.newBuilder().setInode(file.inode()).setMtime(longAgo).build();
      other.call((files, request) -> files.setAttributes(request, change));
      host.lock(file);
      assertThat(mtime(host, file)).isEqualTo(longAgo);

      var _ = mtimeAfterWrite(host, file);
      var _ = mtimeAfterWrite(host, file);
      other.save("f", new byte[1]);
      host.lock(file);
      assertThat(mtime(host, file)).isEqualTo(mtime(other, file));
    }
  }
}
