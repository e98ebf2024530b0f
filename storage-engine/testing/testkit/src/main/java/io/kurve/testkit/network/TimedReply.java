package io.kurve.testkit.network;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.time.EventLoop;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Gives a simulated transport the timeout of the real one: the sender gets a failure when the
 * request's time is over, and a later reply is dropped.
 */
public final class TimedReply implements Consumer<DataReply> {
  private final Consumer<DataReply> sender;
  private final EventLoop.Timer timer;
  private boolean answered;

  public TimedReply(EventLoop loop, DataRequest request, Consumer<DataReply> sender) {
    ErrorCode code =
        request.operation() instanceof DataRequest.Read
            ? ErrorCode.UNAVAILABLE
            : ErrorCode.UNKNOWN_OUTCOME;
    this.sender = sender;
    this.timer =
        loop.schedule(
            request.context().remaining(),
            () -> accept(new DataReply.Failed(code, Optional.empty(), "no answer in time")));
  }

  @Override
  public void accept(DataReply reply) {
    if (!answered) {
      answered = true;
      timer.cancel();
      sender.accept(reply);
    }
  }
}
