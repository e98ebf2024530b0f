package io.kurve.blockdev.host;

import io.kurve.blockdev.block.VolumeHost;
import io.kurve.blockdev.mount.MountHost;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A host's devices and mounts. They end side by side, so a stall of one does not delay the other.
 */
final class Served {
  private static final Duration HAND_OVER = Duration.ofSeconds(2);

  private final VolumeHost devices;
  private volatile Optional<FileSystemSupport> fileSystems = Optional.empty();

  Served(VolumeHost devices) {
    this.devices = devices;
  }

  MountHost add(FileSystemSupport started) {
    fileSystems = Optional.of(started);
    return started.mounts();
  }

  void shutDown() {
    Optional<CompletableFuture<Boolean>> unmounted =
        fileSystems.map(all -> all.mounts().shutDown());
    devices.shutDown();
    unmounted.ifPresent(CompletableFuture::join);
    fileSystems.ifPresent(FileSystemSupport::close);
  }

  /** After this only the end of the process may follow. */
  void handOver() throws InterruptedException {
    Optional<CompletableFuture<Void>> suspended = fileSystems.map(all -> all.mounts().handOver());
    devices.handOver(HAND_OVER);
    suspended.ifPresent(CompletableFuture::join);
  }
}
