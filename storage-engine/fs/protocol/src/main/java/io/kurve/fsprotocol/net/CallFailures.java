package io.kurve.fsprotocol.net;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.fsprotocol.v1.CallFailure;
import io.kurve.fsprotocol.v1.MetaserverReply;
import java.util.Arrays;

/** Errors on their way from a metaserver to its caller. */
final class CallFailures {
  private CallFailures() {}

  static MetaserverReply reply(KurveException failure) {
    return MetaserverReply.newBuilder()
        .setFailure(
            CallFailure.newBuilder()
                .setCode(failure.code().name())
                .setText(failure.text())
                .setRemedy(failure.cure()))
        .build();
  }

  static KurveException exception(CallFailure failure) {
    ErrorCode code =
        Arrays.stream(ErrorCode.values())
            .filter(known -> known.name().equals(failure.getCode()))
            .findFirst()
            .orElse(ErrorCode.INTERNAL);
    return new KurveException(code, failure.getText(), failure.getRemedy());
  }

  /** Anything but a {@link KurveException} becomes INTERNAL. */
  static KurveException of(Throwable thrown) {
    return Stages.cause(thrown) instanceof KurveException known
        ? known
        : new KurveException(
            ErrorCode.INTERNAL,
            String.valueOf(Stages.cause(thrown)),
            "see the metaserver's log",
            thrown);
  }
}
