package io.kurve.csi.controller;

import io.kurve.csi.call.CsiException;
import io.kurve.csi.v1.ControllerGetVolumeResponse;
import io.kurve.csi.v1.GetCapacityResponse;
import io.kurve.csi.v1.Int64Value;
import io.kurve.csi.v1.ListVolumesResponse;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesRequest;
import io.kurve.csi.v1.ValidateVolumeCapabilitiesResponse;
import io.kurve.csi.v1.VolumeCapability;
import java.util.Optional;
import java.util.function.Function;

/** The replies that are the same for block volumes and shared file systems. */
final class ControllerReplies {
  private ControllerReplies() {}

  /**
   * @param objection returns or throws the reason why the volume does not offer a capability
   */
  static ValidateVolumeCapabilitiesResponse verdict(
      ValidateVolumeCapabilitiesRequest request,
      Function<VolumeCapability, Optional<String>> objection) {
    ValidateVolumeCapabilitiesResponse.Builder verdict =
        ValidateVolumeCapabilitiesResponse.newBuilder();
    try {
      for (VolumeCapability capability : request.getCapabilitiesList()) {
        Optional<String> reason = objection.apply(capability);
        if (reason.isPresent()) {
          return verdict.setText(reason.get()).build();
        }
      }
    } catch (CsiException notServed) {
      return verdict.setText(String.valueOf(notServed.getMessage())).build();
    }
    verdict
        .getConfirmedBuilder()
        .putAllVolumeContext(request.getVolumeContextMap())
        .addAllCapabilities(request.getCapabilitiesList());
    return verdict.build();
  }

  static GetCapacityResponse capacity(long freeBytes, long largestVolumeBytes) {
    return GetCapacityResponse.newBuilder()
        .setFreeBytes(freeBytes)
        .setLargestVolumeBytes(Int64Value.newBuilder().setValue(largestVolumeBytes))
        .build();
  }

  static ControllerGetVolumeResponse volume(ListVolumesResponse.Entry entry) {
    return ControllerGetVolumeResponse.newBuilder()
        .setVolume(entry.getVolume())
        .setState(
            ControllerGetVolumeResponse.VolumeStatus.newBuilder()
                .addAllPublishedNodes(entry.getState().getPublishedNodesList()))
        .build();
  }
}
