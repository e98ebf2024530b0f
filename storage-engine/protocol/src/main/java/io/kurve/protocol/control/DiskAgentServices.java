package io.kurve.protocol.control;

import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.protocol.convert.DiskMessages;
import io.kurve.protocol.v1.DiskAgentGrpc;
import io.kurve.protocol.v1.DiskOrder;
import io.kurve.protocol.v1.FoundDiskList;
import io.kurve.protocol.v1.Nothing;

/** What a disk agent offers. */
public record DiskAgentServices(DiskAgent agent) implements ControlServices {

  @Override
  public String name() {
    return "disk agent";
  }

  BindableService bindable() {
    return new DiskAgentGrpc.DiskAgentImplBase() {
      @Override
      public void disks(Nothing request, StreamObserver<FoundDiskList> out) {
        Answers.answer(
            out,
            agent::disks,
            disks ->
                FoundDiskList.newBuilder()
                    .addAllDisks(disks.stream().map(DiskMessages::disk).toList())
                    .build());
      }

      @Override
      public void format(DiskOrder order, StreamObserver<Nothing> out) {
        Answers.done(
            out,
            () ->
                agent.format(order.getIdentity(), DiskMessages.store(order), order.getOverwrite()));
      }

      @Override
      public void wipe(DiskOrder order, StreamObserver<Nothing> out) {
        Answers.done(out, () -> agent.wipe(order.getIdentity(), DiskMessages.store(order)));
      }
    };
  }
}
