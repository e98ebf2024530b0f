package io.kurve.dist.process;

import io.kurve.dist.process.Syscall.Bytes;
import io.kurve.dist.process.Syscall.Output;
import io.kurve.dist.process.Syscall.Rooted;
import io.kurve.dist.process.Syscall.Slot;
import io.kurve.dist.process.Syscall.Text;
import io.kurve.dist.process.Syscall.Value;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;

/** Random calls that depend on permissions or change them, by several users on several mounts. */
final class RandomAclCalls {
  static final Value AT_FDCWD = new Value("AT_FDCWD", -100);
  static final Value AT_EMPTY_PATH = new Value("AT_EMPTY_PATH", 0x1000);
  static final Value O_RDWR = new Value("O_RDWR", 02);
  static final Value O_CREAT = new Value("O_CREAT", 0100);

  /** It includes O_DIRECTORY, whose value depends on the architecture. */
  static final Value O_TMPFILE =
      new Value(
          "O_TMPFILE",
          020000000 | (System.getProperty("os.arch").equals("aarch64") ? 040000 : 0200000));

  private static final Value AT_EACCESS = new Value("AT_EACCESS", 0x200);
  private static final Value STATX_BASIC_STATS = new Value("STATX_BASIC_STATS", 0x7ff);
  private static final Value ZERO = Value.of(0);
  private static final Text ACCESS = new Text("system.posix_acl_access");
  private static final Text DEFAULT = new Text("system.posix_acl_default");
  private static final Slot FILE = new Slot(9);
  private static final int FIRST_ID = 1001;
  private static final int IDS = 3;

  private final List<ComparedMount> mounts;
  private final SplittableRandom random;
  private final SyscallRunner process;

  /**
   * @param process sets the umask, which the calling thread must not share with others
   */
  RandomAclCalls(List<ComparedMount> mounts, long seed, SyscallRunner process) {
    this.mounts = mounts;
    this.random = new SplittableRandom(seed);
    this.process = process;
    process.run(Syscall.of("umask", ZERO));
    mounts.getFirst().call("mkdir", new Rooted("t"), octal(0777));
  }

  static void stat(ComparedMount mount, Rooted path) {
    mount.call("statx", AT_FDCWD, path, ZERO, STATX_BASIC_STATS, Output.STATX);
  }

  /** Makes one call, and then compares the file's mode and ACLs through any mount. */
  void next() {
    ComparedMount mount = pick(mounts);
    Rooted path = path();
    process.run(Syscall.of("umask", octal(pick(List.of(0, 0, 02, 022, 077)))));
    if (random.nextInt(4) > 0) {
      mount.actAs(id(), id());
    }
    call(mount, path);
    mount.actAs(0, 0);
    ComparedMount observer = pick(mounts);
    stat(observer, path);
    observer.call("getxattr", path, ACCESS, Output.BYTES, Value.of(4096));
    observer.call("getxattr", path, DEFAULT, Output.BYTES, Value.of(4096));
  }

  private void call(ComparedMount mount, Rooted path) {
    switch (random.nextInt(17)) {
      case 0, 1, 2 -> mount.call("mkdir", path, mode());
      case 3, 4 -> open(mount, path, Value.of(random.nextInt(3)).or(O_CREAT));
      case 5 -> open(mount, path, Value.of(random.nextInt(3)));
      case 6 -> mount.call("faccessat", AT_FDCWD, path, Value.of(random.nextInt(8)), AT_EACCESS);
      case 7 -> mount.call("chmod", path, mode());
      case 8 -> mount.call("chown", path, Value.of(id()), Value.of(id()));
      case 9, 10 -> setAcl(mount, path, ACCESS);
      case 11, 12 -> setAcl(mount, path, DEFAULT);
      case 13 -> mount.call("removexattr", path, pick(List.of(ACCESS, DEFAULT)));
      case 14 -> linkUnnamed(mount, path);
      default -> mount.call("remove", path);
    }
  }

  private void open(ComparedMount mount, Rooted path, Value flags) {
    var _ = mount.open(FILE, AT_FDCWD, path, flags, mode());
    mount.close(FILE);
  }

  private void linkUnnamed(ComparedMount mount, Rooted path) {
    Rooted parent = new Rooted(path.path().substring(0, path.path().lastIndexOf('/')));
    if (mount.open(FILE, AT_FDCWD, parent, O_TMPFILE.or(O_RDWR), mode())) {
      mount.actAs(0, 0);
      mount.call("linkat", FILE, new Text(""), AT_FDCWD, path, AT_EMPTY_PATH);
      mount.close(FILE);
    }
  }

  private void setAcl(ComparedMount mount, Rooted path, Text kind) {
    ByteBuffer acl = ByteBuffer.allocate(64).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
    boolean extended = random.nextInt(4) > 0;
    // The owner, a user, the group, another group, the mask, and the others.
    for (int tag = 0x01; tag <= 0x20; tag <<= 1) {
      boolean named = tag == 0x02 || tag == 0x08;
      if (named ? extended && random.nextInt(4) > 0 : extended || tag != 0x10) {
        acl.putChar((char) tag).putChar((char) permissions(3)).putInt(named ? id() : -1);
      }
    }
    Bytes value = new Bytes(HexFormat.of().formatHex(acl.array(), 0, acl.position()));
    mount.call("setxattr", path, kind, value, Value.of(acl.position()), ZERO);
  }

  private Rooted path() {
    StringBuilder path = new StringBuilder("t");
    for (int depth = pick(List.of(1, 1, 2, 2, 3)); depth > 0; depth--) {
      path.append('/').append(pick(List.of("a", "b", "c")));
    }
    return new Rooted(path.toString());
  }

  private Value mode() {
    return octal(pick(List.of(0, 0, 01000, 02000, 02000, 04000)) | permissions(9));
  }

  /** Most bits are set, so that most calls get past the path. */
  private int permissions(int bits) {
    return random.ints(2, 0, 1 << bits).reduce(0, (one, other) -> one | other);
  }

  private int id() {
    return FIRST_ID + random.nextInt(IDS);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  static Value octal(int value) {
    return new Value("0" + Integer.toOctalString(value), value);
  }
}
