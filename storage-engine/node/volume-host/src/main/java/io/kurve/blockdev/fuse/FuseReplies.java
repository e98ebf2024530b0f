package io.kurve.blockdev.fuse;

import io.kurve.core.failure.Errno;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.IntToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers requests, from any thread, and takes their buffers back. Each request once. */
final class FuseReplies {
  private static final Logger LOG = LoggerFactory.getLogger(FuseReplies.class);

  private final Posix posix;
  private final OwnedDescriptor descriptor;
  private final BufferPool pool;

  FuseReplies(Posix posix, OwnedDescriptor descriptor, BufferPool pool) {
    this.posix = posix;
    this.descriptor = descriptor;
    this.pool = pool;
  }

  /**
   * @param bodyBytes of the buffer's body
   */
  void done(RequestBuffer buffer, long unique, int bodyBytes) {
    answer(buffer, unique, bodyBytes, 0, () -> {});
  }

  /**
   * @param bodyBytes of the buffer's body
   * @param afterwards runs once the kernel has the answer, and before the buffer is free
   */
  void done(RequestBuffer buffer, long unique, int bodyBytes, Runnable afterwards) {
    answer(buffer, unique, bodyBytes, 0, afterwards);
  }

  void failed(RequestBuffer buffer, long unique, Errno errno) {
    answer(buffer, unique, 0, -errno.number(), () -> {});
  }

  void failed(RequestBuffer buffer, long unique, Errno errno, Runnable afterwards) {
    answer(buffer, unique, 0, -errno.number(), afterwards);
  }

  /** For the few requests that the kernel wants no answer to. */
  void unanswered(RequestBuffer buffer) {
    pool.giveBack(buffer);
  }

  /**
   * Sends a reply or a notice that has no buffer of the pool.
   *
   * @param error 0, minus an errno, or a notice's code
   * @return false if the kernel has refused the message
   */
  boolean send(long unique, int error, byte[] body) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment message = arena.allocate(FuseWire.OUT_HEADER_BYTES + (long) body.length, 8);
      FuseWire.putOutHeader(message, body.length, error, unique);
      message.asSlice(FuseWire.OUT_HEADER_BYTES).copyFrom(MemorySegment.ofArray(body));
      MemorySegment capture = arena.allocate(Posix.CAPTURE_BYTES, 8);
      return write(unique, number -> posix.write(number, message, capture));
    }
  }

  /** Sends a reply whose body lies in the buffer. The caller keeps the buffer. */
  void send(RequestBuffer buffer, long unique, int error, MemorySegment body) {
    MemorySegment reply = buffer.reply(unique, error, body);
    write(unique, number -> posix.writeVectors(number, reply, buffer.capture()));
  }

  private void answer(
      RequestBuffer buffer, long unique, int bodyBytes, int error, Runnable afterwards) {
    boolean isRead = FuseWire.opcode(buffer.request()) == FuseWire.READ;
    send(buffer, unique, error, (isRead ? buffer.payload() : buffer.body()).asSlice(0, bodyBytes));
    release(buffer, afterwards);
  }

  /**
   * Frees the buffer of an answered request. The request goes first, so that no successor finds it
   * without the record of what it did (rule 13).
   *
   * @param forgetProgress removes that record
   */
  void release(RequestBuffer buffer, Runnable forgetProgress) {
    buffer.clear();
    forgetProgress.run();
    pool.giveBack(buffer);
  }

  private boolean write(long unique, IntToLongFunction call) {
    if (!descriptor.enter()) {
      return false;
    }
    try {
      long written = call.applyAsLong(descriptor.number());
      logRefusal(unique, written);
      return written >= 0;
    } finally {
      descriptor.exit();
    }
  }

  private void logRefusal(long unique, long written) {
    if (written < 0
        && written != -Errno.ENOENT.number() // the request was aborted meanwhile
        && written != -Errno.ENODEV.number() // so was the connection
        && written != -Errno.EPERM.number()) { // so it was, in older kernels' words
      LOG.error(
          "the kernel refused the reply to request {} of {}: {}",
          FuseWire.requestNumber(unique),
          descriptor.attachment(),
          Errno.describe((int) -written));
    }
  }
}
