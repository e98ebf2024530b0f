package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.object.Bucket;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots, clones and rollback of a file system that two hosts write to. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
class FileSystemSnapshotIT {
  /** A writer deletes its older files, so that only snapshots keep their data. */
  private static final int KEPT_FILES = 8;

  private Path folder;
  private S3TestServer server;
  private String url;
  private S3ObjectStore bucket;
  private TestPlayground playground;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    folder = temporary;
    server = S3TestServer.start(folder);
    url = server.createBucket("data");
    bucket = new S3ObjectStore(Bucket.parse(url), S3TestServer.KEYS);
    playground =
        TestPlayground.upWithVariables(
            folder, S3TestServer.KEYS, "--size", "64MiB", "--disk-size", "2GiB", "--hosts", "2");
  }

  @AfterAll
  void stop() throws Exception {
    try (S3TestServer _ = server;
        S3ObjectStore _ = bucket) {
      playground.close();
    }
  }

  @Test
  void f24OnVolumesASnapshotShowsOneInstantWithAllEarlierWrites() throws Exception {
    playground.json("fs", "create", "plain", "--size", "64MiB");
    snapshotCloneAndRollBack("plain");
  }

  @Test
  void f24InS3ASnapshotShowsOneInstantWithAllEarlierWrites() throws Exception {
    playground.json("fs", "create", "objects", "--size", "64MiB", "--s3", url);
    snapshotCloneAndRollBack("objects");
    Deadline.await(
        "the bucket is empty",
        () -> bucket.list("", "", 10).toCompletableFuture().join().isEmpty());
  }

  @Test
  void aCloneOfACloneOutlivesItsAncestorsAndTheirMetaserver() throws Exception {
    playground.json("fs", "create", "first", "--size", "64MiB", "--s3", url);
    Path first = mount("first", "host-1");
    Files.write(first.resolve("oldest"), content(1));
    playground.json("fs", "snapshot", "create", "first@cut");
    Files.write(first.resolve("oldest"), content(2));
    Deadline.await(
        "the overwritten slice is held",
        () -> playground.json("fs", "info", "first").path("held_bytes").asLong() == 50_000);
    playground.json("fs", "create", "second", "--from", "first@cut");
    Path second = mount("second", "host-1");
    Files.write(second.resolve("younger"), content(4));
    playground.json("fs", "snapshot", "create", "second@cut");
    Files.delete(second.resolve("oldest"));
    playground.kill9("metaserver-1");
    playground.upAgain();
    playground.json("fs", "create", "third", "--from", "second@cut");
    // The mount learns the ancestors now, and reads the oldest file only when they are gone.
    Path third = mount("third", "host-2");
    Files.write(third.resolve("own"), content(5));
    assertThat(third.resolve("younger")).hasBinaryContent(content(4));
    unmount(first);
    unmount(second);

    playground.json("fs", "flatten", "third");
    for (String name : List.of("second", "first")) {
      playground.json("fs", "delete", name);
      playground.json("fs", "snapshot", "delete", name + "@cut");
    }
    Deadline.await("only one prefix is left", () -> prefixes() == 1);

    assertThat(third.resolve("oldest")).hasBinaryContent(content(1));
    playground.json("fs", "check", "third");
    unmount(third);
    playground.json("fs", "delete", "third");
    Deadline.await("no prefix is left", () -> prefixes() == 0);
  }

  @Test
  void f28TheFirstPointAfterARollbackReleasesTheReplacedFileSystems() throws Exception {
    playground.json("fs", "create", "twice", "--size", "64MiB", "--s3", url);
    Path path = mount("twice", "host-1");
    Files.write(path.resolve("file"), content(1));
    unmount(path);
    playground.json("fs", "snapshot", "create", "twice@cut");
    playground.json("fs", "rollback", "twice@cut");
    playground.json("fs", "recovery-point", "create", "twice");
    playground.json("fs", "rollback", "twice@cut");
    assertImportHasFile("before");

    playground.json("fs", "recovery-point", "create", "twice");
    playground.json("fs", "snapshot", "delete", "twice@cut");
    Deadline.await("only one prefix is left", () -> prefixes() == 1);
    assertImportHasFile("after");
    playground.json("fs", "delete", "twice");
    Deadline.await("no prefix is left", () -> prefixes() == 0);
  }

  private void assertImportHasFile(String name) throws Exception {
    playground.json("fs", "import", "twice", "--s3", url, "--as", name);
    playground.json("fs", "check", name, "--data");
    Path path = mount(name, "host-2");
    assertThat(path.resolve("file")).hasBinaryContent(content(1));
    unmount(path);
    playground.json("fs", "delete", name);
  }

  private void snapshotCloneAndRollBack(String name) throws Exception {
    String snapshot = name + "@cut";
    String clone = name + "-clone";
    assertThat(playground.json("fs", "upgrade", name).get("format").asInt()).isEqualTo(3);
    playground.assertRefused(3, "no pin 7", "fs", "snapshot", "release-pin", name, "7");
    List<Path> mounts = List.of(mount(name, "host-1"), mount(name, "host-2"));
    Writer left = new Writer("left", mounts);
    Writer right = new Writer("right", mounts.reversed());
    List<Integer> before;
    List<Integer> after;
    try (left;
        right) {
      awaitProgress(left, right);
      before = List.of(left.done, right.done);
      playground.json("fs", "snapshot", "create", snapshot);
      after = List.of(left.done, right.done);
      awaitProgress(left, right);
    }
    playground.assertRefused(5, "is mounted on", "fs", "rollback", snapshot);
    for (Path mount : mounts) {
      unmount(mount);
    }

    assertThat(playground.json("fs", "create", clone, "--from", snapshot).get("origin").asText())
        .isEqualTo(snapshot);
    Path copy = mount(clone, "host-2");
    List<Map<Integer, ByteBuffer>> cut = read(copy);
    for (int writer = 0; writer < 2; writer++) {
      assertOneInstant(cut.get(writer), before.get(writer), after.get(writer));
    }
    Files.write(copy.resolve("own"), content(1));
    unmount(copy);

    playground.json("fs", "rollback", snapshot);
    Path back = mount(name, "host-1");
    assertThat(read(back)).isEqualTo(cut);
    assertThat(back.resolve("own")).doesNotExist();
    Files.write(back.resolve("own"), content(2));
    unmount(back);
    playground.json("fs", "check", name);
    assertThat(playground.json("fs", "snapshot", "list", name).findValuesAsText("name"))
        .containsExactly("cut");

    playground.json("fs", "flatten", clone);
    playground.json("fs", "delete", name);
    playground.json("fs", "snapshot", "delete", snapshot);
    Deadline.await(
        "only the clone is left",
        () -> playground.json("fs", "list").get("file_systems").size() == 1 && prefixes() <= 1);
    // The other host has none of the clone's data in its cache.
    copy = mount(clone, "host-1");
    assertThat(read(copy)).isEqualTo(cut);
    assertThat(copy.resolve("own")).hasBinaryContent(content(1));
    unmount(copy);
    playground.json("fs", "check", clone);
    playground.json("fs", "delete", clone);
  }

  /** The number of file systems that have objects. */
  private long prefixes() {
    return bucket.list("", "", 1000).toCompletableFuture().join().stream()
        .filter(key -> key.endsWith("/owner"))
        .count();
  }

  /** The newest file may be incomplete, and the oldest may be about to be deleted. */
  private static void assertOneInstant(Map<Integer, ByteBuffer> files, int before, int after) {
    int newest = Collections.max(files.keySet());
    assertThat(newest).isBetween(before, after + 1);
    assertThat(files.size()).isBetween(KEPT_FILES, KEPT_FILES + 1);
    assertThat(Collections.min(files.keySet())).isEqualTo(newest - files.size() + 1);
    files.forEach((number, found) -> {
      byte[] written = content(number);
      boolean unfinished = number == newest && newest > before && files.size() > KEPT_FILES;
      assertThat(found)
          .as("file %d", number)
          .isEqualTo(ByteBuffer.wrap(written, 0, unfinished ? found.remaining() : written.length));
    });
  }

  private static List<Map<Integer, ByteBuffer>> read(Path mount) throws IOException {
    List<Map<Integer, ByteBuffer>> all = new ArrayList<>();
    for (String writer : List.of("left", "right")) {
      all.add(new TreeMap<>());
      try (DirectoryStream<Path> files = Files.newDirectoryStream(mount.resolve(writer))) {
        for (Path file : files) {
          all.getLast()
              .put(
                  Integer.parseInt(file.getFileName().toString()),
                  ByteBuffer.wrap(Files.readAllBytes(file)));
        }
      }
    }
    return all;
  }

  /** Small files and larger ones, which are stored in different ways. */
  private static byte[] content(int number) {
    byte[] content = new byte[number % 3 == 0 ? 2_000 : 50_000];
    new Random(number).nextBytes(content);
    return content;
  }

  private static void awaitProgress(Writer... writers) throws Exception {
    for (Writer writer : writers) {
      int goal = writer.done + 2 * KEPT_FILES;
      Deadline.await(
          "file " + goal + " is written", () -> writer.done >= goal || writer.task.isDone());
    }
  }

  private Path mount(String name, String host) throws Exception {
    Path path = folder.resolve(name + "-" + host);
    playground.json("fs", "mount", name, path.toString(), "--host", host);
    return path;
  }

  private void unmount(Path path) throws Exception {
    playground.json("fs", "unmount", path.toString());
  }

  /** Writes numbered files through the mounts in turn, so that a cut must span both hosts. */
  private static final class Writer implements AutoCloseable {
    final FutureTask<Integer> task;
    volatile int done;
    private volatile boolean stopped;

    Writer(String name, List<Path> mounts) {
      task = new FutureTask<>(() -> write(name, mounts));
      Thread.ofPlatform().daemon().start(task);
    }

    private int write(String name, List<Path> mounts) throws IOException {
      Files.createDirectory(mounts.getFirst().resolve(name));
      for (int number = 1; !stopped; number++) {
        Path own = mounts.get(number % 2).resolve(name);
        Files.write(own.resolve("" + number), content(number));
        if (number > KEPT_FILES) {
          Files.delete(own.resolve("" + (number - KEPT_FILES)));
        }
        done = number;
      }
      return done;
    }

    @Override
    public void close() throws ExecutionException, InterruptedException, TimeoutException {
      stopped = true;
      assertThat(task.get(1, TimeUnit.MINUTES)).isPositive();
    }
  }
}
