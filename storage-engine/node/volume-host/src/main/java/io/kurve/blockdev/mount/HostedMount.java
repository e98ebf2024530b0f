package io.kurve.blockdev.mount;

import io.kurve.blockdev.fuse.FileConnection;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.MountUsage;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountStatus;
import io.kurve.linux.posix.MountTable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One mount that this process serves.
 *
 * <pre>
 *   serving --(the kernel ends the connection, or end)--> draining --(all is committed)--> closed
 * </pre>
 */
final class HostedMount {
  private static final Logger LOG = LoggerFactory.getLogger(HostedMount.class);

  private final MountDeposit deposit;
  private final FileConnection connection;
  private final Mount client;
  private final Backends.Backend backend;
  private final AtomicBoolean ending = new AtomicBoolean();
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();

  HostedMount(
      MountDeposit deposit, FileConnection connection, Mount client, Backends.Backend backend) {
    this.deposit = deposit;
    this.connection = connection;
    this.client = client;
    this.backend = backend;
  }

  MountPlace place() {
    return MountPlace.of(client.settings());
  }

  String fileSystem() {
    return client.settings().fileSystem();
  }

  Mount client() {
    return client;
  }

  boolean resends() {
    return deposit.resends();
  }

  /** Whether the kernel's mount is this one, or a bind mount of it. */
  boolean serves(MountTable.Mount mount) {
    // The kernel gives the device number of an ended mount to the next one.
    return !isClosing() && mount.device().equals(deposit.device());
  }

  boolean isClosing() {
    return ending.get() || connection.ended().isDone();
  }

  boolean isFenced() {
    return client.status().state() == MountStatus.State.FENCED;
  }

  CompletableFuture<@Nullable Void> disconnected() {
    return connection.ended();
  }

  CompletableFuture<@Nullable Void> closed() {
    return closed;
  }

  Mounted describe(List<MountTable.Mount> kernel) {
    MountStatus status = client.status();
    String path = place().path();
    boolean inTree = kernel.stream().anyMatch(mount -> serves(mount) && mount.point().equals(path));
    MountState unfenced = inTree ? MountState.READY : MountState.DRAINING;
    String problem = status.problem().orElse("");
    return new Mounted(
        fileSystem(),
        path,
        place().readOnly(),
        isFenced() ? MountState.FAILED : unfenced,
        isFenced() ? problem + "; " + MountHost.REMOUNT : problem,
        new MountUsage(
            status.usage().getQuotaBytes(),
            status.usage().getUsedBytes(),
            status.usage().getInodes()),
        status.pendingBytes());
  }

  /** Aborts the connection if it still exists, then commits what is pending. Does not wait. */
  void end() {
    if (ending.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("unmount of " + place().path()).start(this::drain);
    }
  }

  private void drain() {
    try {
      connection.stop();
      deposit.release();
      connection.awaitCalls();
      client.close();
      LOG.info("{} is unmounted from {}", fileSystem(), place().path());
    } catch (InterruptedException | RuntimeException e) {
      LOG.error(
          "the mount of {} at {} did not close; the next start of this host commits its data",
          fileSystem(),
          place().path(),
          e);
      client.suspend();
      closed.completeExceptionally(e);
    } finally {
      closeBackend();
      closed.complete(null);
    }
  }

  /** Gives up the pending data. It needs the backend to close the session. */
  synchronized void abort() {
    client.abort();
  }

  private synchronized void closeBackend() {
    backend.close().run();
  }

  /** After this only the end of the process may follow. */
  void handOver(Duration deadline) throws InterruptedException {
    if (!ending.get()) {
      connection.handOver(deadline);
    }
    client.suspend();
  }
}
