package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.Maintenance.StopRefusal;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.protocol.v1.ChangeRebuildLimitsRequest;
import io.kurve.protocol.v1.PermitStopReply;
import io.kurve.protocol.v1.RebuildLimitsRecord;
import java.time.Duration;
import java.util.Optional;

/** Permits to stop servers, and the limits of rebuilds. */
public final class MaintenanceMessages {
  private MaintenanceMessages() {}

  public static PermitStopReply answer(StopAnswer answer) {
    PermitStopReply.Builder reply = PermitStopReply.newBuilder();
    return switch (answer) {
      case StopAnswer.Permitted permitted ->
          reply.setLeftMillis(permitted.left().toMillis()).build();
      case StopAnswer.Refused refused ->
          reply
              .setRefusal(
                  switch (refused.why()) {
                    case ANOTHER_SERVER -> io.kurve.protocol.v1.StopRefusal.STOP_ANOTHER_SERVER;
                    case NO_MAJORITY -> io.kurve.protocol.v1.StopRefusal.STOP_NO_MAJORITY;
                  })
              .setText(refused.text())
              .build();
    };
  }

  public static StopAnswer answer(PermitStopReply reply) {
    if (reply.hasLeftMillis()) {
      return new StopAnswer.Permitted(Duration.ofMillis(reply.getLeftMillis()));
    }
    return new StopAnswer.Refused(
        switch (reply.getRefusal()) {
          case STOP_ANOTHER_SERVER -> StopRefusal.ANOTHER_SERVER;
          case STOP_NO_MAJORITY -> StopRefusal.NO_MAJORITY;
          case STOP_REFUSAL_UNSPECIFIED, UNRECOGNIZED ->
              throw new BadMessage("unknown refusal of a stop: " + reply.getText());
        },
        reply.getText());
  }

  public static RebuildLimitsRecord limits(RebuildLimits limits) {
    return RebuildLimitsRecord.newBuilder()
        .setBytesPerSecond(limits.bytesPerSecond())
        .setMoves(limits.moves())
        .build();
  }

  public static RebuildLimits limits(RebuildLimitsRecord record) {
    return checked(() -> new RebuildLimits(record.getBytesPerSecond(), record.getMoves()));
  }

  public static ChangeRebuildLimitsRequest change(RebuildLimits.Change change) {
    ChangeRebuildLimitsRequest.Builder request = ChangeRebuildLimitsRequest.newBuilder();
    change.bytesPerSecond().ifPresent(request::setBytesPerSecond);
    change.moves().ifPresent(request::setMoves);
    return request.build();
  }

  public static RebuildLimits.Change change(ChangeRebuildLimitsRequest request) {
    return checked(() ->
        new RebuildLimits.Change(
            Optional.of(request.getBytesPerSecond()).filter(_ -> request.hasBytesPerSecond()),
            Optional.of(request.getMoves()).filter(_ -> request.hasMoves())));
  }
}
