package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import io.kurve.blockdev.block.AttachmentState.Failed;
import io.kurve.blockdev.block.AttachmentState.Serving;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.telemetry.Span;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates or inherits a volume's device, and removes its link if the device fails. */
final class Attacher {
  private static final Logger LOG = LoggerFactory.getLogger(Attacher.class);

  private final Attachments attachments;
  private final AttachmentOpener attachmentOpener;
  private final Devices devices;
  private final Detacher detacher;
  private final Duration flushTimeout;

  Attacher(
      Attachments attachments,
      AttachmentOpener attachmentOpener,
      Devices devices,
      Detacher detacher,
      Duration flushTimeout) {
    this.attachments = attachments;
    this.attachmentOpener = attachmentOpener;
    this.devices = devices;
    this.detacher = detacher;
    this.flushTimeout = flushTimeout;
  }

  interface Making {
    Device make(Consumer<String> onFailed) throws IOException;
  }

  /** Takes a device over that an earlier process made. Nobody else asks for anything yet. */
  void goOn(String volumeName, Making making) throws IOException, InterruptedException {
    VolumeAttachment inherited = new VolumeAttachment(volumeName);
    inherited.beginOperation(Operations.DEADLINE);
    try {
      opened(inherited, making.make(why -> failed(inherited, why)));
      if (!attachments.putIfAbsent(inherited).equals(inherited)) {
        throw new IllegalStateException(
            "volume " + volumeName + " was received twice from the keeper");
      }
    } finally {
      inherited.endOperation();
    }
  }

  AttachedDevice attach(String volumeName, TakeOver takeOver)
      throws IOException, InterruptedException {
    devices.verifyName(volumeName);
    while (true) {
      VolumeAttachment fresh = new VolumeAttachment(volumeName);
      fresh.beginOperation(Operations.DEADLINE);
      try {
        VolumeAttachment present = attachments.putIfAbsent(fresh);
        if (present.equals(fresh)) {
          return open(fresh, takeOver);
        }
        Optional<AttachedDevice> device = attached(present);
        if (device.isPresent()) {
          return device.get();
        }
      } finally {
        fresh.endOperation();
      }
    }
  }

  /** Empty when the one that was here is gone. */
  private Optional<AttachedDevice> attached(VolumeAttachment present)
      throws IOException, InterruptedException {
    present.beginOperation(Operations.DEADLINE);
    try {
      return switch (present.state()) {
        case Serving serving -> Optional.of(present.describe(serving.device()));
        case Failed failed -> {
          detacher.release(present, flushTimeout);
          yield Optional.empty();
        }
        case AttachmentState.Opening opening -> Optional.empty();
        case AttachmentState.Releasing releasing -> Optional.empty();
        case AttachmentState.Released released -> Optional.empty();
      };
    } finally {
      present.endOperation();
    }
  }

  private AttachedDevice open(VolumeAttachment attachment, TakeOver takeOver)
      throws IOException, InterruptedException {
    boolean opened = false;
    try {
      BlockVolume volume =
          attachmentOpener.open(attachment.volumeName(), takeOver, Operations.DEADLINE);
      try {
        Device device = createDevice(attachment, volume);
        opened(attachment, device);
        opened = true;
        LOG.info(
            "volume {} attached: {} -> {}, {}",
            attachment.volumeName(),
            device.link(),
            device.loop().path(),
            volume.attachment());
        return attachment.describe(device);
      } finally {
        if (!opened) {
          detacher.closeVolume(volume, Detacher.FORCED_CLOSE_DEADLINE);
        }
      }
    } finally {
      if (!opened) {
        attachments.forget(attachment);
      }
    }
  }

  private Device createDevice(VolumeAttachment attachment, BlockVolume volume)
      throws IOException, InterruptedException {
    Span span = Span.current().child("create device");
    try {
      return devices.make(volume, why -> failed(attachment, why));
    } finally {
      span.end();
    }
  }

  /** Within an operation. It may have failed while it was made. */
  private void opened(VolumeAttachment attachment, Device device) {
    attachment.opened(device);
    if (attachment.hasFailed()) {
      removeLink(attachment, device);
    }
  }

  /** From any thread, which must not wait. All of this host's may be fenced in one moment. */
  private void failed(VolumeAttachment attachment, String why) {
    attachment.failed(why);
    var unused =
        Thread.ofVirtual()
            .name("remove-link of " + attachment.volumeName())
            .start(() -> removeLinkOfDead(attachment));
  }

  /** Whoever opens the volume by its name must not find the device of a fenced attachment. */
  private void removeLinkOfDead(VolumeAttachment attachment) {
    try {
      attachment.beginOperation(Operations.DEADLINE);
      try {
        attachment.device().ifPresent(device -> removeLink(attachment, device));
      } finally {
        attachment.endOperation();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (KurveException e) {
      LOG.warn(
          "the link of volume {} still points to its failed device", attachment.volumeName(), e);
    }
  }

  /** Within an operation: nobody else gets the device's number meanwhile. */
  private void removeLink(VolumeAttachment attachment, Device device) {
    try {
      devices.removeLink(device);
    } catch (IOException | KurveException e) {
      LOG.warn(
          "the link of volume {} still points to its failed device", attachment.volumeName(), e);
    }
  }
}
