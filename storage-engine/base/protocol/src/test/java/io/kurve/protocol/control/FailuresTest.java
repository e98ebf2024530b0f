package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class FailuresTest {
  /** As gRPC tells of a server that dies in the middle of a call, or of each of its handshakes. */
  @ParameterizedTest
  @EnumSource(names = {"UNKNOWN", "INTERNAL", "UNAUTHENTICATED"})
  void aCallWhoseConnectionBreaksIsToBeMadeAgain(Status.Code code) {
    Status broken =
        code.toStatus().withDescription("channel closed").withCause(new ClosedChannelException());

    KurveException failure = Failures.fromStatus(broken, new Metadata(), "mds-1");

    assertThat(failure.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(failure.text()).contains("mds-1", "channel closed");
  }

  @Test
  void whatWentWrongInsideAServerStaysItsFault() {
    StatusRuntimeException sent = Failures.toStatus(new IllegalStateException("a bug"));

    KurveException failure = Failures.fromStatus(sent.getStatus(), sent.getTrailers(), "mds-1");

    assertThat(failure.code()).isEqualTo(ErrorCode.INTERNAL);
  }
}
