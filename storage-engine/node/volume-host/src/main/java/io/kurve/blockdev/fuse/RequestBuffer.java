package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.kurve.linux.posix.Posix;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/**
 * One slot of a {@link RequestFile}: a request and its reply. The reply never overwrites the
 * request, because a successor may have to run the request again.
 *
 * <pre>
 *   0        errno of read(2) or writev(2)
 *   16       two iovecs: the reply's header and its body
 *   48       the reply's header
 *   64       the body of a reply other than READ's
 *   P - 80   the request; its first field, the length, is 0 in an empty slot
 *   P        the payload of a WRITE, or of a READ's reply
 * </pre>
 */
final class RequestBuffer {
  /** The bytes of a WRITE request that come before its payload. */
  static final int HEAD_BYTES = FuseWire.IN_HEADER_BYTES + FuseWire.WRITE_IN_BYTES;

  private static final int PAGE_BYTES = 4096;
  private static final int VECTORS_AT = 16;
  private static final int HEADER_AT = 48;
  private static final int BODY_AT = 64;
  private static final int BODY_BYTES = 256;
  private static final VarHandle INT = JAVA_INT.varHandle();
  private static final VarHandle BYTE = JAVA_BYTE.varHandle();

  /** The order and the numbers are part of the request file's format. */
  enum Size {
    /** For a file system's requests other than transfers, such as waits for locks. */
    TINY(512, 512, 16384),
    SMALL(PAGE_BYTES, 16 << 10, 128),
    /** The kernel hands a request only to a buffer that could take the longest write. */
    LARGE(PAGE_BYTES, 1 << 20, 128);

    private final int payloadAt;
    final int payloadBytes;
    final int slots;

    Size(int payloadAt, int payloadBytes, int slots) {
      this.payloadAt = payloadAt;
      this.payloadBytes = payloadBytes;
      this.slots = slots;
    }

    long bytes() {
      return (long) payloadAt + payloadBytes;
    }

    /**
     * @param bytes unsigned, as the kernel sends it
     */
    boolean holdsPayload(int bytes) {
      return Integer.toUnsignedLong(bytes) <= payloadBytes;
    }
  }

  private final Size size;
  private final int slot;
  private final MemorySegment memory;
  private final MemorySegment request;
  private final MemorySegment payload;
  private final ByteBuffer payloadBytes;
  private final MemorySegment capture;
  private boolean populated;

  RequestBuffer(Size size, int slot, MemorySegment memory) {
    this.size = size;
    this.slot = slot;
    this.memory = memory;
    this.request = memory.asSlice(size.payloadAt - HEAD_BYTES);
    this.payload = memory.asSlice(size.payloadAt);
    this.payloadBytes = payload.asByteBuffer();
    this.capture = memory.asSlice(0, Posix.CAPTURE_BYTES);
  }

  Size size() {
    return size;
  }

  int slot() {
    return slot;
  }

  /**
   * Maps every page for writing, and keeps the content. The kernel handles no page fault for a
   * killed process, and would fail the request that it is copying.
   */
  void populate() {
    if (!populated) {
      for (long page = 0; page < memory.byteSize(); page += PAGE_BYTES) {
        BYTE.setOpaque(memory, page, length() == 0 ? (byte) 0 : memory.get(JAVA_BYTE, page));
      }
      populated = true;
    }
  }

  MemorySegment request() {
    return request;
  }

  /** The request's length, or 0 if there is none. */
  int length() {
    return request.get(JAVA_INT, 0);
  }

  void clear() {
    INT.setVolatile(request, 0L, 0);
  }

  /** A kill at any point leaves the complete request in one of the two buffers, or in both. */
  void moveTo(RequestBuffer empty) {
    int length = length();
    MemorySegment.copy(
        request, Integer.BYTES, empty.request, Integer.BYTES, length - Integer.BYTES);
    INT.setRelease(empty.request, 0L, length);
    clear();
  }

  /** For the reply to any request but READ. */
  MemorySegment body() {
    return memory.asSlice(BODY_AT, BODY_BYTES);
  }

  MemorySegment payload() {
    return payload;
  }

  /** The first bytes of the payload as a buffer, for one request at a time. */
  ByteBuffer payload(int bytes) {
    return payloadBytes.clear().limit(bytes);
  }

  /** Returns the reply as iovecs. */
  MemorySegment reply(long unique, int error, MemorySegment body) {
    MemorySegment header = memory.asSlice(HEADER_AT, FuseWire.OUT_HEADER_BYTES);
    FuseWire.putOutHeader(header, (int) body.byteSize(), error, unique);
    MemorySegment vectors = memory.asSlice(VECTORS_AT, 2 * Posix.IOVEC_BYTES);
    putVector(vectors, 0, header);
    putVector(vectors, Posix.IOVEC_BYTES, body);
    return vectors;
  }

  private static void putVector(MemorySegment vectors, long at, MemorySegment bytes) {
    vectors.set(JAVA_LONG, at, bytes.address());
    vectors.set(JAVA_LONG, at + Long.BYTES, bytes.byteSize());
  }

  MemorySegment capture() {
    return capture;
  }
}
