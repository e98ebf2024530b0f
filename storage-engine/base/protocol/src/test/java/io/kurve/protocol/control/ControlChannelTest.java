package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kurve.protocol.v1.Hello;
import io.kurve.protocol.v1.SessionGrpc;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ControlChannelTest {
  @Test
  void aCallThatIsCancelledBeforeItStartsFailsAndThrowsNothing() {
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", 1)
            .usePlaintext()
            .intercept(new Cancelling())
            .build()
            .shutdownNow();
    var answer =
        ControlChannel.unary(
            channel,
            SessionGrpc.getOpenMethod(),
            Hello.getDefaultInstance(),
            Deadline.after(10, TimeUnit.SECONDS));
    assertThat(Status.fromThrowable(answer.exceptionNow()).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(answer.exceptionNow()).hasCauseInstanceOf(IllegalStateException.class);
  }

  /** What another thread does that closes the channel in this moment. */
  private static final class Cancelling implements ClientInterceptor {
    @Override
    public <A, B> ClientCall<A, B> interceptCall(
        MethodDescriptor<A, B> method, CallOptions options, Channel next) {
      ClientCall<A, B> call = next.newCall(method, options);
      call.cancel("the channel is closed", null);
      return call;
    }
  }
}
