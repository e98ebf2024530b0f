package io.kurve.protocol.data;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.CallFrames;
import io.kurve.protocol.frame.Frame;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** Completes a call with its reply frame. */
record CallAnswer(CompletableFuture<ByteBuffer> reply) implements Ask.Answer {
  @Override
  public void answered(Frame frame) {
    try {
      reply.complete(CallFrames.message(frame));
    } catch (BadMessage damaged) {
      failed(ErrorCode.UNAVAILABLE, String.valueOf(damaged.getMessage()), true);
    }
  }

  @Override
  public void failed(ErrorCode code, String why, boolean sent) {
    reply.completeExceptionally(new KurveException(code, why, "see `kurve cluster status`"));
  }
}
