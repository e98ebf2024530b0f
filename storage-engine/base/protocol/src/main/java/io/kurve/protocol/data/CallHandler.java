package io.kurve.protocol.data;

import io.kurve.protocol.handshake.Peer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Answers the messages of {@link DataClient#call}, and bounds how many are in progress. */
@FunctionalInterface
public interface CallHandler {
  /**
   * Runs on a network thread and must not block. A failed stage closes the connection.
   *
   * @param request a heap buffer that belongs to the handler
   * @return the parts of the reply, which are not copied to join them
   */
  CompletionStage<List<ByteBuffer>> handle(Peer caller, ByteBuffer request);
}
