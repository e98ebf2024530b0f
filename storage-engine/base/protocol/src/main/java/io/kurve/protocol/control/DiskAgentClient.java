package io.kurve.protocol.control;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.convert.DiskMessages;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.v1.Nothing;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The disk agent of one machine. */
public final class DiskAgentClient implements DiskAgent, AutoCloseable {

  private final ControlChannel channel;
  private final Duration timeout;

  /**
   * @param timeout of each call; a format goes on behind it, and is waited for by asking again
   */
  public DiskAgentClient(HostAndPort address, Identity self, Duration timeout) {
    this.channel = ControlChannel.to(address, CertificateRole.DISK_AGENT, self, Optional.empty());
    this.timeout = timeout;
  }

  @Override
  public CompletionStage<List<FoundDisk>> disks() {
    return DiskAgentServices.DISKS.call(this::call, Nothing.getDefaultInstance());
  }

  @Override
  public CompletionStage<Void> format(String identity, StoreId store, boolean overwrite) {
    return Failures.refusedOnlyByService(
        DiskAgentServices.FORMAT.call(this::call, DiskMessages.order(identity, store, overwrite)));
  }

  @Override
  public CompletionStage<Void> wipe(String identity, StoreId store) {
    return DiskAgentServices.WIPE.call(this::call, DiskMessages.order(identity, store, false));
  }

  @Override
  public CompletionStage<String> mark(String identity, boolean overwrite) {
    return DiskAgentServices.MARK.call(this::call, DiskMessages.markOrder(identity, overwrite));
  }

  @Override
  public CompletionStage<Void> unmark(String identity) {
    return DiskAgentServices.UNMARK.call(this::call, DiskMessages.name(identity));
  }

  @Override
  public CompletionStage<String> fingerprint(String path) {
    return DiskAgentServices.FINGERPRINT.call(this::call, DiskMessages.name(path));
  }

  @Override
  public CompletionStage<List<FoundStore>> stores() {
    return DiskAgentServices.STORES.call(this::call, Nothing.getDefaultInstance());
  }

  private <A, B> CompletableFuture<B> call(MethodDescriptor<A, B> method, A request) {
    return channel.call(method, request, Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS));
  }

  @Override
  public void close() {
    channel.close();
  }
}
