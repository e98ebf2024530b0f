package io.kurve.linux.loop;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a device from filling the room that the kernel has for dirty pages of all devices
 * (vm.dirty_ratio, vm.dirty_bytes). Its pages become clean by what chunkservers write, and those on
 * the same machine need some of that room for their own files: once it is full every write of
 * theirs waits until pages are clean, and the pages wait for them.
 */
final class WriteBackShare {
  private static final Logger LOG = LoggerFactory.getLogger(WriteBackShare.class);

  /** At most that much of the room, in per cent. */
  private static final String OURS = "50";

  private static final String ALL = "100";

  private final AtomicBoolean warned;

  WriteBackShare(boolean isNeeded) {
    this.warned = new AtomicBoolean(!isNeeded);
  }

  /** From now on it has a share of its own, also while there is room. */
  void limit(String device) {
    try {
      set(device, "max_ratio", OURS);
      set(device, "strict_limit", "1");
    } catch (IOException e) {
      LOG.atLevel(warned.getAndSet(true) ? Level.DEBUG : Level.WARN)
          .log(
              "the write-back of {} and of later devices can't be limited, so they may stall while this machine runs a chunkserver and is short of memory: {} — use Linux 6.2 or newer with a writable /sys, or keep memory free",
              device,
              e.toString());
    }
  }

  /** The number may be another's device next. */
  void lift(String device) {
    try {
      set(device, "max_ratio", ALL);
      set(device, "strict_limit", "0"); // last, because it fails before Linux 6.2
    } catch (IOException e) {
      LOG.debug("{} keeps its share of the dirty pages", device, e);
    }
  }

  private static void set(String device, String what, String value) throws IOException {
    new DeviceSetting(device, what).write(value);
  }
}
