package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import com.google.protobuf.ByteString;
import java.lang.foreign.MemorySegment;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A copy of a FUSE request on the heap, without a WRITE's payload. Offsets count from the start of
 * the body.
 */
record KernelRequest(MemorySegment bytes) {
  static KernelRequest copyOf(RequestBuffer buffer) {
    MemorySegment request = buffer.request();
    int length =
        FuseWire.opcode(request) == FuseWire.WRITE ? RequestBuffer.HEAD_BYTES : buffer.length();
    return new KernelRequest(MemorySegment.ofArray(request.asSlice(0, length).toArray(JAVA_BYTE)));
  }

  int opcode() {
    return FuseWire.opcode(bytes);
  }

  long unique() {
    return FuseWire.unique(bytes);
  }

  /** The same for all resends. Always even: the kernel keeps odd numbers for interrupts. */
  long number() {
    return FuseWire.requestNumber(unique());
  }

  long inode() {
    return DirectoryNodes.inodeOf(node());
  }

  long node() {
    return FuseWire.node(bytes);
  }

  /** For FORGET and BATCH_FORGET, whose body is a count and then pairs of node and lookups. */
  LongStream forgottenInodes() {
    return opcode() == FuseWire.FORGET
        ? LongStream.of(inode())
        : IntStream.range(0, u32(0)).mapToLong(i -> DirectoryNodes.inodeOf(u64(8 + 16 * i)));
  }

  /** The owner of a new inode. With ALLOW_IDMAP, all other requests carry -1 as uid and gid. */
  int uid() {
    return bytes.get(JAVA_INT_UNALIGNED, 24);
  }

  int gid() {
    return bytes.get(JAVA_INT_UNALIGNED, 28);
  }

  int bodyBytes() {
    return (int) bytes.byteSize() - FuseWire.IN_HEADER_BYTES;
  }

  int u32(int offset) {
    return bytes.get(JAVA_INT_UNALIGNED, (long) FuseWire.IN_HEADER_BYTES + offset);
  }

  long u64(int offset) {
    return bytes.get(JAVA_LONG_UNALIGNED, (long) FuseWire.IN_HEADER_BYTES + offset);
  }

  /** Up to the terminating zero, which is left out. */
  ByteString name(int offset) {
    int length = 0;
    while (bytes.get(JAVA_BYTE, (long) FuseWire.IN_HEADER_BYTES + offset + length) != 0) {
      length++;
    }
    return value(offset, length);
  }

  ByteString value(int offset, int length) {
    return ByteString.copyFrom(
        bytes.asSlice((long) FuseWire.IN_HEADER_BYTES + offset, length).asByteBuffer());
  }
}
