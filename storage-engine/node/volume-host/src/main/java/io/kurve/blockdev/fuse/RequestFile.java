package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.kurve.blockdev.fuse.RequestBuffer.Size;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * The sparse memory file that holds every request of one connection from its read(2) to its reply.
 * The keeper holds the file too, so a successor finds the requests of a killed host in it.
 *
 * <pre>
 *      0  a device's {@link FlightTable}; one byte of this page is the {@link Unanswered} marker
 *   4096  u64 magic "KVREQSTS", u32 version
 *   4108  u32 for each {@link Size}: how many of its slots were ever used      in host order
 *   8192  the tiny slots, the small slots, the large slots
 * </pre>
 *
 * Earlier releases know only the first page. They set the marker to 0 before they read a request,
 * which tells the next host that the slots are stale.
 *
 * <p>The connection's {@link BufferPool} guards the slots.
 */
final class RequestFile {
  /** Where the unanswered requests of the last host are. */
  enum Unanswered {
    ONLY_IN_KERNEL,
    NONE,
    IN_SLOTS
  }

  static final long DEVICE_MARKER_AT = 24;
  static final long MOUNT_MARKER_AT = 0;

  private static final byte MARKER_NONE = 1;
  private static final byte MARKER_IN_SLOTS = 2;
  private static final long MAGIC = 0x5354_5351_4552_564BL;
  private static final int VERSION = 1;
  private static final long MAGIC_AT = 4096;
  private static final long VERSION_AT = 4104;
  private static final long USED_AT = 4108;
  private static final long SLOTS_AT = 8192;
  private static final long BYTES = offset(Size.LARGE, Size.LARGE.slots);

  private final Posix posix;
  private final OwnedDescriptor descriptor;
  private final long markerAt;
  private final MemorySegment memory;
  private final Map<Size, BitSet> allocated = new EnumMap<>(Size.class);

  /** Extends a new file, or that of an earlier release. */
  RequestFile(Posix posix, OwnedDescriptor descriptor, long markerAt) throws PosixException {
    this.posix = posix;
    this.descriptor = descriptor;
    this.markerAt = markerAt;
    posix.resize(descriptor.number(), BYTES);
    this.memory = posix.mapShared(descriptor.number(), BYTES);
  }

  MemorySegment firstPage() {
    return memory.asSlice(0, FlightTable.BYTES);
  }

  Unanswered unanswered() {
    byte marker = memory.get(JAVA_BYTE, markerAt);
    if (marker == MARKER_NONE) {
      return Unanswered.NONE;
    }
    return marker == MARKER_IN_SLOTS
            && memory.get(JAVA_LONG, MAGIC_AT) == MAGIC
            && memory.get(JAVA_INT, VERSION_AT) == VERSION
        ? Unanswered.IN_SLOTS
        : Unanswered.ONLY_IN_KERNEL;
  }

  /** Starts with empty slots. The kernel must await no reply to a request that was read. */
  void format() {
    punch(MAGIC_AT, BYTES - MAGIC_AT);
    memory.set(JAVA_LONG, MAGIC_AT, MAGIC);
    memory.set(JAVA_INT, VERSION_AT, VERSION);
    mark(MARKER_IN_SLOTS);
  }

  /** Lets a release that knows no slots take over on any kernel. Nothing may be read afterwards. */
  void markAllAnswered() {
    mark(MARKER_NONE);
  }

  private void mark(byte marker) {
    VarHandle.releaseFence();
    memory.set(JAVA_BYTE, markerAt, marker);
  }

  /**
   * Frees all slots but those of unanswered requests.
   *
   * @param awaitsReply whether the kernel waits for the reply with this {@code unique}
   * @return each unanswered request once, in the kernel's order
   */
  List<RequestBuffer> recover(LongPredicate awaitsReply) {
    Map<Long, RequestBuffer> found = new TreeMap<>();
    for (Size size : Size.values()) {
      for (int slot = 0; slot < used(size); slot++) {
        RequestBuffer buffer = claim(size, slot);
        long unique = FuseWire.unique(buffer.request());
        if (buffer.length() != 0
            && FuseWire.needsReply(buffer.request())
            && !found.containsKey(FuseWire.requestNumber(unique))
            && awaitsReply.test(unique)) {
          buffer.populate();
          found.put(FuseWire.requestNumber(unique), buffer);
        } else {
          free(buffer);
        }
      }
    }
    return List.copyOf(found.values());
  }

  boolean hasFreeSlot(Size size) {
    return slots(size).nextClearBit(0) < size.slots;
  }

  /** Needs {@link #hasFreeSlot}. */
  RequestBuffer allocate(Size size) {
    int slot = slots(size).nextClearBit(0);
    if (slot >= used(size)) {
      memory.set(JAVA_INT, usedAt(size), slot + 1);
    }
    return claim(size, slot);
  }

  private RequestBuffer claim(Size size, int slot) {
    slots(size).set(slot);
    return new RequestBuffer(size, slot, memory.asSlice(offset(size, slot), size.bytes()));
  }

  /** Returns a large buffer's memory to the kernel. */
  void free(RequestBuffer buffer) {
    buffer.clear();
    if (buffer.size() == Size.LARGE) {
      punch(offset(Size.LARGE, buffer.slot()), Size.LARGE.bytes());
    }
    slots(buffer.size()).clear(buffer.slot());
  }

  /** The mapping would keep the closed file's memory until a garbage collection. */
  void unmap() {
    try {
      posix.emptyPages(memory);
    } catch (PosixException e) {
      throw new IllegalStateException("can't unmap the buffers of " + descriptor.attachment(), e);
    }
  }

  private void punch(long offset, long bytes) {
    if (!descriptor.enter()) {
      return; // the whole file goes when it is unmapped
    }
    try {
      posix.punchHole(descriptor.number(), offset, bytes);
    } catch (PosixException e) {
      throw new IllegalStateException("can't free a buffer of " + descriptor.attachment(), e);
    } finally {
      descriptor.exit();
    }
  }

  private BitSet slots(Size size) {
    return allocated.computeIfAbsent(size, _ -> new BitSet());
  }

  private int used(Size size) {
    return memory.get(JAVA_INT, usedAt(size));
  }

  private static long usedAt(Size size) {
    return USED_AT + (long) Integer.BYTES * size.ordinal();
  }

  private static long offset(Size size, int slot) {
    long first =
        switch (size) {
          case TINY -> SLOTS_AT;
          case SMALL -> offset(Size.TINY, Size.TINY.slots);
          case LARGE -> offset(Size.SMALL, Size.SMALL.slots);
        };
    return first + slot * size.bytes();
  }
}
