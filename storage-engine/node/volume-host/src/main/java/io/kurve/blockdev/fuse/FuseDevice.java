package io.kurve.blockdev.fuse;

import io.kurve.blockdev.fuse.RequestFile.Unanswered;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.Consumer;

/** An open /dev/fuse: the reading side of one connection, for block devices and file systems. */
record FuseDevice(Posix posix, OwnedDescriptor descriptor) {
  /**
   * @param purpose completes "can't ..." in a failure
   * @return a descriptor with a high number; see {@link Posix#raise}
   */
  static int open(Posix posix, String purpose) throws PosixException {
    int number = openLow(posix, purpose);
    try {
      return posix.raise(number);
    } catch (PosixException e) {
      posix.close(number);
      throw e;
    }
  }

  private static int openLow(Posix posix, String purpose) {
    try {
      return posix.open(FuseMounts.DEVICE.toString(), Posix.O_RDWR);
    } catch (PosixException e) {
      throw e.is(Errno.ENOENT) || e.is(Errno.ENODEV) || e.is(Errno.ENXIO)
          ? unsupported(
              purpose,
              e,
              "load the module (modprobe fuse), or give the container " + FuseMounts.DEVICE)
          : refused(purpose, e);
    }
  }

  static KurveException refused(String purpose, PosixException e) {
    return unsupported(
        purpose,
        e,
        e.is(Errno.EPERM) || e.is(Errno.EACCES)
            ? "run the volume host as root, with CAP_SYS_ADMIN"
            : "see dmesg");
  }

  private static KurveException unsupported(String purpose, PosixException e, String remedy) {
    return new KurveException(
        ErrorCode.UNSUPPORTED, "can't " + purpose + ": " + e.getMessage(), remedy, e);
  }

  /**
   * @return the request's length, or minus the errno
   */
  long read(RequestBuffer buffer) {
    if (!descriptor.enter()) {
      return -Errno.EBADF.number();
    }
    try {
      return posix.read(descriptor.number(), buffer.request(), buffer.capture());
    } finally {
      descriptor.exit();
    }
  }

  /**
   * @param result of a {@link #read} that brought no request
   * @return whether the connection is unmounted, aborted or closed; otherwise read again
   */
  boolean hasEnded(long result) {
    if (result == -Errno.ENODEV.number()
        || result == -Errno.ECONNABORTED.number()
        || result == -Errno.EBADF.number()) {
      return true;
    }
    // EINTR and EAGAIN are usual; ENOENT is a request that was interrupted before we had it.
    if (result != -Errno.EINTR.number()
        && result != -Errno.EAGAIN.number()
        && result != -Errno.ENOENT.number()) {
      throw new IllegalStateException(
          "read of /dev/fuse for "
              + descriptor.attachment()
              + ": "
              + Errno.describe((int) -result));
    }
    return false;
  }

  boolean isReadable() {
    if (!descriptor.enter()) {
      return false;
    }
    try {
      return posix.awaitReadable(descriptor.number(), 0);
    } catch (PosixException e) {
      throw new IllegalStateException("poll of /dev/fuse for " + descriptor.attachment(), e);
    } finally {
      descriptor.exit();
    }
  }

  /**
   * Takes the connection over from a host that has ended. That host's unanswered requests come
   * either from its file or from the kernel, never from both.
   *
   * @return the requests to answer before any other is read
   * @throws KurveException UNSUPPORTED if neither has them
   */
  List<RequestBuffer> takeOver(RequestFile file, boolean kernelResends) throws PosixException {
    Unanswered unanswered = file.unanswered();
    if (unanswered == Unanswered.IN_SLOTS) {
      return file.recover(this::awaitsReply);
    }
    if (kernelResends) {
      askAgain(); // also after NONE, which in earlier releases leaves out the waits for locks
    } else if (unanswered == Unanswered.ONLY_IN_KERNEL) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the previous volume host was of another release and left requests of "
              + descriptor.attachment()
              + " unanswered, which this kernel can't resend",
          "attach or mount again, and restart the programs or pods that use it");
    }
    file.format();
    return List.of();
  }

  /**
   * Replies EAGAIN to the request's INTERRUPT, which leaves the request itself alone. The kernel
   * returns ENOENT if the request has ended, and EINVAL if it was not interrupted. Otherwise the
   * kernel sends the INTERRUPT again, which the previous host may have read.
   */
  private boolean awaitsReply(long unique) {
    long result =
        writeHeader(header ->
            FuseWire.putOutHeader(header, 0, -Errno.EAGAIN.number(), FuseWire.interruptOf(unique)));
    return result >= 0 || result == -Errno.EINVAL.number();
  }

  /** Has the kernel send again all requests that it has no answer to, ahead of new ones. */
  private void askAgain() throws PosixException {
    long written = writeHeader(FuseWire::putResend);
    if (written < 0 && written != -Errno.ENODEV.number()) {
      throw new PosixException("FUSE_NOTIFY_RESEND", (int) -written);
    }
  }

  private long writeHeader(Consumer<MemorySegment> fill) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment header = arena.allocate(FuseWire.OUT_HEADER_BYTES, 8);
      fill.accept(header);
      return posix.write(descriptor.number(), header, arena.allocate(Posix.CAPTURE_BYTES, 8));
    }
  }
}
