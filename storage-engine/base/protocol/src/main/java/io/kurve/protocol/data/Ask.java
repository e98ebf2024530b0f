package io.kurve.protocol.data;

import io.kurve.core.failure.ErrorCode;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameType;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A request on its way.
 *
 * @param payload in parts that are sent one behind the other
 * @param deadlineNanos on System.nanoTime's scale
 * @param extensionNanos how much time is left after each reply to an earlier request, or 0 if the
 *     deadline is fixed (ADR 233)
 */
record Ask(
    FrameType type,
    byte[] header,
    List<ByteBuffer> payload,
    long deadlineNanos,
    long extensionNanos,
    Ask.Answer answer) {

  Ask(FrameType type, byte[] header, List<ByteBuffer> payload, long deadlineNanos, Answer answer) {
    this(type, header, payload, deadlineNanos, 0, answer);
  }

  /** The same request, after the server has answered an earlier one. */
  Ask extendedAt(long nowNanos) {
    return extensionNanos == 0
        ? this
        : new Ask(type, header, payload, nowNanos + extensionNanos, extensionNanos, answer);
  }

  /** Told exactly once, on the connection's loop or, when that is gone, on the asker's thread. */
  interface Answer {
    void answered(Frame frame);

    /**
     * @param sent it may have reached the server
     */
    void failed(ErrorCode code, String why, boolean sent);
  }
}
