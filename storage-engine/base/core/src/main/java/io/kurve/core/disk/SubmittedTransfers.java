package io.kurve.core.disk;

import io.kurve.core.disk.NativeFile.NativeException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One write or read at a time, handed to the kernel and waited for, instead of one system call that
 * does both. A file system holds its lock of the file for as long as a direct write's call lasts,
 * the device's flush included, and every write through the cache waits for it. A write that was
 * only submitted (Linux' io_submit) gives the lock up when it is under way.
 *
 * <pre>
 *   pwrite:     lock ├─── write ─────── flush ───┤ unlock
 *   submitted:  lock ├┤ unlock                       cached writes go on here
 *                      └── write ─────── flush ──► io_getevents returns what pwrite would have
 * </pre>
 *
 * Nobody else sees a difference: the call returns when the write is durable, or fails as it did.
 * Where the kernel has no room for it or a container forbids it, there is none.
 */
final class SubmittedTransfers implements AutoCloseable {

  /** The numbers of the four system calls, in the order below. */
  record Calls(int setup, int destroy, int getEvents, int submit) {}

  /**
   * The kernel's {@code struct iocb} and {@code struct io_event}, by the offsets of what is used.
   */
  private static final int REQUEST_BYTES = 64;

  private static final int REQUEST_OPERATION = 16;
  private static final int REQUEST_DESCRIPTOR = 20;
  private static final int REQUEST_MEMORY = 24;
  private static final int REQUEST_LENGTH = 32;
  private static final int REQUEST_OFFSET = 40;
  private static final short READ = 0;
  private static final short WRITE = 1;
  private static final int EVENT_BYTES = 32;
  private static final int EVENT_RESULT = 16;
  private static final int EAGAIN = 11;

  private static final @Nullable Calls CALLS = calls(System.getProperty("os.arch"));
  private final Path path;
  private final Calls calls;
  private final MemorySegment state;
  private final MemorySegment request;
  private final MemorySegment requests;
  private final MemorySegment event;
  private final long context;

  /** Held by the writer, and for good once it is closed. */
  private final ReentrantLock busy = new ReentrantLock();

  private volatile boolean closed;
  private boolean freed;

  private SubmittedTransfers(
      Path path, Calls calls, Arena arena, MemorySegment state, long context) {
    this.path = path;
    this.calls = calls;
    this.state = state;
    this.context = context;
    this.request = arena.allocate(REQUEST_BYTES, Long.BYTES);
    this.requests = arena.allocateFrom(ValueLayout.JAVA_LONG, request.address());
    this.event = arena.allocate(EVENT_BYTES, Long.BYTES);
  }

  static @Nullable Calls calls(String architecture) {
    return switch (architecture) {
      case "amd64", "x86_64" -> new Calls(206, 207, 208, 209);
      case "aarch64", "riscv64" -> new Calls(0, 1, 4, 2);
      default -> null;
    };
  }

  /**
   * @param path for what errors say
   * @return null where the kernel gives none
   */
  static @Nullable SubmittedTransfers open(Path path) {
    if (CALLS == null) {
      return null;
    }
    Arena arena = Arena.ofAuto();
    MemorySegment state = arena.allocate(NativeFile.STATE);
    MemorySegment context = arena.allocate(ValueLayout.JAVA_LONG);
    if (NativeFile.systemCall(state, CALLS.setup, 1, context.address(), 0, 0) != 0) {
      return null;
    }
    return new SubmittedTransfers(path, CALLS, arena, state, context.get(ValueLayout.JAVA_LONG, 0));
  }

  /**
   * Writes all that the source, which must lie outside the heap, has left; durable if the file was
   * opened so.
   *
   * @return false when nothing was begun: another write is under way, or the kernel has no room
   */
  boolean write(NativeFile file, long offset, ByteBuffer source) throws IOException {
    return transfer(WRITE, file, offset, source);
  }

  /**
   * As {@link #write}, the other way.
   *
   * @return false also when less came than there is room for; then the position is as it was
   */
  boolean read(NativeFile file, long offset, ByteBuffer target) throws IOException {
    return transfer(READ, file, offset, target);
  }

  private boolean transfer(short operation, NativeFile file, long offset, ByteBuffer buffer)
      throws IOException {
    if (!busy.tryLock()) {
      return false;
    }
    try {
      return !freed && submit(operation, file, offset, buffer);
    } finally {
      busy.unlock();
      if (closed) {
        free();
      }
    }
  }

  private boolean submit(short operation, NativeFile file, long offset, ByteBuffer buffer)
      throws IOException {
    MemorySegment memory = MemorySegment.ofBuffer(buffer);
    request.fill((byte) 0);
    request.set(ValueLayout.JAVA_SHORT, REQUEST_OPERATION, operation);
    request.set(ValueLayout.JAVA_INT, REQUEST_DESCRIPTOR, file.descriptor());
    request.set(ValueLayout.JAVA_LONG, REQUEST_MEMORY, memory.address());
    request.set(ValueLayout.JAVA_LONG, REQUEST_LENGTH, memory.byteSize());
    request.set(ValueLayout.JAVA_LONG, REQUEST_OFFSET, offset);
    try {
      if (NativeFile.systemCall(state, calls.submit, context, 1, requests.address(), 0) != 1) {
        if (NativeFile.errno(state) == EAGAIN) {
          return false;
        }
        throw failed(operation, offset, NativeFile.errno(state));
      }
      long result = awaitResult(operation, offset);
      if (result < 0) {
        throw failed(operation, offset, (int) -result);
      }
      if (operation == READ && result != memory.byteSize()) {
        return false;
      }
      NativeFile.requireWhole(result, memory.byteSize(), path, offset);
    } finally {
      // The kernel knows the bytes by their address only.
      Reference.reachabilityFence(buffer);
    }
    buffer.position(buffer.limit());
    return true;
  }

  /** The call may be interrupted, the write can't: it is waited for until it has ended. */
  private long awaitResult(short operation, long offset) throws IOException {
    long ended;
    do {
      ended = NativeFile.systemCall(state, calls.getEvents, context, 1, 1, event.address());
    } while (ended == 0 || (ended < 0 && NativeFile.errno(state) == NativeFile.EINTR));
    if (ended < 0) {
      throw failed(operation, offset, NativeFile.errno(state));
    }
    return event.get(ValueLayout.JAVA_LONG, EVENT_RESULT);
  }

  private NativeException failed(short operation, long offset, int errno) {
    return new NativeException(
        (operation == READ ? "can't read " : "can't write ") + path + " at " + offset, errno);
  }

  /** A write that is under way ends first, and is not waited for: a disk may hang. */
  @Override
  public void close() {
    closed = true;
    free();
  }

  private void free() {
    if (busy.tryLock()) {
      try {
        if (!freed) {
          freed = true;
          long unused = NativeFile.systemCall(state, calls.destroy, context, 0, 0, 0);
        }
      } finally {
        busy.unlock();
      }
    }
  }
}
