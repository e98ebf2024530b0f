package io.kurve.blockdev.block;

import io.kurve.blockdev.fuse.FuseLimits;
import io.kurve.blockdev.fuse.FuseMetrics;
import io.kurve.blockdev.fuse.FuseMounts;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.linux.loop.LoopDevice;
import io.kurve.linux.loop.LoopDevices;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.Posix;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A volume's block device that a command serves, without a volume host or a keeper. Its FUSE mount
 * is detached at once, so that the mount ends with the device, even after {@code kill -9}.
 */
public final class StandaloneDevice {
  private static final Logger LOG = LoggerFactory.getLogger(StandaloneDevice.class);
  private static final Duration MAX_WAIT_FOR_USERS = Duration.ofSeconds(3);
  private static final String XFS_MAGIC = "XFSB";

  private final BlockVolume volume;
  private final LoopDevice device;
  private final CompletableFuture<String> ended = new CompletableFuture<>();

  /**
   * @param onEnd runs when the kernel has given the device up
   */
  public StandaloneDevice(BlockVolume volume, Runnable onEnd)
      throws IOException, InterruptedException {
    this.volume = volume;
    var _ = ended.thenRun(onEnd);
    Posix posix = new Posix();
    DescriptorOwner descriptors = new DescriptorOwner(posix);
    Path parent = Files.createTempDirectory("kurve-device-");
    FuseMounts mounts =
        new FuseMounts(
            posix,
            descriptors,
            parent,
            FuseLimits.standard(),
            new FuseMetrics(new CollectorRegistry()),
            StandaloneDevice::halt);
    try {
      mounts.remember(volume.attachment());
      Path file = mounts.mount(volume, ended::complete).file();
      try {
        this.device =
            new LoopDevices(posix, descriptors, /* writesToChunkservers= */ false)
                .configure(volume.attachment(), file, volume.volume().logicalBlockBytes());
      } finally {
        posix.unmount(String.valueOf(file.getParent()), Posix.MNT_DETACH);
      }
    } finally {
      mounts.forget(volume.attachment());
      Files.delete(parent);
    }
  }

  private static Error halt(String what, Throwable cause) {
    LOG.error("halting: {}", what, cause);
    Runtime.getRuntime().halt(ExitCode.INTERNAL.number());
    return new AssertionError(what, cause);
  }

  public Path path() {
    return device.path();
  }

  /** The kernel replays the journal first. From then on, the device ends with its last mount. */
  public void mountReadOnly(Path directory) throws IOException, InterruptedException {
    byte[] magic = new byte[XFS_MAGIC.length()];
    Stages.await(volume.read(0, ByteBuffer.wrap(magic)));
    // The original may be mounted on the same machine.
    String copy = new String(magic, StandardCharsets.US_ASCII).equals(XFS_MAGIC) ? ",nouuid" : "";
    boolean isNew = !Files.exists(directory);
    requireEmpty(directory);
    Optional<String> failure =
        run(
            "mount",
            "-o",
            "ro,nosuid,nodev,noexec" + copy,
            path().toString(),
            directory.toRealPath().toString());
    if (failure.isPresent()) {
      if (isNew) {
        Files.delete(directory);
      }
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the file system of " + volume.volume().name() + " cannot be mounted: " + failure.get(),
          "see dmesg; for a disk with partitions or without a file system, omit DIR and use the device");
    }
    device.release(() -> {});
  }

  private static void requireEmpty(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      Files.createDirectories(directory);
    }
    String[] entries = directory.toFile().list();
    if (entries == null || entries.length > 0) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          directory + " is not an empty directory",
          "name an empty or new directory; after a killed command, unmount this one first");
    }
  }

  /** Unmounts the device everywhere. Files that are still open fail once this process has ended. */
  public void remove(Consumer<String> warn) throws IOException, InterruptedException {
    try {
      for (MountTable.Mount mount : MountTable.own().mounts().reversed()) {
        // After the end, the number may be another device's.
        if (mount.source().matches(path() + "(p\\d+)?") && !ended.isDone()) {
          run("umount", "-l", mount.point())
              .ifPresent(cause -> warn.accept(mount.point() + " stays mounted: " + cause));
        }
      }
    } finally {
      device.release(() -> {});
    }
    if (!Stages.ends(ended, MAX_WAIT_FOR_USERS)) {
      warn.accept(path() + " is still in use, and goes away when its last user closes it");
    }
  }

  /**
   * Returns the error, if any. A thread of this process must not wait for the device: after a kill,
   * it would wait for ever for the threads that serve the device.
   */
  private static Optional<String> run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (InputStream output = process.getInputStream()) {
      String text = new String(output.readAllBytes(), StandardCharsets.UTF_8);
      return process.waitFor() == 0
          ? Optional.empty()
          : Optional.of(text.lines().findFirst().orElse(command[0] + " has failed"));
    }
  }
}
