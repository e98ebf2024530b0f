package io.kurve.dist.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_CHAR;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kurve.dist.process.Syscall.Argument;
import io.kurve.dist.process.Syscall.Bytes;
import io.kurve.dist.process.Syscall.Output;
import io.kurve.dist.process.Syscall.Pointer;
import io.kurve.dist.process.Syscall.RandomBytes;
import io.kurve.dist.process.Syscall.Rooted;
import io.kurve.dist.process.Syscall.Slot;
import io.kurve.dist.process.Syscall.Struct;
import io.kurve.dist.process.Syscall.Text;
import io.kurve.dist.process.Syscall.Value;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Makes {@link Syscall}s in one folder, and describes their outcomes so that file systems can be
 * compared. Java's file API would hide errnos, and its extra calls would refresh stale caches.
 */
final class SyscallRunner implements AutoCloseable {
  static final int BUFFER_BYTES = 8 << 20;

  /** An mtime below this, in seconds, was set explicitly. Later ones come from a clock. */
  static final long MAX_EXPLICIT_TIME = 1_000_000_000;

  private static final int MAX_ARGUMENTS = 5;
  private static final int S_IFMT = 0170000;
  private static final int S_IFDIR = 0040000;
  private static final Linker LINKER = Linker.nativeLinker();

  /** Fits every function: 64-bit Linux passes integers and pointers in the same registers. */
  private static final MethodHandle CALL =
      LINKER
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"))
          .asSpreader(long[].class, MAX_ARGUMENTS);

  private final Path root;
  private final Arena memory = Arena.ofConfined();
  private final MemorySegment errno = memory.allocate(Linker.Option.captureStateLayout());
  private final MemorySegment buffer = memory.allocate(BUFFER_BYTES, Long.BYTES);
  private final Map<Slot, Integer> descriptors = new HashMap<>();

  private int user;
  private int group;

  SyscallRunner(Path root) {
    this.root = root;
  }

  /** Sets the file system ids of later calls. Only on a platform thread. */
  void actAs(int user, int group) {
    this.user = user;
    this.group = group;
  }

  /** Returns the result and the output, or the errno's name. */
  String run(Syscall call) {
    int result = (int) invoke(call);
    if (result < 0) {
      return errnoName();
    }
    for (Argument argument : call.arguments()) {
      if (argument instanceof Output output) {
        return describe(output, result);
      }
    }
    return Integer.toString(result);
  }

  /** Runs a call that returns a descriptor, and keeps the descriptor in a free slot. */
  String open(Slot slot, Syscall call) {
    int result = (int) invoke(call);
    if (result < 0) {
      return errnoName();
    }
    descriptors.put(slot, result);
    return "fd" + slot.number();
  }

  boolean isOpen(Slot slot) {
    return descriptors.containsKey(slot);
  }

  /** A path to an open file, even if the file has been renamed or removed. */
  Path pathOf(Slot slot) {
    return Path.of("/proc/self/fd/" + descriptors.get(slot));
  }

  String close(Slot slot) {
    String outcome = run(Syscall.of("close", slot));
    descriptors.remove(slot);
    return outcome;
  }

  @Override
  public void close() {
    List.copyOf(descriptors.keySet()).forEach(this::close);
    memory.close();
  }

  private long invoke(Syscall call) {
    try (Arena arena = Arena.ofConfined()) {
      long[] registers = new long[MAX_ARGUMENTS];
      for (int i = 0; i < call.arguments().size(); i++) {
        registers[i] = register(call.arguments().get(i), arena);
      }
      MemorySegment function = LINKER.defaultLookup().findOrThrow(call.function());
      if (user == 0) {
        return (long) CALL.invokeExact(function, errno, registers);
      }
      setIds(user, group, arena);
      try {
        return (long) CALL.invokeExact(function, errno, registers);
      } finally {
        setIds(0, 0, arena);
      }
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + call, e);
    }
  }

  /** These affect only the calling thread, and cannot fail for root. */
  private static void setIds(int user, int group, Arena arena) throws Throwable {
    MemorySegment ignored = arena.allocate(Linker.Option.captureStateLayout());
    for (Map.Entry<String, Integer> id : Map.of("setfsuid", user, "setfsgid", group).entrySet()) {
      long[] registers = Arrays.copyOf(new long[] {id.getValue()}, MAX_ARGUMENTS);
      var _ =
          (long)
              CALL.invokeExact(LINKER.defaultLookup().findOrThrow(id.getKey()), ignored, registers);
    }
  }

  private long register(Argument argument, Arena arena) {
    return switch (argument) {
      case Value value -> value.value();
      case Text text -> arena.allocateFrom(text.text()).address();
      case Rooted rooted -> arena.allocateFrom(root + "/" + rooted.path()).address();
      case Slot slot -> descriptors.getOrDefault(slot, -1);
      case RandomBytes(long seed, int length) -> {
        byte[] bytes = new byte[length];
        new SplittableRandom(seed).nextBytes(bytes);
        yield arena.allocateFrom(JAVA_BYTE, bytes).address();
      }
      case Struct(List<Long> fields) ->
          arena
              .allocateFrom(JAVA_LONG, fields.stream().mapToLong(Long::longValue).toArray())
              .address();
      case Bytes bytes ->
          arena.allocateFrom(JAVA_BYTE, HexFormat.of().parseHex(bytes.hex())).address();
      case Pointer pointer -> pointer.memory().address();
      case Output _ -> buffer.address();
    };
  }

  private String errnoName() {
    long name = invoke(Syscall.of("strerrorname_np", Value.of(errno.get(JAVA_INT, 0))));
    return MemorySegment.ofAddress(name).reinterpret(Integer.MAX_VALUE).getString(0);
  }

  private String describe(Output output, int length) {
    byte[] bytes = buffer.asSlice(0, length).toArray(JAVA_BYTE);
    return switch (output) {
      case BYTES -> "%d bytes with hash %08x".formatted(length, Arrays.hashCode(bytes));
      case XATTR_NAMES ->
          Stream.of(new String(bytes, US_ASCII).split("\0"))
              .filter(name -> name.startsWith("user."))
              .sorted()
              .toList()
              .toString();
      case DIRENTS -> dirents(length);
      case STATX -> statx();
      case IGNORED -> "0";
    };
  }

  /** A linux_dirent64 has its length at byte 16, its type at 18 and its name at 19. */
  private String dirents(int length) {
    List<String> entries = new ArrayList<>();
    for (long at = 0; at < length; at += buffer.get(JAVA_CHAR, at + 16)) {
      entries.add(buffer.getString(at + 19) + " (type " + buffer.get(JAVA_BYTE, at + 18) + ")");
    }
    return entries.stream().sorted().toList().toString();
  }

  private String statx() {
    int links = buffer.get(JAVA_INT, 16);
    int user = buffer.get(JAVA_INT, 20);
    int group = buffer.get(JAVA_INT, 24);
    int mode = buffer.get(JAVA_CHAR, 28);
    long size = (mode & S_IFMT) == S_IFDIR ? 0 : buffer.get(JAVA_LONG, 40);
    long mtime = buffer.get(JAVA_LONG, 112);
    return "mode %o, %d links, owner %d:%d, size %d, mtime %s"
        .formatted(
            mode,
            links,
            user,
            group,
            size,
            mtime < MAX_EXPLICIT_TIME ? Long.toString(mtime) : "recent");
  }
}
