package io.kurve.fsclient.mount;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.KernelCache;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReadDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class LeasedMountTest {
  private static final int ENOENT = Errno.ENOENT.number();

  @TempDir private Path root;

  private static TestHost withLeases(TestFileSystem fs, String name) {
    fs.allowLeases();
    TestHost host = fs.mount(name);
    awaitTerm(host);
    return host;
  }

  private static void awaitTerm(TestHost host) {
    await("a term", () -> host.sent.stream().anyMatch(request -> request.getLeaseTerm() != 0));
  }

  private static List<String> use(TestHost host) {
    List<String> seen = new ArrayList<>();
    ReadDirectory all = ReadDirectory.newBuilder().setInode(ROOT_INODE).setLimit(1024).build();
    for (DirectoryEntry entry : host.mount().files().readDirectory(all).getEntriesList()) {
      String name = entry.getName().toStringUtf8();
      if (!name.startsWith(".")) {
        Open file = host.open(name, TestHost.O_NOATIME);
        seen.add(name + " " + host.size(file));
        host.close(file);
        assertThat(errno(() -> host.inode(name + ".absent"))).isEqualTo(ENOENT);
      }
    }
    return seen;
  }

  @Test
  void aTreeIsUsedWithOneCallUntilAnotherMountChangesIt() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = fs.mount("writer");
      writer.save("f", new byte[1]);
      writer.save("g", new byte[2]);
      TestHost reader = withLeases(fs, "reader");
      reader.sent.clear();

      for (int round = 0; round < 3; round++) {
        assertThat(use(reader)).containsExactly("f 1", "g 2");
      }

      assertThat(reader.sent)
          .filteredOn(request -> !request.hasWatch() && !request.hasRenew())
          .map(FileRequest::getOperationCase)
          .containsExactly(FileRequest.OperationCase.READ_DIRECTORY);
      writer.save("f", new byte[3]);
      assertThat(use(reader)).containsExactly("f 3", "g 2");
      writer.rename("g", "h");
      assertThat(use(reader)).containsExactly("f 3", "h 2");
    }
  }

  @Test
  void anUpgradeFromFormat2GivesLeasesToAnExistingMount() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.upgrade();
      TestHost writer = fs.mount("writer");
      writer.save("f", new byte[1]);
      TestHost reader = fs.mount("reader");
      assertThat(use(reader)).containsExactly("f 1");
      assertThat(reader.sent).noneMatch(FileRequest::hasWatch);

      fs.allowLeases();

      // Any reply announces the leases.
      assertThat(use(reader)).containsExactly("f 1");
      awaitTerm(reader);
      assertThat(use(reader)).containsExactly("f 1");
      reader.sent.clear();
      assertThat(use(reader)).containsExactly("f 1");
      assertThat(reader.sent).allMatch(request -> request.hasWatch() || request.hasRenew());
      writer.rename("f", "g");
      assertThat(use(reader)).containsExactly("g 1");
    }
  }

  @Test
  void aFileThatIsBeingWrittenHasNoLifetimeInTheKernel() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = withLeases(fs, "a");
      // A change that overtakes the second watch waits for it, and then leases no folder.
      host.save("first", new byte[0]);
      KernelCache kernel = host.mount().files().kernelCache();
      Open file = host.create("f");
      host.write(file, 0, new byte[5]);

      assertThat(
              kernel.tryReply(
                  grants -> assertThat(grants.name(ROOT_INODE, copyFromUtf8("f"))).isEmpty()))
          .isTrue();
      host.close(file);
      assertThat(
              kernel.tryReply(grants ->
                  assertThat(grants.name(ROOT_INODE, copyFromUtf8("f")))
                      .map(Attributes::getSize)
                      .contains(5L)))
          .isTrue();
    }
  }

  @Test
  void f38ASuccessorWithholdsAttributesOnlyIfTheKernelMayHaveNames() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.clock.stop();
      TestHost without = fs.mount("a");
      without.resume();
      assertThat(without.mount().files().kernelCache().tryReply(_ -> {})).isTrue();

      TestHost host = withLeases(fs, "b");
      host.resume();

      KernelCache kernel = host.mount().files().kernelCache();
      assertThat(kernel.tryReply(_ -> {})).isFalse();
      fs.clock.skip(Duration.ofMillis(1250));
      assertThat(kernel.tryReply(_ -> {})).isTrue();
    }
  }

  @Test
  void f18NoRenewalAdmitsToARemovalWhileTheFileCanBeOpenedUnderItsLease() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = withLeases(fs, "a");
      host.save("f", new byte[1]);
      CompletableFuture<Long> removedAt = new CompletableFuture<>();
      CompletableFuture<Boolean> delivered = new CompletableFuture<>();
      host.intercept =
          request ->
              Optional.of(request)
                  .filter(FileRequest::hasRemove)
                  .map(_ ->
                      fs.metaserver
                          .call(request)
                          .thenCompose(reply -> {
                            removedAt.complete(reply.getPosition());
                            return delivered.thenApply(_ -> reply);
                          }));
      CompletableFuture<Integer> removal = inBackground(() -> errno(() -> host.remove("f")));
      long position = removedAt.join();
      host.sent.clear();

      fs.skipUntil(
          "two renewals", () -> host.sent.stream().filter(FileRequest::hasRenew).count() > 1);

      assertThat(host.sent).allMatch(request -> request.getRenew().getSeenPosition() < position);
      delivered.complete(true);
      assertThat(removal.join()).isZero();
    }
  }

  @Test
  void aCloseIsAnsweredAtOnceOnlyWithoutPendingDataAndLocks() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost host = fs.mount("a");
      FileOperations files = host.mount().files();
      Open file = host.create("f");
      assertThat(files.flushAtOnce(file.inode(), file.handle())).isTrue();
      fs.slices.delay = _ -> new CompletableFuture<>();
      host.write(file, 0, new byte[100_000]);
      assertThat(files.flushAtOnce(file.inode(), file.handle())).isFalse();

      Open locked = host.create("g");
      host.lock(locked);
      assertThat(files.flushAtOnce(locked.inode(), locked.handle())).isFalse();
      assertThat(files.releaseAtOnce(locked.inode(), locked.handle())).isFalse();
      Open unused = host.create("h");
      assertThat(files.releaseAtOnce(unused.inode(), unused.handle())).isTrue();
      assertThat(files.inodesInUse()).contains(locked.inode()).doesNotContain(unused.inode());
    }
  }
}
