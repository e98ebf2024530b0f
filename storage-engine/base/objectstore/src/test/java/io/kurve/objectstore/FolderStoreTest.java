package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FolderStoreTest {
  private final Path folder;
  private final Path root;
  @AutoClose private final FolderStore store;

  FolderStoreTest(@TempDir Path folder) throws IOException {
    this.folder = folder;
    this.root = Files.createDirectory(folder.resolve("r"));
    this.store = new FolderStore(folder, "r/");
  }

  private static void assertFails(ErrorCode code, CompletionStage<?> request) {
    assertThatThrownBy(() -> await(request))
        .isInstanceOfSatisfying(
            KurveException.class, failure -> assertThat(failure.code()).isEqualTo(code));
  }

  @Test
  void listingsEqualThoseOfABucket() {
    InMemoryObjectStore bucket = new InMemoryObjectStore();
    List<String> keys = List.of("r/db/1/a", "r/db/1.x", "r/db-2/a", "r/db.3/a", "r/db0/a", "r/e");
    for (String key : keys) {
      await(store.put(key, ByteBuffer.allocate(key.length())));
      await(bucket.put(key, ByteBuffer.allocate(key.length())));
    }

    for (String prefix : List.of("", "r/", "r/db", "r/db/", "r/db/1", "r/none/")) {
      for (String after : Stream.concat(keys.stream(), Stream.of("", "r/db/~")).toList()) {
        assertThat(await(store.inspect(prefix, after, 3)))
            .isEqualTo(await(bucket.inspect(prefix, after, 3)));
      }
    }
  }

  @Test
  void r12OnlyWholeObjectsAreVisible() throws IOException {
    byte[] content = new byte[(3 << 20) + 1];
    new Random(1).nextBytes(content);
    CompletableFuture<Void> put =
        store.put("r/a/b", ByteBuffer.wrap(content)).toCompletableFuture();
    while (!put.isDone()) {
      assertThat(await(store.inspect("r/", "", 9)))
          .allMatch(file -> file.sizeBytes() == content.length);
    }
    Path killed = Files.writeString(root.resolve(".uploads/" + UUID.randomUUID()), "half");

    assertThat(await(store.list("r/", "", 9))).containsExactly("r/a/b");
    assertThat(await(store.get("r/a/b", 5, Integer.MAX_VALUE)))
        .isEqualTo(ByteBuffer.wrap(content).position(5));
    await(store.deleteOldUploads(Instant.now()));
    assertThat(killed).exists();
    await(store.deleteOldUploads(Instant.now().plus(Duration.ofDays(2))));
    assertThat(killed).doesNotExist();
    assertFails(ErrorCode.NOT_FOUND, store.get("r/a/c", 0, 1));
    assertFails(ErrorCode.INVALID_ARGUMENT, store.delete("r/../outside"));
  }

  @Test
  void r12AMissingRootIsAnErrorAndIsNotCreated() throws IOException {
    await(store.put("r/a/b", ByteBuffer.allocate(1)));
    Files.move(root, folder.resolve("unmounted"));

    assertFails(ErrorCode.REFUSED, store.list("r/a/", "", 1));
    assertFails(ErrorCode.REFUSED, store.get("r/a/b", 0, 1));
    assertFails(ErrorCode.REFUSED, store.delete("r/a/b"));
    assertFails(ErrorCode.REFUSED, store.put("r/c/d", ByteBuffer.allocate(1)));
    assertThat(root).doesNotExist();
  }

  @Test
  void r12AnUnstableOrFailedReadingIsNoListing() {
    Iterator<Set<String>> readings =
        List.<Set<String>>of(Set.of(), Set.of("new"), Set.of("new")).iterator();
    try (FolderStore changing = new FolderStore(folder, "r/", _ -> readings.next());
        FolderStore failing =
            new FolderStore(
                folder,
                "r/",
                _ -> {
                  throw new IOException("Stale file handle");
                })) {
      assertThat(await(changing.list("r/", "", 9))).containsExactly("r/new");
      assertFails(ErrorCode.UNAVAILABLE, failing.list("r/", "", 9));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".uploads", "a"})
  void foreignEntriesAreNeitherReadNorDeleted(String place) throws IOException {
    await(store.put("r/a/b", ByteBuffer.allocate(1)));
    List<Path> foreign = new ArrayList<>();
    for (String name :
        List.of("@eaDir/x", "#recycle/x", "lost+found/x", ".snapshot/x", "Thumbs.db")) {
      Path file = root.resolve(place).resolve(name);
      Files.createDirectories(file.resolveSibling(""));
      foreign.add(Files.createFile(file));
    }
    foreign.add(Files.createSymbolicLink(root.resolve(place).resolve("up"), folder));

    await(store.deleteOldUploads(Instant.now().plus(Duration.ofDays(2))));

    assertThat(await(store.list("r/", "", 99))).containsExactly("r/a/b");
    assertThat(foreign).allMatch(Files::exists);
  }

  @Test
  void aDirectoryThatWasMovedAndLinkedIsStillListed() throws IOException {
    await(store.put("r/a/b/c", ByteBuffer.allocate(1)));
    Path moved = Files.move(root.resolve("a/b"), root.resolve("disk2"));
    Files.createSymbolicLink(root.resolve("a/b"), moved);
    Files.createSymbolicLink(moved.resolve("back"), root.resolve("a"));

    assertThat(await(store.list("r/a/", "", 99))).containsExactly("r/a/b/c");
  }

  @Test
  void theCleanupOfTheRootDeletesOnlyTheStoresTemporaryEntries() throws IOException {
    Path foreign = Files.createFile(root.resolve(UUID.randomUUID().toString()));
    Files.createFile(root.resolve(".upload-" + UUID.randomUUID()));
    Files.createDirectory(root.resolve(".upload-" + UUID.randomUUID()));

    await(store.deleteOldUploads(Instant.now().plus(Duration.ofDays(2))));

    assertThat(root.toFile().listFiles()).containsExactly(foreign.toFile());
  }

  @Test
  void aLoopOfLinksOrAChangingForeignFileFailsNoListing() throws IOException {
    Files.createSymbolicLink(root.resolve("loop"), Path.of("loop"));
    try (FolderStore busy =
        new FolderStore(folder, "r/", _ -> Set.of("b", "loop", ".nfs" + UUID.randomUUID()))) {
      assertThat(await(busy.list("r/", "", 9))).contains("r/b");
    }
  }

  @Test
  void filesAndDirectoriesGetTheRootsPermissions() throws IOException {
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxrwx---"));

    await(store.put("r/a/b", ByteBuffer.allocate(1)));

    assertThat(Files.getPosixFilePermissions(root.resolve("a")))
        .isEqualTo(Files.getPosixFilePermissions(root));
    assertThat(Files.getPosixFilePermissions(root.resolve("a/b")))
        .isEqualTo(PosixFilePermissions.fromString("rw-rw----"));
  }
}
