package io.kurve.protocol.control;

import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.v1.ChunkserverRegistryGrpc;
import io.kurve.protocol.v1.HeartbeatRequest;
import io.kurve.protocol.v1.PermitEraseRequest;
import io.kurve.protocol.v1.RegisterRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link ChunkserverRegistry} on the wire, and their client stub. */
record RegistryMethods(Caller mds) implements ChunkserverRegistry {
  private static final Rpc<ChunkserverRegistry, RegisterRequest, Registration> REGISTER =
      Rpc.of(
          ChunkserverRegistryGrpc.getRegisterMethod(),
          (service, request) -> service.register(ChunkserverMessages.newcomer(request)),
          ChunkserverMessages::registration,
          ChunkserverMessages::registration);

  @Override
  public CompletionStage<Registration> register(Newcomer newcomer) {
    return REGISTER.call(mds, ChunkserverMessages.newcomer(newcomer));
  }

  private static final Rpc<ChunkserverRegistry, HeartbeatRequest, HeartbeatReply> HEARTBEAT =
      Rpc.of(
          ChunkserverRegistryGrpc.getHeartbeatMethod(),
          (service, request) -> service.heartbeat(ChunkserverMessages.report(request)),
          ChunkserverMessages::answer,
          ChunkserverMessages::answer);

  @Override
  public CompletionStage<HeartbeatReply> heartbeat(ChunkserverReport report) {
    return HEARTBEAT.call(mds, ChunkserverMessages.report(report));
  }

  private static final Rpc<ChunkserverRegistry, PermitEraseRequest, Void> PERMIT_ERASE =
      Rpc.withoutResult(
          ChunkserverRegistryGrpc.getPermitEraseMethod(),
          (service, request) -> service.permitErase(ChunkserverMessages.damagedStore(request)));

  @Override
  public CompletionStage<Void> permitErase(DamagedStore store) {
    return PERMIT_ERASE.call(mds, ChunkserverMessages.damagedStore(store));
  }

  static final MdsMethods.Service<ChunkserverRegistry> TABLE =
      new MdsMethods.Service<>(
          ChunkserverRegistry.class,
          ChunkserverRegistryGrpc.getServiceDescriptor(),
          MdsServices::chunkservers,
          List.of(
              REGISTER.requires(Precondition.REPORT),
              HEARTBEAT.requires(Precondition.REPORT),
              PERMIT_ERASE.requires(Precondition.READY)));
}
