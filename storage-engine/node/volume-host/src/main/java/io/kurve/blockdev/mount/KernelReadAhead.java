package io.kurve.blockdev.mount;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A FUSE server can only lower the kernel's read-ahead of 128 KiB; sysfs can raise it. */
final class KernelReadAhead {
  private static final Logger LOG = LoggerFactory.getLogger(KernelReadAhead.class);
  private static final int KIB = 4096;

  private KernelReadAhead() {}

  /**
   * Call this after the negotiation, which would lower the value again.
   *
   * @param device the mount's major and minor number
   */
  static void raise(String device) {
    Path setting = Path.of("/sys/class/bdi", device, "read_ahead_kb");
    try {
      Files.writeString(setting, Integer.toString(KIB), StandardOpenOption.WRITE);
    } catch (IOException e) {
      LOG.warn(
          "{} cannot be set, so sequential reads are slower; make /sys writable: {}",
          setting,
          e.toString());
    }
  }
}
