package io.kurve.fsclient.mount;

import static io.kurve.fsclient.mount.TestFileSystem.MIB;
import static io.kurve.fsclient.mount.TestFileSystem.bytes;
import static io.kurve.fsclient.mount.TestFileSystem.errno;
import static io.kurve.fsclient.mount.TestFileSystem.inBackground;
import static io.kurve.fsprotocol.FileLimits.CHECKSUM_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.SealedLeftovers;
import io.kurve.fsclient.mount.TestHost.Open;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.SliceCipher;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Publish;
import io.kurve.fsprotocol.v1.Unpublish;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
final class EncryptedMountTest {
  private static final String MARKER = "a marker that must stay secret";
  private static final byte[] MARKED = MARKER.repeat(10_000).getBytes(StandardCharsets.US_ASCII);

  @TempDir private Path root;
  @TempDir private Path target;

  private static boolean contains(byte[] bytes, byte[] wanted) {
    return new String(bytes, StandardCharsets.ISO_8859_1)
        .contains(new String(wanted, StandardCharsets.ISO_8859_1));
  }

  /** The first names of the cache's folders in which a file has the bytes. */
  private List<String> placesOf(byte[] wanted) throws IOException {
    List<String> places = new ArrayList<>();
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path file : tree.filter(Files::isRegularFile).toList()) {
        if (contains(Files.readAllBytes(file), wanted)) {
          places.add(root.relativize(file).subpath(0, 2).toString());
        }
      }
    }
    return places.stream().distinct().toList();
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(KurveException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  /** A host whose only write is in the cache and nowhere else. */
  private static TestHost withPendingWrite(TestFileSystem fs, String name) {
    TestHost host = fs.mount(name, CacheMode.BACK, 1L << 30);
    fs.slices.delay = _ -> new CompletableFuture<>();
    host.write(host.create("of-" + name), 100, MARKED);
    return host;
  }

  private static void publish(TestFileSystem fs, String host, long epoch) {
    Publish.Builder publish =
        Publish.newBuilder().setEpoch(epoch).setPublication(Publication.newBuilder().setHost(host));
    assertThat(fs.administer(FileRequest.newBuilder().setPublish(publish)).getErrno()).isZero();
  }

  private void assertSalvaged(Path lost) throws IOException {
    List<SealedLeftovers.Decrypted> files =
        new SealedLeftovers(
                wrapped -> {
                  assertThat(wrapped).isEqualTo(TestFileSystem.WRAPPED_KEY);
                  return TestFileSystem.VOLUME_KEY;
                },
                target)
            .decrypt(lost);

    assertThat(files).hasSize(1);
    assertThat(files.getFirst().damagedSlices()).isZero();
    assertThat(files.getFirst().folder().resolve("1")).hasBinaryContent(MARKED);
    assertThat(files.getFirst().folder().resolve("extents.txt"))
        .content()
        .endsWith("\n1 0 " + MARKED.length + " 100\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ruleS11OnlyAPlainFileSystemLeavesItsContentInCachesAndBuckets(boolean encrypted)
      throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      if (encrypted) {
        fs.encryptedInBucket();
      }
      fs.allowInlineSlices(MIB);
      TestHost writer = fs.mount("writer");
      writer.save("large", MARKED);
      writer.save("inline", Arrays.copyOf(MARKED, 1000));
      TestHost reader = fs.mount("reader");
      assertThat(reader.load("large")).isEqualTo(MARKED);
      assertThat(reader.load("inline")).hasSize(1000);
      withPendingWrite(fs, "lost").mount().abort();
      withPendingWrite(fs, "pending").kill();
      writer.kill();
      reader.kill();

      byte[] marker = MARKER.getBytes(StandardCharsets.US_ASCII);
      assertThat(fs.slices.objects.values())
          .isNotEmpty()
          .allMatch(object -> contains(object, marker) != encrypted);
      if (encrypted) {
        assertThat(placesOf(marker)).isEmpty();
        MountKeys keys = writer.mount().keys().orElseThrow();
        assertThat(placesOf(keys.slices().bytes())).isEmpty();
        assertThat(placesOf(keys.pending().bytes())).isEmpty();
      } else {
        assertThat(placesOf(marker))
            .contains("writer/read", "reader/read", "lost/lost", "pending/mounts");
      }
    }
  }

  @Test
  void aSmallReadFetchesOnePartAndTheCacheServesItAgain() {
    try (TestFileSystem fs = new TestFileSystem(root).encryptedInBucket()) {
      byte[] content = bytes(1, 4 * MIB);
      TestHost writer = fs.mount("a");
      writer.save("f", content);
      TestHost reader = fs.mount("b");
      Open file = reader.open("f", 0);
      byte[] range = Arrays.copyOfRange(content, MIB + 5, MIB + 105);

      assertThat(reader.read(file, MIB + 5, 100)).isEqualTo(range);
      assertThat(reader.read(file, MIB + 5, 100)).isEqualTo(range);
      assertThat(writer.load("f")).isEqualTo(content);

      assertThat(fs.slices.gets).containsExactly(SliceCipher.sealedBytes(CHECKSUM_BYTES));
    }
  }

  @Test
  void ruleS15AnAlteredSwappedOrTruncatedObjectGivesEio() {
    int part = SliceCipher.sealedBytes(CHECKSUM_BYTES);
    List<UnaryOperator<byte[]>> changes =
        List.of(
            object -> {
              object[part + 20] ^= 1;
              return object;
            },
            object -> {
              System.arraycopy(object, 0, object, part, part);
              return object;
            },
            object -> Arrays.copyOf(object, part),
            object -> Arrays.copyOf(object, object.length - 1));
    try (TestFileSystem fs = new TestFileSystem(root).encryptedInBucket()) {
      // Equal parts have equal checksums, so only the cipher can notice the swap.
      byte[] content = new byte[2 * CHECKSUM_BYTES];
      fs.mount("a").save("f", content);
      TestHost reader = fs.mount("b");
      Open file = reader.open("f", 0);

      for (UnaryOperator<byte[]> change : changes) {
        fs.slices.damage = change;
        CompletableFuture<Integer> read =
            inBackground(() -> errno(() -> reader.read(file, CHECKSUM_BYTES, 10)));
        fs.skipUntil("the read's end", read::isDone);
        assertThat(read.join()).isEqualTo(Errno.EIO.number());
      }
      fs.slices.damage = UnaryOperator.identity();
      assertThat(reader.load("f")).isEqualTo(content);
    }
  }

  @Test
  void ruleS15AnAlteredCacheFileIsFetchedAgain() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root).encryptedInBucket()) {
      TestHost host = fs.mount("a");
      host.save("f", MARKED);
      Path cached = Folders.list(host.cache.resolve("read")).getFirst();
      byte[] altered = Files.readAllBytes(cached);
      altered[100] ^= 1;
      Files.write(cached, altered);

      assertThat(host.load("f")).isEqualTo(MARKED);
      assertThat(fs.slices.gets).isNotEmpty();
    }
  }

  @Test
  void ruleS13AMountWithoutKeysIsRefused() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(true)) {
      TestHost host = fs.mount("a");
      MountSettings unaware =
          new MountSettings("old", "files", "a", "boot", CacheMode.THROUGH, Map.of());

      assertFails(ErrorCode.REFUSED, () -> host.mounts().start(unaware, fs.metaserver, fs.slices));

      host.kill();
      assertFails(
          ErrorCode.KEY_UNAVAILABLE,
          () -> host.mounts().resume("a", Optional.empty(), fs.metaserver, fs.slices));
    }
  }

  @Test
  void ruleS8OnlyAPublishedHostGetsKeys() {
    try (TestFileSystem fs = new TestFileSystem(root)) {
      assertFails(
          ErrorCode.KEY_UNAVAILABLE, () -> Stages.await(MountKeys.fetch(fs.metaserver, "a")));
      publish(fs.encrypted(true), "a", 0);

      MountKeys keys = Stages.await(MountKeys.fetch(fs.metaserver, "a"));

      assertThat(keys.slices()).isEqualTo(TestFileSystem.SLICE_KEY);
      assertThat(keys.pending()).isNotEqualTo(TestFileSystem.VOLUME_KEY);
      assertFails(ErrorCode.FENCED, () -> Stages.await(MountKeys.fetch(fs.metaserver, "b")));
    }
  }

  @Test
  void ruleS13ASalvageWithoutKeysDeletesNothingAndSucceedsLater() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(true)) {
      TestHost host = withPendingWrite(fs, "a");
      host.kill();
      fs.slices.delay = _ -> CompletableFuture.completedFuture(true);
      FileMetadata withoutKeys =
          _ ->
              CompletableFuture.failedStage(
                  new KurveException(ErrorCode.KEY_UNAVAILABLE, "sealed", ""));
      FileMetadata withOtherKeys = MountKeys.serve(fs.namespace, TestFileSystem.SLICE_KEY);

      for (FileMetadata metaserver : List.of(withoutKeys, withOtherKeys)) {
        assertFails(
            ErrorCode.KEY_UNAVAILABLE,
            () -> host.mounts().salvage("a", "next", metaserver, fs.slices));
        assertThat(host.mounts().lost()).isEmpty();
      }

      host.reboot();
      assertThat(host.load("of-a")).endsWith(MARKED);
    }
  }

  @Test
  void theDataOfAForcedUnmountCanBeDecrypted() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(true)) {
      TestHost host = withPendingWrite(fs, "a");

      host.mount().abort();

      assertSalvaged(host.mounts().lost().getFirst());
    }
  }

  @Test
  void ruleS13AHostThatGetsNoKeysAnyMoreKeepsItsDataForASalvage() throws IOException {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(true)) {
      publish(fs, "a", 0);
      publish(fs, "idle", 1);
      TestHost host = withPendingWrite(fs, "a");
      TestHost idle = fs.mount("idle");
      host.kill();
      idle.kill();
      fs.administer(FileRequest.newBuilder().setUnpublish(Unpublish.newBuilder().setEpoch(2)));
      assertFails(
          ErrorCode.FENCED,
          () -> host.mounts().salvageUnlessFenced("a", "next", fs.metaserver, fs.slices));

      host.mounts().salvage("a", "next", fs.metaserver, fs.slices);
      idle.mounts().salvage("idle", "next", fs.metaserver, fs.slices);

      assertThat(host.mounts().leftBehind()).isEmpty();
      assertThat(host.mounts().inspect("a").lost()).containsOnlyKeys("files");
      assertSalvaged(host.mounts().lost().getFirst());
      assertThat(idle.mounts().leftBehind()).isEmpty();
      assertThat(idle.mounts().lost()).isEmpty();
    }
  }

  @Test
  void theLimitOfPendingDataCountsWhatSealingAdds() {
    try (TestFileSystem fs = new TestFileSystem(root).encrypted(true)) {
      // Half of the cache may be pending.
      TestHost host = fs.mount("a", CacheMode.BACK, 8L * MIB);
      Open file = host.create("f");
      int length = 0;
      for (; length < 4 * MIB - CHECKSUM_BYTES; length += CHECKSUM_BYTES) {
        host.write(file, length, new byte[CHECKSUM_BYTES]);
      }
      // These 3,000 bytes take 99,000 in the slice's file.
      for (int write = 0; write < 3000; write++) {
        host.write(file, length++, new byte[1]);
      }

      assertThat(host.pendingBytes()).as("the writer has waited for an upload").isLessThan(3000);
      host.close(file);
      fs.skipUntil("the commit", () -> host.pendingBytes() == 0);
      assertThat(fs.mount("b").load("f")).hasSize(length);
    }
  }
}
