package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.linux.loop.DeviceUsers;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes a volume's device and releases its attachment, gracefully or by force. */
final class Detacher {
  private static final Logger LOG = LoggerFactory.getLogger(Detacher.class);
  static final Duration FORCED_CLOSE_DEADLINE = Duration.ofSeconds(2);
  private static final Duration PASSING_USER_DEADLINE = Duration.ofSeconds(1);
  private static final Duration POLL = Duration.ofMillis(20);

  private final Attachments attachments;
  private final Devices devices;
  private final AttachmentReleaser releaser;

  Detacher(Attachments attachments, Devices devices, AttachmentReleaser releaser) {
    this.attachments = attachments;
    this.devices = devices;
    this.releaser = releaser;
  }

  void detach(VolumeAttachment attachment, Duration flush)
      throws IOException, InterruptedException {
    attachment.beginOperation(Operations.DEADLINE);
    try {
      release(attachment, flush);
    } finally {
      attachment.endOperation();
    }
  }

  /** Within an operation. */
  void release(VolumeAttachment attachment, Duration flush)
      throws IOException, InterruptedException {
    Device device = attachment.requireDevice();
    refuseWhileUsed(attachment, device);
    writeOut(attachment, device, flush);
    Device released = attachment.releasing();
    try {
      // Again: a program may have come, written and gone.
      devices.release(released, () -> writeOutLate(attachment, released, flush));
    } catch (IOException | KurveException e) {
      if (e instanceof KurveException refused
          && isKept(refused.code())
          && !released.loop().isReleased()) {
        attachment.keptAfterAll();
        throw e;
      }
      attachment.failed("removing the device failed: " + e.getMessage());
      attachment.keptAfterAll();
      throw e;
    }
    attachments.forget(attachment);
    if (!closeVolume(released.volume(), Operations.DEADLINE)) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "the device of volume "
              + attachment.volumeName()
              + " is removed, but its attachment could not be released yet",
          "this host keeps retrying; see `kurve cluster status` for what is missing");
    }
  }

  private void writeOut(VolumeAttachment attachment, Device device, Duration deadline)
      throws IOException, InterruptedException {
    if (!attachment.hasFailed()) {
      devices.flush(device, deadline);
    }
  }

  private void writeOutLate(VolumeAttachment attachment, Device device, Duration deadline)
      throws InterruptedException {
    try {
      writeOut(attachment, device, deadline);
    } catch (IOException e) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "%s of volume %s stays attached because the final flush failed: %s"
              .formatted(device.loop().path(), attachment.volumeName(), e.getMessage()),
          "detach again, or detach by force and lose the cached writes",
          e);
    }
  }

  /** Whether a release that ends with this has left the device as it was. */
  private static boolean isKept(ErrorCode code) {
    return code == ErrorCode.IN_USE || code == ErrorCode.UNAVAILABLE;
  }

  void detachByForce(VolumeAttachment attachment) throws IOException, InterruptedException {
    String why = "detached by force";
    // Before waiting for our turn: an ordinary detach may hang in the stall that this ends.
    boolean aborted = abort(attachment, why);
    attachment.beginOperation(Operations.DEADLINE);
    try {
      Device device = attachment.requireDevice();
      if (!aborted) { // it was being made: what stalls it now would hold the attachment, too
        boolean ignored = abort(attachment, why);
      }
      List<String> mountPoints = device.loop().users().mountPoints();
      Device released = attachment.releasing();
      try {
        devices.releaseByForce(released);
      } catch (IOException | RuntimeException e) {
        attachment.keptAfterAll();
        throw e;
      }
      attachments.forget(attachment);
      if (!mountPoints.isEmpty()) {
        LOG.warn(
            "{} of volume {} is still mounted at {} and returns EIO; the device is"
                + " removed when it is unmounted",
            released.loop().path(),
            attachment.volumeName(),
            String.join(", ", mountPoints));
      }
      if (!closeVolume(released.volume(), FORCED_CLOSE_DEADLINE)) {
        LOG.warn(
            "{} of volume {} is not released yet: the cluster does not answer; retrying",
            released.volume().attachment(),
            attachment.volumeName());
      }
    } finally {
      attachment.endOperation();
    }
  }

  private void refuseWhileUsed(VolumeAttachment attachment, Device device)
      throws IOException, InterruptedException {
    DeviceUsers users = devices.users(device);
    long end = System.nanoTime() + PASSING_USER_DEADLINE.toNanos();
    // Programs that look at each new block device (udev) come and go.
    while (!users.isClaimed() && !users.none() && System.nanoTime() < end) {
      Thread.sleep(POLL);
      users = devices.users(device);
    }
    if (!users.none()) {
      throw new KurveException(
          ErrorCode.IN_USE,
          "volume "
              + attachment.volumeName()
              + " is in use: "
              + device.loop().path()
              + " is "
              + users.describeOr(""),
          users.mountPoints().isEmpty()
              ? "stop whatever uses the device, then detach"
              : "unmount it (umount " + users.mountPoints().getFirst() + "), then detach");
    }
  }

  /**
   * @return whether there was a device to do it to
   */
  boolean abort(VolumeAttachment attachment, String why) throws IOException, InterruptedException {
    Optional<Device> device = attachment.device();
    if (device.isPresent()) {
      attachment.failed(why);
      devices.abort(device.get(), why);
    }
    return device.isPresent();
  }

  /**
   * @return false when that is not done at the deadline; it goes on
   */
  boolean closeVolume(BlockVolume volume, Duration deadline) throws InterruptedException {
    CompletableFuture<Void> closed =
        releaser
            .start(volume.attachment() + " of volume " + volume.volume().name(), volume::close)
            .thenRun(() -> devices.forget(volume.attachment()));
    try {
      var unused = Operations.await(closed, deadline);
      return true;
    } catch (TimeoutException e) {
      return false;
    }
  }
}
