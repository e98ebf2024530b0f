package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsclient.mount.TestHost.O_APPEND;
import static io.kurve.fsclient.mount.TestHost.O_EXCL;
import static io.kurve.fsclient.mount.TestHost.O_RDWR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.Mounts;
import io.kurve.fsclient.SuspendedException;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.net.MetaserverClient;
import io.kurve.fsprotocol.net.MetaserverConnection;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SessionState;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@ParameterizedClass(name = "encrypted: {0}")
@ValueSource(booleans = {false, true})
final class RecoveryTest {
  private static final long CACHE_BYTES = 1L << 30;

  @TempDir private Path root;
  @Parameter private boolean encrypted;

  @Test
  void f8f10ResentRequestsAndCommitsApplyOnce() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Set<Slot> seen = ConcurrentHashMap.newKeySet();
      host.killedDuring =
          request ->
              (request.hasCommit() || request.hasAppend() || request.hasMake())
                  && seen.add(request.getSlot());
      AtomicInteger answers = new AtomicInteger();
      host.killedBeforeAnswer = () -> answers.incrementAndGet() % 2 == 1;

      Open file = host.create(TestHost.file("f").build(), O_RDWR | O_APPEND | O_EXCL);
      for (int number = 0; number < 4; number++) {
        assertThat(host.write(file, 0, new byte[] {(byte) number})).isEqualTo(1);
      }
      host.rename("f", "g");
      host.close(file);

      assertThat(fs.mount("b").load("g")).containsExactly(0, 1, 2, 3);
      assertThat(host.mount().status().openHandles()).isZero();
    }
  }

  @Test
  void f10AnAppendThatIsResentToTwoSuccessorsAppliesOnce() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open file = host.create(TestHost.file("f").build(), O_RDWR | O_APPEND);
      AtomicInteger answers = new AtomicInteger();
      host.killedBeforeAnswer = () -> answers.incrementAndGet() <= 2;
      host.write(file, 0, new byte[] {7});
      host.close(file);
      assertThat(fs.mount("b").load("f")).containsExactly(7);
    }
  }

  @Test
  void f10ARepeatedCommitDoesNotUndoAnotherMountsWrite() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      host.killedDuring = FileRequest::hasCommit;
      host.write(file, 0, bytes(1, 10));
      assertThatThrownBy(() -> host.mount().files().fsync(file.inode(), file.handle()))
          .isInstanceOf(SuspendedException.class);
      fs.mount("b").save("f", bytes(2, 10));
      host.killedDuring = _ -> false;
      host.close(file);
      assertThat(host.load("f")).isEqualTo(bytes(2, 10));
    }
  }

  @Test
  void f10TheStateSurvivesManyTurnsOfTheLog() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      byte[] content = bytes(1, 40_000);
      for (int at = 0; at < content.length; at++) {
        host.write(file, at, new byte[] {content[at]});
      }
      host.resume();
      host.close(file);
      assertThat(fs.mount("b").load("f")).isEqualTo(content);
    }
  }

  @Test
  void f9InModeBackSyncedDataIsUploadedAfterAReboot() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a", CacheMode.BACK, CACHE_BYTES);
      fs.slices.fails = () -> true;
      Open file = host.create("f");
      host.write(file, 0, bytes(1, 10));
      host.fsync(file);
      host.write(file, 0, bytes(2, 5000));
      host.fsync(file);
      host.write(file, 0, bytes(3, 10));
      host.kill();
      // The power cut loses what was not synced.
      Files.write(Folders.list(host.pendingFolder()).getLast(), new byte[0]);
      fs.slices.fails = () -> false;

      host.reboot();
      assertThat(host.load("f")).isEqualTo(bytes(2, 5000));
    }
  }

  @Test
  void f19ARebootSkipsWhatIsAppliedAndNeverWritesOverNewerData() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a", CacheMode.BACK, CACHE_BYTES);
      TestHost other = fs.mount("b");
      Open applied = host.create("applied");
      Open overtaken = host.create("overtaken");
      Open removed = host.create("removed");
      CompletableFuture<Boolean> never = new CompletableFuture<>();
      CompletableFuture<Boolean> first = new CompletableFuture<>();
      fs.slices.delay = number -> number == 1 ? first : never;
      host.killedDuring = FileRequest::hasCommit;
      host.write(applied, 0, bytes(1, 10));
      host.fsync(applied);
      await("the first put", () -> fs.slices.puts.get() == 1);
      host.write(applied, 10, bytes(1, 10));
      host.write(overtaken, 0, bytes(2, 10));
      host.write(removed, 0, bytes(3, 10));
      first.complete(true);
      await("the kill", () -> host.mount().status().state() == MountStatus.State.SUSPENDED);
      host.killedDuring = _ -> false;
      fs.slices.delay = _ -> first;
      other.save("overtaken", bytes(4, 10));
      other.remove("removed");

      host.reboot();
      assertThat(other.load("applied")).hasSize(20).startsWith(bytes(1, 10)).endsWith(bytes(1, 10));
      assertThat(other.mount().files().getAttributes(applied.inode()).getDataVersion())
          .isEqualTo(other.mount().files().getAttributes(overtaken.inode()).getDataVersion() + 1);
      assertThat(other.load("overtaken")).isEqualTo(bytes(4, 10));
      assertThat(host.mounts().lost())
          .containsExactly(host.cache.resolve("lost/a-inode-" + overtaken.inode()));
    }
  }

  @Test
  void aCloseCommitsAllAndLeavesNothing() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a", CacheMode.BACK, CACHE_BYTES);
      for (int i = 0; i < 100; i++) {
        host.write(host.create("f" + i), 0, bytes(i, 10));
      }
      host.mount().close();
      assertThat(host.mount().status().state()).isEqualTo(MountStatus.State.CLOSED);
      assertThat(host.cache.resolve("mounts")).isEmptyDirectory();
      assertThat(sessions(fs)).isEmpty();
      TestHost other = fs.mount("b");
      for (int i = 0; i < 100; i++) {
        assertThat(other.load("f" + i)).isEqualTo(bytes(i, 10));
      }
    }
  }

  @Test
  void anAbortEndsWaitingCallsAndKeepsTheirData() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      fs.slices.delay = _ -> new CompletableFuture<>();
      host.write(file, 0, bytes(1, 10));
      CompletableFuture<Integer> sync = inBackground(() -> errno(() -> host.fsync(file)));
      await("the put", () -> fs.slices.puts.get() == 1);
      host.mount().abort();
      assertThat(sync.join()).isEqualTo(Errno.EIO.number());
      assertThat(host.mounts().lost()).hasSize(1);
      assertThat(host.mounts().leftBehind()).isEmpty();
      assertThat(sessions(fs)).isEmpty();
    }
  }

  @Test
  void f9ASalvageThatIsCutShortLeavesTheDataToTheNext() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a", CacheMode.BACK, CACHE_BYTES);
      fs.slices.fails = () -> true;
      Open file = host.create("f");
      host.write(file, 0, bytes(1, 10));
      host.fsync(file);
      host.kill();
      fs.slices.fails = () -> false;

      // The host stops while it waits for a metaserver.
      Identity identity =
          Identity.of(
              new ClusterId(UUID.randomUUID()),
              ClusterKey.parse("ab".repeat(32), "the test"),
              Role.CLIENT);
      try (MetaserverClient client =
          new MetaserverClient(identity, _ -> new CompletableFuture<>())) {
        MetaserverConnection closed = client.connect(1);
        closed.close();
        assertThatThrownBy(() -> host.mounts().salvage("a", "next", closed, fs.slices))
            .isInstanceOf(KurveException.class);
      }

      host.reboot();
      assertThat(host.load("f")).isEqualTo(bytes(1, 10));
    }
  }

  @Test
  void aSessionWhoseOpeningWasNotAnsweredIsClosedByASalvage() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      Mounts mounts = fs.mount("a").mounts();
      MountSettings settings =
          new MountSettings("b", "files", "a", "boot", CacheMode.THROUGH, fs.notes());
      FileMetadata unanswered =
          request ->
              fs.metaserver
                  .call(request)
                  .thenCompose(reply ->
                      request.hasGetKeys()
                          ? CompletableFuture.completedStage(reply)
                          : CompletableFuture.failedStage(
                              new KurveException(ErrorCode.UNAVAILABLE, "closed", "")));
      assertThatThrownBy(() -> mounts.start(settings, unanswered, fs.slices))
          .isInstanceOf(KurveException.class);
      assertThat(mounts.leftBehind()).containsExactly(settings);

      mounts.salvage("b", "boot", fs.metaserver, fs.slices);
      assertThat(sessions(fs)).hasSize(1);
    }
  }

  @Test
  void aMountThatHasFailedOnItsNodeClosesItsSession() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open file = host.create("f");
      fs.slices.delay =
          _ -> {
            throw new IllegalStateException("a bug");
          };
      host.write(file, 0, bytes(1, 10));
      assertThat(errno(() -> host.fsync(file))).isEqualTo(Errno.EIO.number());

      host.mount().close();
      assertThat(host.mounts().lost()).hasSize(1);
      await("the session's end", () -> sessions(fs).isEmpty());
    }
  }

  @Test
  void damagedMetadataFailsOnlyTheCallsThatNeedIt() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(encrypted)) {
      TestHost host = fs.mount("a");
      Open damaged = host.create("damaged");
      Open healthy = host.create("healthy");
      host.fail(
          request -> request.hasLookup() || request.getCommit().getInode() == damaged.inode(),
          ErrorCode.BAD_STORE);
      host.write(healthy, 0, bytes(1, 10));
      host.write(damaged, 0, bytes(2, 10));

      assertThat(errno(() -> host.inode("damaged"))).isEqualTo(Errno.EIO.number());
      assertThat(errno(() -> host.fsync(damaged))).isEqualTo(Errno.EIO.number());
      host.close(healthy);
      assertThat(fs.mount("b").load("healthy")).isEqualTo(bytes(1, 10));
      assertThat(host.mounts().lost()).hasSize(1);
    }
  }

  private static List<SessionState> sessions(TestFileSystem fs) {
    return fs.administer(FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()))
        .getSessions()
        .getSessionsList();
  }
}
