package io.kurve.dist.process;

import static io.kurve.dist.process.RandomAclCalls.AT_EMPTY_PATH;
import static io.kurve.dist.process.RandomAclCalls.AT_FDCWD;
import static io.kurve.dist.process.RandomAclCalls.O_CREAT;
import static io.kurve.dist.process.RandomAclCalls.O_RDWR;
import static io.kurve.dist.process.RandomAclCalls.O_TMPFILE;
import static io.kurve.dist.process.RandomAclCalls.octal;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.dist.process.Syscall.Output;
import io.kurve.dist.process.Syscall.Pointer;
import io.kurve.dist.process.Syscall.RandomBytes;
import io.kurve.dist.process.Syscall.Rooted;
import io.kurve.dist.process.Syscall.Slot;
import io.kurve.dist.process.Syscall.Text;
import io.kurve.dist.process.Syscall.Value;
import java.lang.foreign.Arena;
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
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rarer system calls on real mounts. Each behaves as on a local file system, or is refused as
 * docs/reference/conformance.md says.
 */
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
  private static final Slot FILE = new Slot(4);
  private static final Slot ROOT = new Slot(5);
  private static final Value ZERO = Value.of(0);
  private static final int MAX_HANDLE_BYTES = 128;

  /**
   * Changes an overlay whose upper layer is in $1, and lists it in two mounts. $2 is for the rest.
   */
  private static final String OVERLAY =
      """
      mkdir -p "$1"/{upper,work} "$2"/{merged,lower/{kept,moved,replaced}}
      cd "$2/lower"
      for name in a b c d e {kept,moved,replaced}/f; do echo "$name" >"$name"; done
      ln -s a link
      change() {
        echo more >>a; chmod 600 b; mv b b2; mv c kept/f; rm d; ln e e2; chown -h 7 link
        mv moved kept/; rm -r replaced; mkdir replaced; echo new >new; mv new b
      }
      for step in change true; do (
        mount -t overlay -o "lowerdir=$2/lower,upperdir=$1/upper,workdir=$1/work,OPTIONS" overlay "$2/merged"
        trap 'cd /; umount "$2/merged"' EXIT
        set -o pipefail; cd "$2/merged"; $step
        find . -printf '%p %y %m %U\\n' | sort; grep -r . | sort
      ) done
      """;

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

  @Test
  void anotherUsersShortAppendDropsTheSetIdBits(@TempDir Path folder) throws Throwable {
    onMount(
        "set-id",
        folder,
        mount ->
            assertThat(
                    script(
                        """
                        cd "$1"; echo first >f; chmod 6777 f
                        exec 3>>f; echo second >&3; stat -c %a f
                        setpriv --reuid 65534 --regid 65534 --clear-groups echo third >&3
                        stat -c %a f; cat f
                        """,
                        mount))
                .containsSubsequence("6777\n777\n", "first\nsecond\nthird"));
  }

  @Test
  void aRangeFromPosixFallocateIsWritableInAFullFileSystem(@TempDir Path folder) throws Throwable {
    onMount(
        "reserved",
        folder,
        mount ->
            script(
                """
                cd "$1"; export LC_ALL=C
                fallocate --posix --length 12MiB reserved
                dd if=/dev/zero of=rest bs=64K 2>&1 | grep 'No space left'
                head -c 12MiB /dev/urandom >"$2/data"
                dd if="$2/data" of=reserved bs=1M conv=notrunc,fsync
                cmp "$2/data" reserved
                """,
                mount,
                folder));
  }

  @Test
  void anOverlayWorksOnTheMountAsOnExt4(@TempDir Path folder) throws Throwable {
    onMount(
        "overlay",
        folder,
        mount -> {
          for (String options : List.of("index=off", "index=on", "metacopy=on", "userxattr")) {
            String lines = OVERLAY.replace("OPTIONS", options);
            Path local = Files.createTempDirectory(folder, "local");
            assertThat(
                    script(
                        lines, Files.createTempDirectory(mount, "layer"), local.resolve("other")))
                .as(options)
                .contains("a:more")
                .isEqualTo(script(lines, local, local));
          }
        });
  }

  @Test
  void callsThatCannotBeHonouredAreRefused(@TempDir Path folder) throws Throwable {
    onMount(
        "refusals",
        folder,
        mount -> {
          Path file = Files.writeString(mount.resolve("f"), "kept");
          try (SyscallRunner process = new SyscallRunner(mount)) {
            process.open(FILE, Syscall.of("openat", AT_FDCWD, new Rooted("f"), O_RDWR));
            for (int mode : new int[] {0, 0x01, 0x08, 0x10, 0x11, 0x20, 0x40}) {
              assertThat(
                      process.run(
                          Syscall.of("fallocate", FILE, Value.of(mode), ZERO, Value.of(PAGE))))
                  .as("mode %x", mode)
                  .isEqualTo("EOPNOTSUPP");
            }
            assertThat(process.run(Syscall.of("fallocate", FILE, ZERO, ZERO, Value.of(1 << 30))))
                .isEqualTo("ENOSPC");
            assertThat(
                    process.run(Syscall.of("ioctl", FILE, new Value("FICLONE", 0x40049409), FILE)))
                .isEqualTo("EOPNOTSUPP");
            assertThat(
                    process.run(
                        Syscall.of(
                            "ioctl",
                            FILE,
                            new Value("FS_IOC_SETFLAGS", 0x40086602),
                            Output.IGNORED)))
                .isIn("ENOTTY", "EOPNOTSUPP");
          }
          assertThat(file).hasContent("kept");
        });
  }

  @Test
  void fileHandlesOutliveTheKernelsCaches(@TempDir Path folder) throws Throwable {
    onMount(
        "handles",
        folder,
        mount -> {
          script("cd \"$1\"; mkdir -p a/b/c; echo kept >a/file; touch gone", mount);
          try (SyscallRunner process = new SyscallRunner(mount);
              Arena arena = Arena.ofConfined()) {
            process.open(ROOT, Syscall.of("openat", AT_FDCWD, new Rooted(""), ZERO));
            Syscall file = openingByHandle(process, arena, "a/file");
            Syscall directory = openingByHandle(process, arena, "a/b/c");
            Syscall gone = openingByHandle(process, arena, "gone");
            // A remount drops the unused names and inodes of this file system alone.
            script("cd \"$1\"; mv a/b moved; rm gone; mount -i -o remount \"$1\"", mount);

            assertThat(process.open(FILE, gone)).isEqualTo("ESTALE");
            assertThat(process.open(FILE, file)).startsWith("fd");
            assertThat(process.pathOf(FILE)).hasContent("kept");
            process.close(FILE);
            assertThat(process.open(FILE, directory)).startsWith("fd");
            assertThat(Files.readSymbolicLink(process.pathOf(FILE)))
                .isEqualTo(mount.resolve("moved/c"));
          }
        });
  }

  private static Syscall openingByHandle(SyscallRunner process, Arena arena, String path) {
    Pointer handle =
        new Pointer(arena.allocate(2 * Integer.BYTES + MAX_HANDLE_BYTES, Integer.BYTES));
    handle.memory().set(JAVA_INT, 0, MAX_HANDLE_BYTES);
    assertThat(
            process.run(
                Syscall.of(
                    "name_to_handle_at", ROOT, new Text(path), handle, Output.IGNORED, ZERO)))
        .isEqualTo("0");
    return Syscall.of("open_by_handle_at", ROOT, handle, ZERO);
  }

  /** Runs the test on a new file system of 16 MiB, which must be consistent afterwards. */
  private void onMount(String name, Path folder, ThrowingConsumer<Path> test) throws Throwable {
    playground.upAgain();
    playground.json("fs", "create", name, "--size", "16MiB");
    Path mount = folder.resolve("mount");
    playground.json("fs", "mount", name, mount.toString());
    try {
      test.accept(mount);
    } finally {
      playground.json("fs", "unmount", mount.toString());
    }
    playground.json("fs", "check", name);
    playground.json("fs", "delete", name, "--retention", "0");
  }

  private static String script(String lines, Path... paths) throws Exception {
    return Shell.await(Shell.script(lines, paths)).ok().out();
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
