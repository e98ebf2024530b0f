package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detaches or hands over all devices in parallel when the process ends. */
final class Termination {
  private static final Logger LOG = LoggerFactory.getLogger(Termination.class);

  private final Attachments attachments;
  private final Devices devices;
  private final Detacher detacher;

  Termination(Attachments attachments, Devices devices, Detacher detacher) {
    this.attachments = attachments;
    this.devices = devices;
    this.detacher = detacher;
  }

  void shutDown(Duration timeout) {
    List<CompletableFuture<?>> detaching = new ArrayList<>();
    for (VolumeAttachment attachment : attachments.all()) {
      CompletableFuture<Boolean> detached = new CompletableFuture<>();
      detaching.add(detached.handle((done, failure) -> logShutDown(attachment, failure)));
      // All have one deadline, and the executor has no room for many.
      var _ =
          Thread.ofPlatform()
              .daemon()
              .name("shut-down of " + attachment.volumeName())
              .start(() ->
                  Operations.complete(
                      detached,
                      "detach of volume " + attachment.volumeName(),
                      () -> {
                        detacher.detach(attachment, timeout);
                        return true;
                      }));
    }
    try {
      var unused =
          CompletableFuture.allOf(detaching.toArray(CompletableFuture[]::new))
              .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      LOG.warn("not all volumes were detached within {}", timeout, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    for (VolumeAttachment left : attachments.all()) {
      try {
        detacher.abort(left, "the volume host shut down");
      } catch (IOException e) {
        LOG.warn("could not abort the pending requests of volume {}", left.volumeName(), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static @Nullable Void logShutDown(
      VolumeAttachment attachment, @Nullable Throwable failure) {
    if (failure == null) {
      LOG.info("volume {} detached", attachment.volumeName());
    } else {
      LOG.warn(
          "volume {} stays attached and returns EIO from now on: no other process can"
              + " take over its device",
          attachment.volumeName(),
          failure);
    }
    return null;
  }

  void handOver(Duration timeout) throws InterruptedException {
    List<Thread> each = new ArrayList<>();
    for (VolumeAttachment attachment : attachments.all()) {
      attachment
          .device()
          .ifPresent(device ->
              each.add(
                  Thread.ofPlatform()
                      .name("hand-over of " + attachment.volumeName())
                      .start(() -> handOver(attachment.volumeName(), device, timeout))));
    }
    for (Thread one : each) {
      one.join();
    }
  }

  /** On a thread of its own: one that stalls must not take the others' time. */
  private void handOver(String volumeName, Device device, Duration timeout) {
    try {
      if (!devices.handOver(device, timeout)) {
        LOG.warn(
            "volume {} is handed over with requests in flight: the next host answers them",
            volumeName);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("a hand-over was unexpectedly interrupted", e);
    }
  }
}
