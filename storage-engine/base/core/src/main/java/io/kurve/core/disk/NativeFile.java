package io.kurve.core.disk;

import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * An open file, by the system calls themselves. Not a {@link java.nio.channels.FileChannel}, for
 * one reason: that one closes itself, for everybody, when a thread that uses it is interrupted.
 */
final class NativeFile implements AutoCloseable {
  static final int READ_ONLY = 0;
  static final int READ_WRITE = 2;

  /** Opens a block device exclusively, so that nothing else can claim it. */
  static final int EXCLUSIVE = 0x80;

  static final int PAST_THE_CACHE = pastTheCache(System.getProperty("os.arch"));

  /** Each write is durable when it returns, with what is needed to read it back. */
  static final int DATA_SYNCED = 0x1000;

  static final int EINTR = 4;
  static final int EBUSY = 16;
  static final int EINVAL = 22;
  static final int ENOSPC = 28;
  static final int ENOSYS = 38;
  static final int EOPNOTSUPP = 95;

  private static final int CLOSE_ON_EXEC = 0x80000;
  static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO =
      STATE.varHandle(MemoryLayout.PathElement.groupElement("errno"));
  private static final MethodHandle OPEN =
      function(
          "open",
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle PREAD = transfer("pread");
  private static final MethodHandle PREADV2 =
      function(
          "preadv2",
          FunctionDescriptor.of(
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT,
              ValueLayout.ADDRESS,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));
  private static final int NO_WAIT = 8;
  private static final MethodHandle PWRITE = transfer("pwrite");
  private static final MethodHandle FDATASYNC =
      function("fdatasync", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
  private static final MethodHandle SYNC_RANGE =
      function(
          "sync_file_range",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));

  /** Without the flags that wait: those would take an error away from the next sync. */
  private static final int START_WRITING = 2;

  /**
   * FALLOC_FL_ZERO_RANGE and FALLOC_FL_KEEP_SIZE. The kernel guarantees the zeros and keeps the
   * space: it uses a device's WRITE ZEROES command or writes them itself, and never discards.
   */
  private static final int ZERO_RANGE = 0x10 | 0x01;

  private static final MethodHandle FALLOCATE =
      function(
          "fallocate",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG));
  private static final MethodHandle ADVISE =
      function(
          "posix_fadvise",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_INT,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));
  private static final int WILL_NEED = 3;
  private static final int NOT_NEEDED = 4;
  private static final MethodHandle CLOSE =
      function("close", FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

  private static final MethodHandle SYSTEM_CALL =
      function(
          "syscall",
          FunctionDescriptor.of(
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_LONG),
          Linker.Option.firstVariadicArg(1));

  /** A system call that failed. */
  static final class NativeException extends IOException {
    private static final long serialVersionUID = 1;

    private final int errno;

    NativeException(String what, int errno) {
      super(what + ": errno " + errno);
      this.errno = errno;
    }

    int errno() {
      return errno;
    }
  }

  /** Larger transfers from or to the heap get memory of their own. */
  private static final int SCRATCH_BYTES = 64 * 1024;

  private static final int SPARE_SCRATCHES = 64;

  /**
   * Memory outside the heap for one call at a time: where the error number goes, the kernel's
   * struct iovec, and what a transfer from or to the heap passes through. It is used again, because
   * making it costs as much as a small write; not kept by thread, because a virtual one may live
   * for one call only.
   */
  private final class Scratch implements AutoCloseable {
    private final MemorySegment state = Arena.ofAuto().allocate(STATE);
    private final MemorySegment vector = Arena.ofAuto().allocate(ValueLayout.JAVA_LONG, 2);
    private final MemorySegment bytes = Arena.ofAuto().allocate(SCRATCH_BYTES, Disk.ALIGNMENT);

    @Override
    public void close() {
      for (int place = 0; place < spares.length(); place++) {
        if (spares.get(place) == null && spares.compareAndSet(place, null, this)) {
          return;
        }
      }
    }

    /** The buffer's own memory, or as much that stands in for it. */
    MemorySegment outsideTheHeap(ByteBuffer buffer, Arena larger) {
      return buffer.isDirect() ? MemorySegment.ofBuffer(buffer) : bytes(buffer.remaining(), larger);
    }

    MemorySegment bytes(long size, Arena larger) {
      if (size <= bytes.byteSize()) {
        return bytes.asSlice(0, size);
      }
      return larger.allocate(size, Disk.ALIGNMENT);
    }
  }

  private final Path path;
  private final int descriptor;
  private final AtomicReferenceArray<@Nullable Scratch> spares =
      new AtomicReferenceArray<>(SPARE_SCRATCHES);

  private NativeFile(Path path, int descriptor) {
    this.path = path;
    this.descriptor = descriptor;
  }

  /** Linux' O_DIRECT; x86 and ARM number it differently, and 0x4000 is O_DIRECTORY on ARM. */
  static int pastTheCache(String architecture) {
    return switch (architecture) {
      case "amd64", "x86_64", "i386", "riscv64" -> 0x4000;
      case "aarch64", "arm" -> 0x10000;
      case "ppc64le" -> 0x20000;
      default ->
          throw new IllegalStateException(
              "the value of O_DIRECT is not known for architecture " + architecture);
    };
  }

  private static MethodHandle transfer(String name) {
    return function(
        name,
        FunctionDescriptor.of(
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_INT,
            ValueLayout.ADDRESS,
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG));
  }

  static MethodHandle function(String name, FunctionDescriptor descriptor, Linker.Option... more) {
    Linker linker = Linker.nativeLinker();
    Linker.Option[] options = new Linker.Option[more.length + 1];
    options[0] = Linker.Option.captureCallState("errno");
    System.arraycopy(more, 0, options, 1, more.length);
    return linker.downcallHandle(
        linker.defaultLookup().find(name).orElseThrow(), descriptor, options);
  }

  static NativeFile open(Path path, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      MemorySegment name = arena.allocateFrom(path.toString());
      int result = (int) OPEN.invokeExact(state, name, flags | CLOSE_ON_EXEC);
      if (result < 0) {
        throw new NativeException("can't open " + path, errno(state));
      }
      return new NativeFile(path, result);
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  int descriptor() {
    return descriptor;
  }

  private Scratch scratch() {
    for (int place = 0; place < spares.length(); place++) {
      Scratch spare = spares.get(place);
      if (spare != null && spares.compareAndSet(place, spare, null)) {
        return spare;
      }
    }
    return new Scratch();
  }

  private static void arrived(MemorySegment memory, ByteBuffer target) {
    if (target.isDirect()) {
      target.position(target.limit());
    } else {
      target.put(memory.asByteBuffer());
    }
  }

  /** Reads until the target is full. */
  void readFully(long offset, ByteBuffer target) throws IOException {
    try (Scratch scratch = scratch();
        Arena larger = Arena.ofConfined()) {
      MemorySegment memory = scratch.outsideTheHeap(target, larger);
      for (long done = 0; done < memory.byteSize(); ) {
        MemorySegment rest = memory.asSlice(done);
        long count =
            (long)
                PREAD.invokeExact(scratch.state, descriptor, rest, rest.byteSize(), offset + done);
        if (count == 0) {
          throw new EOFException(path + " ends before offset " + (offset + done));
        }
        if (count < 0 && errno(scratch.state) != EINTR) {
          throw new NativeException(
              "can't read " + path + " at " + (offset + done), errno(scratch.state));
        }
        done += Math.max(0, count);
      }
      arrived(memory, target);
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** False when the kernel would have to wait for any of it, can't do without, or fails. */
  boolean readIfCached(long offset, ByteBuffer target) {
    try (Scratch scratch = scratch();
        Arena larger = Arena.ofConfined()) {
      MemorySegment memory = scratch.outsideTheHeap(target, larger);
      scratch.vector.setAtIndex(ValueLayout.JAVA_LONG, 0, memory.address());
      scratch.vector.setAtIndex(ValueLayout.JAVA_LONG, 1, memory.byteSize());
      long count =
          (long) PREADV2.invokeExact(scratch.state, descriptor, scratch.vector, 1, offset, NO_WAIT);
      if (count != memory.byteSize()) {
        return false;
      }
      arrived(memory, target);
      return true;
    } catch (Throwable e) {
      throw new IllegalStateException("a system call threw " + e, e);
    } finally {
      // The kernel knows the bytes by their address only.
      Reference.reachabilityFence(target);
    }
  }

  /**
   * Writes all that the source has left, in calls of at most so many bytes. A short write is an
   * error like any other (rule 2): what the kernel could not take now must not be tried again.
   */
  void writeFully(long offset, ByteBuffer source, int mostBytesACall) throws IOException {
    try (Scratch scratch = scratch();
        Arena larger = Arena.ofConfined()) {
      MemorySegment all = MemorySegment.ofBuffer(source);
      long most = Math.min(mostBytesACall, all.byteSize());
      MemorySegment passage = source.isDirect() ? MemorySegment.NULL : scratch.bytes(most, larger);
      for (long done = 0; done < all.byteSize(); ) {
        MemorySegment piece = all.asSlice(done, Math.min(most, all.byteSize() - done));
        if (!source.isDirect()) {
          // Piece by piece, so that the kernel finds it in the processor's cache.
          piece = passage.asSlice(0, piece.byteSize()).copyFrom(piece);
        }
        write(offset + done, piece, scratch.state);
        done += piece.byteSize();
      }
      source.position(source.limit());
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  private void write(long offset, MemorySegment memory, MemorySegment state) throws Throwable {
    long count;
    do {
      count = (long) PWRITE.invokeExact(state, descriptor, memory, memory.byteSize(), offset);
    } while (count < 0 && errno(state) == EINTR);
    if (count < 0) {
      throw new NativeException("can't write " + path + " at " + offset, errno(state));
    }
    requireWhole(count, memory.byteSize(), path, offset);
  }

  static void requireWhole(long written, long wanted, Path path, long offset) throws IOException {
    if (written != wanted) {
      throw new IOException(
          "can't write %s at %d: only %d of %d bytes were written"
              .formatted(path, offset, written, wanted));
    }
  }

  void startWriteBack(long offset, long bytes) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      if ((int) SYNC_RANGE.invokeExact(state, descriptor, offset, bytes, START_WRITING) != 0
          && errno(state) != ENOSYS
          && errno(state) != EOPNOTSUPP) {
        throw new NativeException("can't write back " + path + " at " + offset, errno(state));
      }
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** Not tried again after a failure: the kernel forgets what it could not write. */
  void syncData() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      if ((int) FDATASYNC.invokeExact(state, descriptor) != 0) {
        throw new NativeException("can't sync " + path, errno(state));
      }
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** Whatever of the whole file is in the kernel's cache, and synced, is read anew when needed. */
  void forget() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      // Unlike the others it returns the error itself.
      int error = (int) ADVISE.invokeExact(arena.allocate(STATE), descriptor, 0L, 0L, NOT_NEEDED);
      if (error != 0) {
        throw new NativeException("can't drop the cache of " + path, error);
      }
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** Reserves space from the start; reserved bytes read as zeros. */
  void reserve(long bytes) throws IOException {
    int errno = allocate(0, 0, bytes);
    if (errno != 0) {
      throw new NativeException("can't reserve " + bytes + " bytes for " + path, errno);
    }
  }

  /** False when the file system or the device does not support it. */
  boolean zero(Region region) throws IOException {
    int errno = allocate(ZERO_RANGE, region.offset(), region.lengthBytes());
    return switch (errno) {
      case 0 -> true;
      case EOPNOTSUPP, ENOSYS, EINVAL -> false;
      default -> throw new NativeException("can't zero " + path + " at " + region.offset(), errno);
    };
  }

  /** Returns the error number, or 0. */
  private int allocate(int mode, long offset, long bytes) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      int result;
      do {
        result = (int) FALLOCATE.invokeExact(state, descriptor, mode, offset, bytes);
      } while (result != 0 && errno(state) == EINTR);
      return result == 0 ? 0 : errno(state);
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** A hint, so its result does not matter. */
  void readAhead(long offset, long bytes) {
    try (Scratch scratch = scratch()) {
      int _ = (int) ADVISE.invokeExact(scratch.state, descriptor, offset, bytes, WILL_NEED);
    } catch (Throwable e) {
      throw new IllegalStateException("a system call threw " + e, e);
    }
  }

  @Override
  public void close() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      if ((int) CLOSE.invokeExact(state, descriptor) != 0) {
        throw new NativeException("can't close " + path, errno(state));
      }
    } catch (Throwable e) {
      throw asThrown(e);
    }
  }

  /** One that the C library has no function for. */
  static long systemCall(MemorySegment state, int number, long a, long b, long c, long d) {
    try {
      return (long) SYSTEM_CALL.invokeExact(state, (long) number, a, b, c, d, 0L);
    } catch (Throwable e) {
      throw new IllegalStateException("a system call threw " + e, e);
    }
  }

  static int errno(MemorySegment state) {
    return (int) ERRNO.get(state, 0L);
  }

  /** What a method handle throws, as what it is; never returns. */
  static IOException asThrown(Throwable thrown) throws IOException {
    switch (thrown) {
      case IOException failure -> throw failure;
      case RuntimeException fault -> throw fault;
      case Error error -> throw error;
      default -> throw new IllegalStateException("a system call threw " + thrown, thrown);
    }
  }
}
