package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.protocol.convert.DiskMessages;
import io.kurve.protocol.v1.DiskAgentGrpc;
import io.kurve.protocol.v1.DiskOrder;
import io.kurve.protocol.v1.FoundDiskList;
import io.kurve.protocol.v1.Nothing;
import java.util.List;

/** What a disk agent offers. */
public record DiskAgentServices(DiskAgent agent) implements ControlServices {
  static final Rpc<DiskAgent, Nothing, List<FoundDisk>> DISKS =
      Rpc.<DiskAgent, Nothing, FoundDiskList, List<FoundDisk>>of(
          DiskAgentGrpc.getDisksMethod(),
          (service, _) -> service.disks(),
          DiskMessages::disks,
          DiskMessages::disks);

  static final Rpc<DiskAgent, DiskOrder, Void> FORMAT =
      Rpc.withoutResult(
          DiskAgentGrpc.getFormatMethod(),
          (service, request) ->
              service.format(
                  request.getIdentity(), DiskMessages.store(request), request.getOverwrite()));

  static final Rpc<DiskAgent, DiskOrder, Void> WIPE =
      Rpc.withoutResult(
          DiskAgentGrpc.getWipeMethod(),
          (service, request) -> service.wipe(request.getIdentity(), DiskMessages.store(request)));

  @Override
  public String name() {
    return "disk agent";
  }

  ServerServiceDefinition bind() {
    return Rpc.bind(DiskAgentGrpc.getServiceDescriptor(), agent, List.of(DISKS, FORMAT, WIPE));
  }
}
