package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.AttachRequest;
import io.kurve.protocol.v1.DetachRequest;
import io.kurve.protocol.v1.DeviceList;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.VolumeHostGrpc;
import io.kurve.protocol.v1.VolumeName;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/** What a volume host offers on its unix socket. */
public record VolumeHostServices(VolumeHostService host, Optional<MountService> mounts)
    implements ControlServices {
  static final Rpc<VolumeHostService, AttachRequest, AttachedDevice> ATTACH =
      Rpc.of(
          VolumeHostGrpc.getAttachMethod(),
          (service, request) ->
              service.attach(
                  request.getName(),
                  Ids.checked(() ->
                      new TreeSet<>(
                          request.getTakeOverList().stream().map(AttachmentId::new).toList()))),
          VolumeMessages::device,
          VolumeMessages::device);

  static final Rpc<VolumeHostService, DetachRequest, Void> DETACH =
      Rpc.withoutResult(
          VolumeHostGrpc.getDetachMethod(),
          (service, request) -> service.detach(request.getName(), request.getForce()));

  static final Rpc<VolumeHostService, Nothing, List<AttachedDevice>> LIST =
      Rpc.of(
          VolumeHostGrpc.getListMethod(),
          (service, _) -> service.list(),
          devices ->
              DeviceList.newBuilder()
                  .addAllDevices(devices.stream().map(VolumeMessages::device).toList())
                  .build(),
          list -> list.getDevicesList().stream().map(VolumeMessages::device).toList());

  static final Rpc<VolumeHostService, VolumeName, AttachedDevice> INFO =
      Rpc.of(
          VolumeHostGrpc.getInfoMethod(),
          (service, request) -> service.info(request.getName()),
          VolumeMessages::device,
          VolumeMessages::device);

  static final Rpc<VolumeHostService, VolumeName, AttachedDevice> RESIZE =
      Rpc.of(
          VolumeHostGrpc.getResizeMethod(),
          (service, request) -> service.resize(request.getName()),
          VolumeMessages::device,
          VolumeMessages::device);

  /** Without file systems, as volume hosts of earlier releases are. */
  public VolumeHostServices(VolumeHostService host) {
    this(host, Optional.empty());
  }

  @Override
  public String name() {
    return "volume host";
  }

  List<ServerServiceDefinition> bind() {
    ServerServiceDefinition devices =
        Rpc.bind(
            VolumeHostGrpc.getServiceDescriptor(),
            host,
            List.of(ATTACH, DETACH, LIST, INFO, RESIZE));
    return mounts
        .map(service -> List.of(devices, MountMethods.bind(service)))
        .orElse(List.of(devices));
  }
}
