package io.kurve.dist.process;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.kurve.dist.process.Syscall.Argument;
import io.kurve.dist.process.Syscall.Output;
import io.kurve.dist.process.Syscall.RandomBytes;
import io.kurve.dist.process.Syscall.Rooted;
import io.kurve.dist.process.Syscall.Slot;
import io.kurve.dist.process.Syscall.Struct;
import io.kurve.dist.process.Syscall.Text;
import io.kurve.dist.process.Syscall.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One host's seeded calls on paths, and on the files and folders that the host keeps open. */
final class RandomFileCalls {
  /** The file that the hosts lock. It is used like the other open files, but never synced. */
  static final Slot LOCKED = new Slot(0);

  private static final List<Slot> FILES = IntStream.range(1, 5).mapToObj(Slot::new).toList();
  private static final List<Slot> FOLDERS = List.of(new Slot(5), new Slot(6));
  private static final Slot TEMPORARY = new Slot(7);

  private static final int BLOCK_BYTES = 4 << 20;
  private static final boolean ARM = "aarch64".equals(System.getProperty("os.arch"));
  private static final Value ZERO = Value.of(0);
  private static final Value BUFFER_SIZE = new Value("size", SyscallRunner.BUFFER_BYTES);
  private static final Value AT_FDCWD = new Value("AT_FDCWD", -100);
  private static final Value AT_SYMLINK_NOFOLLOW = new Value("AT_SYMLINK_NOFOLLOW", 0x100);
  private static final Value AT_REMOVEDIR = new Value("AT_REMOVEDIR", 0x200);
  private static final Value AT_SYMLINK_FOLLOW = new Value("AT_SYMLINK_FOLLOW", 0x400);
  private static final Value AT_EMPTY_PATH = new Value("AT_EMPTY_PATH", 0x1000);
  private static final Value O_RDONLY = new Value("O_RDONLY", 0);
  private static final Value O_WRONLY = new Value("O_WRONLY", 1);
  private static final Value O_RDWR = new Value("O_RDWR", 2);
  private static final Value O_CREAT = new Value("O_CREAT", 0100);
  private static final Value O_EXCL = new Value("O_EXCL", 0200);
  private static final Value O_TRUNC = new Value("O_TRUNC", 01000);
  private static final Value O_APPEND = new Value("O_APPEND", 02000);
  private static final Value O_DIRECTORY = new Value("O_DIRECTORY", ARM ? 040000 : 0200000);
  private static final Value O_NOFOLLOW = new Value("O_NOFOLLOW", ARM ? 0100000 : 0400000);
  private static final Value RENAME_NOREPLACE = new Value("RENAME_NOREPLACE", 1);
  private static final Value RENAME_EXCHANGE = new Value("RENAME_EXCHANGE", 2);
  private static final Value S_IFREG = new Value("S_IFREG", 0100000);
  private static final Value S_IFSOCK = new Value("S_IFSOCK", 0140000);
  private static final Value SEEK_SET = new Value("SEEK_SET", 0);
  private static final Value SEEK_CUR = new Value("SEEK_CUR", 1);
  private static final Value SEEK_END = new Value("SEEK_END", 2);
  private static final Value STATX_BASIC_STATS = new Value("STATX_BASIC_STATS", 0x7ff);
  private static final Value X_OK = new Value("X_OK", 1);
  private static final Value XATTR_CREATE = new Value("XATTR_CREATE", 1);
  private static final Value XATTR_REPLACE = new Value("XATTR_REPLACE", 2);

  /** The first two arguments of a call such as openat. */
  private record At(Argument folder, Argument path) {}

  private final ComparedMount mount;
  private final Random random;
  private final RandomPaths paths;
  private final Set<Slot> written = new LinkedHashSet<>();
  private final Set<Slot> appending = new LinkedHashSet<>();

  RandomFileCalls(ComparedMount mount, Random random, RandomPaths paths) {
    this.mount = mount;
    this.random = random;
    this.paths = paths;
    open(LOCKED, new At(AT_FDCWD, new Rooted("lock")), O_RDWR.or(O_CREAT).or(rarely(O_APPEND)));
  }

  /** Makes a few calls, and syncs the files that they wrote to. */
  void takeTurn() {
    for (int left = random.nextInt(1, 12); left > 0; left--) {
      switch (random.nextInt(13)) {
        case 0, 1, 2 -> changeName(at());
        case 3 -> changeAttributes(at());
        case 4 -> useXattr();
        case 5, 6 -> inspect(at());
        case 7 -> reopen(oneOf(FILES), openFlags());
        case 8 -> openUseAndClose();
        case 9 -> useFolder(oneOf(FOLDERS));
        default ->
            useFile(
                oneOf(
                    Stream.concat(Stream.of(LOCKED), FILES.stream())
                        .filter(mount::isOpen)
                        .toList()));
      }
    }
    for (Slot slot : written) {
      if (!slot.equals(LOCKED) && mount.isOpen(slot)) {
        mount.call(oneOf(List.of("fsync", "fdatasync")), slot);
      }
    }
    written.clear();
  }

  /** Compares everything in the tree, to find a change that went to the wrong file. */
  void readTree(Path local) throws IOException {
    try (Stream<Path> tree = Files.walk(local)) {
      for (Path file : tree.sorted().toList()) {
        Rooted path = new Rooted(local.relativize(file).toString());
        mount.call("statx", AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, Output.STATX);
        mount.call("llistxattr", path, Output.XATTR_NAMES, BUFFER_SIZE);
        // Closing another descriptor of the locked file would release an fcntl lock.
        if (file.endsWith("lock")) {
          readAll(LOCKED);
        } else if (Files.isRegularFile(file, NOFOLLOW_LINKS)
            || Files.isDirectory(file, NOFOLLOW_LINKS)) {
          openAndReadAll(new At(AT_FDCWD, path));
        }
      }
    }
  }

  private void changeName(At at) {
    switch (random.nextInt(18)) {
      case 0, 1, 2, 3 -> mount.call("mkdirat", at.folder(), at.path(), mode());
      case 4, 5 -> mount.call("symlinkat", new Text(paths.linkTarget()), at.folder(), at.path());
      case 6 ->
          mount.call(
              "mknodat",
              at.folder(),
              at.path(),
              oneOf(List.of(S_IFREG, S_IFSOCK)).or(mode()),
              ZERO);
      case 7, 8, 9 -> mount.call("unlinkat", at.folder(), at.path(), ZERO);
      case 10 -> mount.call("unlinkat", at.folder(), at.path(), AT_REMOVEDIR);
      case 11, 12 -> callWithTarget("linkat", at, rarely(AT_SYMLINK_FOLLOW));
      default ->
          callWithTarget(
              "renameat2", at, oneOf(List.of(ZERO, ZERO, RENAME_NOREPLACE, RENAME_EXCHANGE)));
    }
  }

  private void callWithTarget(String function, At from, Value flags) {
    At to = at();
    mount.call(function, from.folder(), from.path(), to.folder(), to.path(), flags);
  }

  private void changeAttributes(At at) {
    Value flags = rarely(AT_SYMLINK_NOFOLLOW);
    switch (random.nextInt(4)) {
      case 0 -> mount.call("fchmodat", at.folder(), at.path(), mode(), ZERO);
      case 1 -> mount.call("fchownat", at.folder(), at.path(), below(3), below(3), flags);
      case 2 -> mount.call("utimensat", at.folder(), at.path(), times(), flags);
      default -> mount.call("truncate", rooted(), offset());
    }
  }

  private void useXattr() {
    String prefix = oneOf(List.of("", "l"));
    Text name = new Text("user." + random.nextInt(2));
    switch (random.nextInt(5)) {
      case 0 -> mount.call(prefix + "getxattr", rooted(), name, Output.BYTES, BUFFER_SIZE);
      case 1 -> mount.call(prefix + "listxattr", rooted(), Output.XATTR_NAMES, BUFFER_SIZE);
      case 2 -> mount.call(prefix + "removexattr", rooted(), name);
      default -> {
        RandomBytes value = new RandomBytes(random.nextLong(), random.nextInt(50));
        Value flags = rarely(oneOf(List.of(XATTR_CREATE, XATTR_REPLACE)));
        mount.call(prefix + "setxattr", rooted(), name, value, Value.of(value.length()), flags);
      }
    }
  }

  private void inspect(At at) {
    switch (random.nextInt(8)) {
      case 0 -> mount.call("faccessat", at.folder(), at.path(), X_OK, ZERO);
      case 1 -> mount.call("readlinkat", at.folder(), at.path(), Output.BYTES, BUFFER_SIZE);
      case 2 -> mount.call("statfs", rooted(), Output.IGNORED);
      case 3, 4 -> openAndReadAll(at);
      default ->
          mount.call(
              "statx",
              at.folder(),
              at.path(),
              rarely(AT_SYMLINK_NOFOLLOW),
              STATX_BASIC_STATS,
              Output.STATX);
    }
  }

  private void openAndReadAll(At at) {
    if (mount.open(TEMPORARY, at.folder(), at.path(), O_RDONLY)) {
      readAll(TEMPORARY);
      mount.close(TEMPORARY);
    }
  }

  private void readAll(Slot slot) {
    if (Files.isDirectory(mount.localPathOf(slot))) {
      mount.call("lseek", slot, ZERO, SEEK_SET);
      mount.call("getdents64", slot, Output.DIRENTS, Value.of(32 << 10));
    } else {
      mount.call("pread", slot, Output.BYTES, BUFFER_SIZE, ZERO);
    }
  }

  private void openUseAndClose() {
    reopen(TEMPORARY, openFlags());
    if (mount.isOpen(TEMPORARY)) {
      write(TEMPORARY);
      mount.close(TEMPORARY);
    }
  }

  private void reopen(Slot slot, Value flags) {
    mount.close(slot);
    open(slot, at(), flags);
  }

  private void open(Slot slot, At at, Value flags) {
    mount.open(slot, at.folder(), at.path(), flags, mode());
    if ((flags.value() & O_APPEND.value()) == 0) {
      appending.remove(slot);
    } else {
      appending.add(slot);
    }
  }

  /** None of these opens a folder. */
  private Value openFlags() {
    return oneOf(
            List.of(
                O_RDONLY.or(O_CREAT), O_WRONLY, O_WRONLY.or(O_CREAT), O_RDWR, O_RDWR.or(O_CREAT)))
        .or(oneOf(List.of(ZERO, O_APPEND)))
        .or(rarely(oneOf(List.of(O_TRUNC, O_TRUNC, O_CREAT.or(O_EXCL), O_NOFOLLOW))));
  }

  private void useFolder(Slot slot) {
    if (!mount.isOpen(slot) || random.nextInt(4) == 0) {
      reopen(slot, O_DIRECTORY);
    } else if (random.nextBoolean()) {
      readAll(slot);
    } else {
      stat(slot);
    }
  }

  private void useFile(Slot slot) {
    switch (random.nextInt(14)) {
      case 0, 1, 2, 3 -> write(slot);
      case 4 -> {
        // Often keeps both the size and the mtime, which is all that the kernel compares.
        mount.call("pwrite", slot, new RandomBytes(random.nextLong(), 1), Value.of(1), ZERO);
        mount.call("futimens", slot, times());
        written.add(slot);
      }
      case 5 -> mount.call("ftruncate", slot, offset());
      case 6 -> mount.call("futimens", slot, times());
      case 7 -> mount.call("lseek", slot, ZERO, oneOf(List.of(SEEK_SET, SEEK_CUR, SEEK_END)));
      case 8 -> stat(slot);
      case 9 -> mount.call("read", slot, Output.BYTES, Value.of(length()));
      case 10, 11 -> mount.call("pread", slot, Output.BYTES, Value.of(length()), offset());
      default -> readAll(slot);
    }
  }

  private void stat(Slot slot) {
    mount.call("statx", slot, new Text(""), AT_EMPTY_PATH, STATX_BASIC_STATS, Output.STATX);
  }

  private void write(Slot slot) {
    RandomBytes data = new RandomBytes(random.nextLong(), length());
    if (random.nextBoolean()) {
      mount.call("write", slot, data, Value.of(data.length()));
      if (appending.contains(slot)) {
        // The kernel derives the offset after an append from its cached size, as the manual says.
        mount.call("lseek", slot, offset(), SEEK_SET);
      }
    } else {
      mount.call("pwrite", slot, data, Value.of(data.length()), offset());
    }
    written.add(slot);
  }

  private At at() {
    Slot folder = oneOf(FOLDERS);
    return mount.isOpen(folder) && random.nextInt(3) == 0
        ? new At(folder, new Text(paths.below(mount.localPathOf(folder))))
        : new At(AT_FDCWD, rooted());
  }

  private Rooted rooted() {
    return new Rooted(paths.fromRoot());
  }

  private Value mode() {
    String octal = oneOf(List.of("0600", "0644", "0700", "0755"));
    return new Value(octal, Integer.parseInt(octal, 8));
  }

  private Struct times() {
    long seconds = SyscallRunner.MAX_EXPLICIT_TIME - random.nextInt(1, 3);
    return new Struct(List.of(seconds, 0L, seconds, 0L));
  }

  private Value offset() {
    return random.nextInt(20) == 0 ? Value.of(BLOCK_BYTES - random.nextLong(5000)) : below(12_000);
  }

  private int length() {
    return 1 + random.nextInt(random.nextInt(10) == 0 ? 300_000 : 5000);
  }

  private Value below(int limit) {
    return Value.of(random.nextInt(limit));
  }

  private Value rarely(Value flag) {
    return random.nextInt(3) == 0 ? flag : ZERO;
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
