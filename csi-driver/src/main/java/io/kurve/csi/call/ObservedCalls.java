package io.kurve.csi.call;

import io.grpc.ServerInterceptor;
import io.kurve.core.telemetry.Tracer;
import io.kurve.csi.v1.Creation;
import io.kurve.csi.v1.Expansion;
import io.kurve.csi.v1.OneVolume;
import io.kurve.csi.v1.PodMount;
import io.kurve.csi.v1.Publishing;
import io.kurve.csi.v1.Stage;
import io.kurve.csi.v1.Unpublishing;
import io.kurve.csi.v1.VolumeAtPath;
import io.kurve.protocol.observability.CallObserver;
import java.util.Optional;
import java.util.regex.Pattern;

/** Which CSI calls start a trace, and which volume a call's span and log lines name. */
final class ObservedCalls {
  /** Kubernetes repeats these all the time, or they ask only the driver itself. */
  private static final Pattern ROUTINE =
      Pattern.compile(
          ".*/(Probe|.*Capabilities|.*Info|NodeGetVolumeStats|NotifyRegistrationStatus)");

  private ObservedCalls() {}

  static ServerInterceptor interceptor(Tracer tracer) {
    return new CallObserver(tracer, ROUTINE.asMatchPredicate().negate(), ObservedCalls::volumeOf);
  }

  private static Optional<String> volumeOf(Object request) {
    String volume =
        switch (request) {
          case Creation call -> call.getName();
          case OneVolume call -> call.getHandle();
          case Publishing call -> call.getHandle();
          case Unpublishing call -> call.getHandle();
          case Expansion call -> call.getHandle();
          case Stage call -> call.getHandle();
          case PodMount call -> call.getHandle();
          case VolumeAtPath call -> call.getHandle();
          default -> "";
        };
    return volume.isEmpty() ? Optional.empty() : Optional.of(volume);
  }
}
