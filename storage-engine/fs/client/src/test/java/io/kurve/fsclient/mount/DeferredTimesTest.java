package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.await;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsprotocol.FileLimits.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.Errno;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.SetAttributes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What tar and {@code cp -a} do in cache mode {@code back}, while no upload ends. */
@Timeout(120)
final class DeferredTimesTest {
  private static final byte[] CONTENT = bytes(1, 100_000);
  private static final long MTIME = 7;

  @TempDir private Path root;
  private final CompletableFuture<Boolean> uploadsEnd = new CompletableFuture<>();

  private TestHost writer(TestFileSystem fs) {
    fs.slices.delay = _ -> uploadsEnd;
    return fs.mount("a", CacheMode.BACK, 1L << 30);
  }

  private static Open extract(TestHost host) {
    Open file = host.create("f");
    host.write(file, 0, CONTENT);
    host.setMtime(file, MTIME);
    SetAttributes owner =
        SetAttributes.newBuilder().setInode(file.inode()).setUid(5).setMode(0600).build();
    host.call((files, request) -> files.setAttributes(request, owner));
    return file;
  }

  private static void expectTheCopy(TestHost reader, String name) {
    assertThat(reader.load(name)).isEqualTo(CONTENT);
    assertThat(reader.attributes(name).getMtime().getSeconds()).isEqualTo(MTIME);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f33TimesWaitForTheirDataAndTheWriterDoesNot(boolean upgraded) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      if (upgraded) {
        fs.allowInlineSlices(MIB);
      }
      TestHost writer = writer(fs);
      TestHost reader = fs.mount("b");
      writer.close(extract(writer));

      expectTheCopy(writer, "f");
      Attributes early = reader.attributes("f");
      assertThat(early.getSize()).isZero();
      assertThat(early.getUid()).isEqualTo(5);
      assertThat(early.getMtime().getSeconds())
          .as("the mtime of the empty file")
          .isNotEqualTo(MTIME);

      uploadsEnd.complete(true);
      await("the commit", () -> writer.pendingBytes() == 0);
      expectTheCopy(reader, "f");
      expectTheCopy(writer, "f");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f10TimesOutliveTheHost(boolean reboots) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = writer(fs);
      writer.fsync(extract(writer));
      // The second successor reads the first one's snapshot of the log.
      writer.resume();
      writer.kill();
      uploadsEnd.complete(true);

      if (reboots) {
        writer.reboot();
      } else {
        writer.resume();
      }

      await("the commit", () -> writer.pendingBytes() == 0);
      expectTheCopy(fs.mount("b"), "f");
    }
  }

  @Test
  void aLaterWriteMovesTheMtimeAgain() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = writer(fs);
      writer.write(extract(writer), 0, new byte[1]);
      assertThat(writer.attributes("f").getMtime().getSeconds()).isGreaterThan(MTIME);

      uploadsEnd.complete(true);
      writer.rename("f", "g");
      assertThat(fs.mount("b").attributes("g").getMtime().getSeconds()).isGreaterThan(MTIME);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f33ACopyWithARefusedSliceIsRefusedItsTimes(boolean upgraded) throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      if (upgraded) {
        fs.allowInlineSlices(MIB);
      }
      TestHost writer = fs.mount("a");
      Open file = writer.create("f");
      writer.write(file, 0, CONTENT);
      Files.write(Folders.list(writer.pendingFolder()).getFirst(), new byte[CONTENT.length]);
      writer.write(file, BLOCK_BYTES, CONTENT);

      assertThat(errno(() -> writer.setMtime(file, MTIME))).isEqualTo(Errno.EIO.number());
      writer.write(file, BLOCK_BYTES, CONTENT);
      assertThat(errno(() -> writer.setMtime(file, MTIME))).isEqualTo(Errno.EIO.number());
      assertThat(fs.mount("b").attributes("f").getMtime().getSeconds()).isNotEqualTo(MTIME);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewModeWaitsForBytesThatReplaceOthers(boolean othersArePending) {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      fs.mount("owner").save("f", bytes(2, othersArePending ? 0 : 100));
      TestHost writer = writer(fs);
      Open file = writer.open("f", TestHost.O_RDWR);
      if (othersArePending) {
        writer.write(file, 0, bytes(2, 100));
        writer.fsync(file);
      }
      writer.write(file, 0, CONTENT);
      SetAttributes mode = SetAttributes.newBuilder().setInode(file.inode()).setMode(0666).build();
      CompletableFuture<Attributes> changed =
          inBackground(() -> writer.call((files, request) -> files.setAttributes(request, mode)));
      await("the upload", () -> fs.slices.puts.get() == 2);
      assertThat(fs.mount("b").attributes("f").getMode()).isEqualTo(0100644);

      uploadsEnd.complete(true);
      assertThat(changed.join().getMode()).isEqualTo(0100666);
      assertThat(fs.mount("c").load("f")).isEqualTo(CONTENT);
    }
  }

  @Test
  void aRenameStillCommitsFirst() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = writer(fs);
      writer.close(extract(writer));
      CompletableFuture<Long> pendingAfterwards =
          inBackground(() -> {
            writer.rename("f", "g");
            return writer.pendingBytes();
          });
      await("the upload", () -> fs.slices.puts.get() == 1);
      assertThat(fs.mount("b").attributes("f").getSize()).isZero();

      uploadsEnd.complete(true);
      assertThat(pendingAfterwards.join()).isZero();
      expectTheCopy(fs.mount("c"), "g");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void f33AnIncompleteCopyDoesNotGetItsTimes(boolean reboots) throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      TestHost writer = writer(fs);
      Open file = writer.create("f");
      writer.write(file, 0, CONTENT);
      Path first = Folders.list(writer.pendingFolder()).getFirst();
      writer.write(file, BLOCK_BYTES, CONTENT);
      writer.setMtime(file, MTIME);
      writer.kill();
      Files.write(first, new byte[CONTENT.length]);
      uploadsEnd.complete(true);

      if (reboots) {
        writer.reboot();
      } else {
        writer.resume();
      }

      await("the commit", () -> writer.pendingBytes() == 0);
      Attributes copy = fs.mount("b").attributes("f");
      assertThat(copy.getSize()).isEqualTo(BLOCK_BYTES + CONTENT.length);
      assertThat(copy.getMtime().getSeconds()).isNotEqualTo(MTIME);
    }
  }
}
