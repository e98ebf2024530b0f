package io.kurve.dist.process;

import static io.kurve.dist.process.RandomAclCalls.AT_EMPTY_PATH;
import static io.kurve.dist.process.RandomAclCalls.AT_FDCWD;
import static io.kurve.dist.process.RandomAclCalls.O_CREAT;
import static io.kurve.dist.process.RandomAclCalls.O_RDWR;
import static io.kurve.dist.process.RandomAclCalls.O_TMPFILE;
import static io.kurve.dist.process.RandomAclCalls.octal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.process.Syscall.Output;
import io.kurve.dist.process.Syscall.RandomBytes;
import io.kurve.dist.process.Syscall.Rooted;
import io.kurve.dist.process.Syscall.Slot;
import io.kurve.dist.process.Syscall.Text;
import io.kurve.dist.process.Syscall.Value;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** ACLs, unnamed files and holes on two mounts, compared call by call with a local file system. */
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
@Tag("long")
final class PosixFeaturesIT {
  private static final String NAME = "posix-features";
  private static final int ACL_CALLS = 600;
  private static final int PAGE = 4096;
  private static final Value CLONE_FS = new Value("CLONE_FS", 0x200);
  private static final Value O_EXCL = new Value("O_EXCL", 0200);
  private static final Value SEEK_DATA = new Value("SEEK_DATA", 3);
  private static final Value SEEK_HOLE = new Value("SEEK_HOLE", 4);
  private static final Value PUNCH_HOLE = new Value("KEEP_SIZE|PUNCH_HOLE", 3);
  private static final Slot SPARSE = new Slot(1);
  private static final Slot UNNAMED = new Slot(2);
  private static final Slot NEVER_NAMED = new Slot(3);

  private final TestPlayground playground;
  private final List<String> history = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);

  PosixFeaturesIT(TestPlayground playground) {
    this.playground = playground;
  }

  @Test
  void f30AclsUnnamedFilesAndHolesBehaveAsOnExt4AcrossAKillOfTheVolumeHost(@TempDir Path folder)
      throws Exception {
    playground.upAgain();
    playground.json("fs", "create", NAME, "--size", "64MiB");
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path local = Files.createDirectory(folder.resolve("local"));
    List<Path> mounts = new ArrayList<>();
    // The thread gets a umask of its own, and ends with the test.
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      for (String name : List.of("a", "b")) {
        Path mount = Files.createDirectory(folder.resolve(name));
        playground.json("fs", "mount", NAME, mount.toString());
        mounts.add(mount);
      }
      thread.submit(() -> compare(mounts, local)).get();
    } finally {
      for (Path mount : mounts) {
        playground.json("fs", "unmount", mount.toString());
      }
    }
    assertThat(history)
        .anyMatch(line -> line.contains("setxattr") && line.endsWith("= 0"))
        .anyMatch(line -> line.contains("openat") && line.endsWith("EACCES"))
        .anyMatch(line -> line.contains("SEEK_DATA") && line.endsWith("ENXIO"));
    assertThat(playground.json("fs", "check", NAME, "--data").get("slices").asLong()).isPositive();
    playground.json("fs", "delete", NAME, "--retention", "0");
  }

  private boolean compare(List<Path> mounts, Path local) throws Exception {
    try (SyscallRunner process = new SyscallRunner(local);
        ComparedMount a = new ComparedMount("a", mounts.getFirst(), local, history);
        ComparedMount b = new ComparedMount("b", mounts.getLast(), local, history)) {
      assertThat(process.run(Syscall.of("unshare", CLONE_FS))).isEqualTo("0");
      RandomAclCalls acls = new RandomAclCalls(List.of(a, b), 1, process);
      repeat(acls::next);
      assertThat(a.open(SPARSE, AT_FDCWD, new Rooted("sparse"), O_CREAT.or(O_RDWR), octal(0644)))
          .isTrue();
      changeAndSeek(a);
      openUnnamed(a, UNNAMED, O_TMPFILE.or(O_RDWR));
      openUnnamed(a, NEVER_NAMED, O_TMPFILE.or(O_RDWR).or(O_EXCL));

      playground.kill9("host-1");

      changeAndSeek(a);
      a.call("fsync", SPARSE);
      assertThat(b.open(SPARSE, AT_FDCWD, new Rooted("sparse"), O_RDWR)).isTrue();
      for (int count = 0; count < 50; count++) {
        seek(b);
      }
      linkUnnamed(a, b);
      repeat(acls::next);
      return true;
    } catch (AssertionError mismatch) {
      history
          .subList(Math.max(0, history.size() - 40), history.size())
          .forEach(System.out::println);
      throw mismatch;
    }
  }

  private static void repeat(Runnable call) {
    for (int count = 0; count < ACL_CALLS; count++) {
      call.run();
    }
  }

  /** Changes whole pages, because a file system may report data where a page is partly zeroed. */
  private void changeAndSeek(ComparedMount mount) {
    for (int count = 0; count < 60; count++) {
      Value offset = Value.of(pageOffset());
      int length = PAGE * (1 + random.nextInt(3));
      switch (random.nextInt(8)) {
        case 0 -> mount.call("fallocate", SPARSE, PUNCH_HOLE, offset, Value.of(length));
        case 1 -> mount.call("fsync", SPARSE);
        default ->
            mount.call("pwrite", SPARSE, new RandomBytes(count, length), Value.of(length), offset);
      }
      seek(mount);
      seek(mount);
    }
  }

  private void seek(ComparedMount mount) {
    Value offset = Value.of(pageOffset() + random.nextInt(3));
    mount.call("lseek", SPARSE, offset, SEEK_DATA);
    mount.call("lseek", SPARSE, offset, SEEK_HOLE);
  }

  /** Close to the boundary of a block or of a chunk. */
  private long pageOffset() {
    long boundary = List.of(4L << 20, 8L << 20, 64L << 20, 1L << 30).get(random.nextInt(4));
    return boundary + (long) PAGE * random.nextInt(-12, 12);
  }

  private static void openUnnamed(ComparedMount mount, Slot slot, Value flags) {
    assertThat(mount.open(slot, AT_FDCWD, new Rooted(""), flags, octal(0666))).isTrue();
    mount.call("write", slot, new RandomBytes(7, 10_000), Value.of(10_000));
    mount.call("statx", slot, new Text(""), AT_EMPTY_PATH, Value.of(0x7ff), Output.STATX);
  }

  private static void linkUnnamed(ComparedMount maker, ComparedMount reader) {
    Rooted name = new Rooted("named");
    maker.call("linkat", NEVER_NAMED, new Text(""), AT_FDCWD, name, AT_EMPTY_PATH);
    maker.call("pread", NEVER_NAMED, Output.BYTES, Value.of(20_000), Value.of(0));
    maker.call("linkat", UNNAMED, new Text(""), AT_FDCWD, name, AT_EMPTY_PATH);
    RandomAclCalls.stat(reader, name);
    assertThat(reader.open(UNNAMED, AT_FDCWD, name, O_RDWR)).isTrue();
    reader.call("read", UNNAMED, Output.BYTES, Value.of(20_000));
  }
}
