package io.kurve.blockdev.block;

import io.kurve.blockdev.block.AttachmentState.Device;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeHostService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/** The block device service of a node. */
public final class VolumeHost implements VolumeHostService {
  private final Attachments attachments = new Attachments();
  private final Devices devices;
  private final Conditions timeout;
  private final Operations operations;
  private final Detacher detacher;
  private final Attacher attacher;
  private final Termination termination;

  /**
   * @param executor of platform threads, bounded; operations wait on it for the kernel
   * @param timeout {@link Conditions#STANDARD}
   */
  public VolumeHost(
      AttachmentOpener attachmentOpener,
      Devices devices,
      AttachmentReleaser releaser,
      Executor executor,
      Conditions timeout) {
    this.devices = devices;
    this.timeout = timeout;
    this.operations = new Operations(executor);
    this.detacher = new Detacher(attachments, devices, releaser);
    this.attacher = new Attacher(attachments, attachmentOpener, devices, detacher, timeout.flush());
    this.termination = new Termination(attachments, devices, detacher);
  }

  @Override
  public CompletionStage<AttachedDevice> attach(String volumeName, Set<AttachmentId> takeOver) {
    return operations.run(
        "attach", volumeName, () -> attacher.attach(volumeName, TakeOver.from(takeOver)));
  }

  @Override
  public CompletionStage<Void> detach(String volumeName, boolean force) {
    return operations.runToEnd(
        "detach",
        volumeName,
        () -> {
          VolumeAttachment attachment = attachments.find(volumeName);
          if (force) {
            detacher.detachByForce(attachment);
          } else {
            detacher.detach(attachment, timeout.flush());
          }
        });
  }

  @Override
  public CompletionStage<List<AttachedDevice>> list() {
    return operations.run(
        "list",
        "*",
        () -> {
          List<AttachedDevice> list = new ArrayList<>();
          for (VolumeAttachment attachment : attachments.all()) {
            Optional<Device> device = attachment.device();
            if (device.isPresent()) {
              list.add(attachment.describe(device.get()));
            }
          }
          return list;
        });
  }

  @Override
  public CompletionStage<AttachedDevice> info(String volumeName) {
    return operations.run(
        "info",
        volumeName,
        () -> {
          VolumeAttachment attachment = attachments.find(volumeName);
          return attachment.describe(attachment.requireDevice());
        });
  }

  @Override
  public CompletionStage<AttachedDevice> resize(String volumeName) {
    return operations.run("resize", volumeName, () -> resizeNow(attachments.find(volumeName)));
  }

  private AttachedDevice resizeNow(VolumeAttachment attachment)
      throws IOException, InterruptedException {
    attachment.beginOperation(Operations.DEADLINE);
    try {
      Device device = attachment.requireDevice();
      var unused =
          Operations.await(device.volume().refresh().toCompletableFuture(), Operations.DEADLINE);
      devices.grow(device);
      return attachment.describe(device);
    } catch (TimeoutException e) {
      throw new KurveException(
          ErrorCode.DEADLINE_EXCEEDED,
          "the size of volume "
              + attachment.volumeName()
              + " could not be fetched within "
              + Operations.DEADLINE.toSeconds()
              + " s",
          "check that an MDS is running, then resize again",
          e);
    } finally {
      attachment.endOperation();
    }
  }

  /**
   * How long what is cached is written out.
   *
   * @param flush by an ordinary detach; it goes on after that, and the caller may ask again
   * @param shutDown by the last one: nobody can ask again
   */
  public record Conditions(Duration flush, Duration shutDown) {
    public static final Conditions STANDARD =
        new Conditions(Duration.ofSeconds(10), Duration.ofSeconds(25));
  }

  /**
   * Detaches what nobody uses, all at once; the rest answers EIO from now on, since nobody can take
   * it over yet. A write-out that still waits for it ends so: else this process could not end, for
   * its thread waits in the kernel for this process to serve it.
   */
  public void shutDown() {
    termination.shutDown(timeout.shutDown());
  }

  /**
   * Leaves all to a successor, who gets the descriptors once this process has ended; after this
   * only that may follow.
   *
   * @param timeout with requests that are under way
   */
  public void handOver(Duration timeout) throws InterruptedException {
    termination.handOver(timeout);
  }

  void goOn(String volumeName, Attacher.Making making) throws IOException, InterruptedException {
    attacher.goOn(volumeName, making);
  }
}
