package io.kurve.protocol.data;

import io.kurve.core.data.DataReply;
import java.nio.ByteBuffer;

/** Takes the answer to one request. */
@FunctionalInterface
public interface DataResponder {
  /**
   * Exactly once, on any thread. Data goes to the socket from its own buffer, which must stay
   * unchanged from here on; direct buffers are not copied.
   */
  void reply(DataReply reply);

  /**
   * Runs the task on the thread that brought the request, once that has looked for other messages,
   * and without letting it sleep.
   *
   * @return false when it will not run
   */
  default boolean nextTurn(Runnable task) {
    return false;
  }

  /**
   * Memory for the blocks that a read is answered with, as many bytes as it asked for, of undefined
   * content. It is lent until {@link #reply}, whatever that says; a second call may give the same.
   */
  default ByteBuffer buffer(int bytes) {
    return ByteBuffer.allocate(bytes);
  }
}
