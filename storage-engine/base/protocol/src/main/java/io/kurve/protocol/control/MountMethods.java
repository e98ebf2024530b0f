package io.kurve.protocol.control;

import io.grpc.ServerServiceDefinition;
import io.kurve.core.metadata.MountService;
import io.kurve.protocol.v1.MountList;
import io.kurve.protocol.v1.MountRecord;
import io.kurve.protocol.v1.MountRequest;
import io.kurve.protocol.v1.MountsGrpc;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.UnmountRequest;
import io.kurve.protocol.v1.WarmupReply;
import io.kurve.protocol.v1.WarmupRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link MountService} on the wire, and their client stub. */
record MountMethods(Caller host) implements MountService {
  private static final Rpc<MountService, MountRequest, Mounted> MOUNT =
      Rpc.of(
          MountsGrpc.getMountMethod(),
          (service, request) ->
              service.mount(request.getFileSystem(), request.getPath(), request.getReadOnly()),
          MountMethods::toWire,
          MountMethods::fromWire);

  @Override
  public CompletionStage<Mounted> mount(String fileSystem, String path, boolean readOnly) {
    return MOUNT.call(
        host,
        MountRequest.newBuilder()
            .setFileSystem(fileSystem)
            .setPath(path)
            .setReadOnly(readOnly)
            .build());
  }

  private static final Rpc<MountService, UnmountRequest, Void> UNMOUNT =
      Rpc.withoutResult(
          MountsGrpc.getUnmountMethod(),
          (service, request) -> service.unmount(request.getPath(), request.getForce()));

  @Override
  public CompletionStage<Void> unmount(String path, boolean force) {
    return UNMOUNT.call(host, UnmountRequest.newBuilder().setPath(path).setForce(force).build());
  }

  private static final Rpc<MountService, Nothing, List<Mounted>> LIST =
      Rpc.of(
          MountsGrpc.getListMethod(),
          (service, _) -> service.list(),
          mounts ->
              MountList.newBuilder()
                  .addAllMounts(mounts.stream().map(MountMethods::toWire).toList())
                  .build(),
          list -> list.getMountsList().stream().map(MountMethods::fromWire).toList());

  @Override
  public CompletionStage<List<Mounted>> list() {
    return LIST.call(host, Nothing.getDefaultInstance());
  }

  private static final Rpc<MountService, WarmupRequest, Warmed> WARMUP =
      Rpc.of(
          MountsGrpc.getWarmupMethod(),
          (service, request) -> service.warmup(request.getPath()),
          warmed ->
              WarmupReply.newBuilder().setDone(warmed.done()).setBytes(warmed.bytes()).build(),
          reply -> new Warmed(reply.getDone(), reply.getBytes()));

  @Override
  public CompletionStage<Warmed> warmup(String path) {
    return WARMUP.call(host, WarmupRequest.newBuilder().setPath(path).build());
  }

  static ServerServiceDefinition bind(MountService service) {
    return Rpc.bind(
        MountsGrpc.getServiceDescriptor(), service, List.of(MOUNT, UNMOUNT, LIST, WARMUP));
  }

  private static MountRecord toWire(Mounted mount) {
    return MountRecord.newBuilder()
        .setFileSystem(mount.fileSystem())
        .setPath(mount.path())
        .setReadOnly(mount.readOnly())
        .setState(
            switch (mount.state()) {
              case READY -> MountRecord.State.READY;
              case DRAINING -> MountRecord.State.DRAINING;
              case FAILED -> MountRecord.State.FAILED;
            })
        .setProblem(mount.problem())
        .setQuotaBytes(mount.usage().quotaBytes())
        .setUsedBytes(mount.usage().usedBytes())
        .setInodes(mount.usage().inodes())
        .setPendingBytes(mount.pendingBytes())
        .build();
  }

  private static Mounted fromWire(MountRecord mount) {
    return new Mounted(
        mount.getFileSystem(),
        mount.getPath(),
        mount.getReadOnly(),
        switch (mount.getState()) {
          case READY -> MountState.READY;
          case DRAINING -> MountState.DRAINING;
          case FAILED, STATE_UNSPECIFIED, UNRECOGNIZED -> MountState.FAILED;
        },
        mount.getProblem(),
        new MountUsage(mount.getQuotaBytes(), mount.getUsedBytes(), mount.getInodes()),
        mount.getPendingBytes());
  }
}
