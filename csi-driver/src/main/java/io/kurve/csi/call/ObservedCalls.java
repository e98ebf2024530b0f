package io.kurve.csi.call;

import io.grpc.ServerInterceptor;
import io.kurve.core.telemetry.Tracer;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerGetVolumeRequest;
import io.kurve.csi.v1.ControllerPublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.NodeExpandVolumeRequest;
import io.kurve.csi.v1.NodeGetVolumeStatsRequest;
import io.kurve.csi.v1.NodePublishVolumeRequest;
import io.kurve.csi.v1.NodeStageVolumeRequest;
import io.kurve.csi.v1.NodeUnpublishVolumeRequest;
import io.kurve.csi.v1.NodeUnstageVolumeRequest;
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
          case CreateVolumeRequest call -> call.getName();
          case DeleteVolumeRequest call -> call.getHandle();
          case ControllerGetVolumeRequest call -> call.getHandle();
          case ControllerPublishVolumeRequest call -> call.getHandle();
          case ControllerUnpublishVolumeRequest call -> call.getHandle();
          case ControllerExpandVolumeRequest call -> call.getHandle();
          case NodeStageVolumeRequest call -> call.getHandle();
          case NodePublishVolumeRequest call -> call.getHandle();
          case NodeUnstageVolumeRequest call -> call.getHandle();
          case NodeUnpublishVolumeRequest call -> call.getHandle();
          case NodeGetVolumeStatsRequest call -> call.getHandle();
          case NodeExpandVolumeRequest call -> call.getHandle();
          default -> "";
        };
    return volume.isEmpty() ? Optional.empty() : Optional.of(volume);
  }
}
