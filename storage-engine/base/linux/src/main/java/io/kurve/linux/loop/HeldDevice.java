package io.kurve.linux.loop;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A volume's device that is held open and known to be of one attachment (rule 30). While it is
 * held, its number goes to no other file: whatever is done with its path is done to this volume.
 */
public final class HeldDevice implements AutoCloseable {

  private final Posix posix;
  private final Path path;
  private final int descriptor;

  private HeldDevice(Posix posix, Path path, int descriptor) {
    this.posix = posix;
    this.path = path;
    this.descriptor = descriptor;
  }

  /**
   * Waits while no volume host serves the device.
   *
   * @throws KurveException FENCED when it is dead, free, or another attachment's
   */
  public static HeldDevice open(Posix posix, Path path, AttachmentId attachment)
      throws IOException {
    HeldDevice held = new HeldDevice(posix, path, posix.open(path.toString(), Posix.O_RDONLY));
    try {
      held.verify(attachment);
      return held;
    } catch (IOException | RuntimeException e) {
      held.close();
      throw e;
    }
  }

  private void verify(AttachmentId attachment) throws PosixException {
    try {
      LoopControl.Status status = new LoopControl(posix).status(descriptor, path.toString());
      if (status.backingInode() == attachment.value()) {
        return;
      }
    } catch (PosixException e) {
      if (!e.is(Errno.ENXIO) && !DeadDevices.isDisconnected(e)) {
        throw e;
      }
    }
    throw new KurveException(
        ErrorCode.FENCED,
        path + " is not the device of " + attachment + " any more",
        "attach the volume again");
  }

  public Path path() {
    return path;
  }

  /** Major and minor, as mount tables have them. */
  public String number() throws IOException {
    return DeviceNumber.ofBlock(path.getFileName().toString()).toString();
  }

  @Override
  public void close() throws PosixException {
    posix.close(descriptor);
  }
}
