package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.protocol.convert.DiskMessages;
import io.kurve.protocol.v1.DiskAgentGrpc;
import io.kurve.protocol.v1.DiskFingerprint;
import io.kurve.protocol.v1.DiskName;
import io.kurve.protocol.v1.DiskOrder;
import io.kurve.protocol.v1.FoundDiskList;
import io.kurve.protocol.v1.MarkOrder;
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

  static final Rpc<DiskAgent, MarkOrder, String> MARK =
      Rpc.of(
          DiskAgentGrpc.getMarkMethod(),
          (service, request) -> service.mark(request.getIdentity(), request.getOverwrite()),
          DiskMessages::fingerprint,
          DiskFingerprint::getDigest);

  static final Rpc<DiskAgent, Nothing, List<FoundStore>> STORES =
      Rpc.of(
          DiskAgentGrpc.getStoresMethod(),
          (service, _) -> service.stores(),
          DiskMessages::stores,
          DiskMessages::stores);

  static final Rpc<DiskAgent, DiskName, Void> UNMARK =
      Rpc.withoutResult(
          DiskAgentGrpc.getUnmarkMethod(), (service, request) -> service.unmark(request.getName()));

  static final Rpc<DiskAgent, DiskName, String> FINGERPRINT =
      Rpc.of(
          DiskAgentGrpc.getFingerprintMethod(),
          (service, request) -> service.fingerprint(request.getName()),
          DiskMessages::fingerprint,
          DiskFingerprint::getDigest);

  @Override
  public String name() {
    return "disk agent";
  }

  ServerServiceDefinition bind() {
    return Rpc.bind(
        DiskAgentGrpc.getServiceDescriptor(),
        agent,
        List.of(DISKS, FORMAT, WIPE, MARK, UNMARK, FINGERPRINT, STORES));
  }
}
