package io.kurve.linux.loop;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sets how far the kernel reads ahead on a device. A buffered reader has only that much in flight,
 * and the kernel's default is too little for a device with a network's latency (ADR 230).
 */
final class DeviceReadAhead {
  private static final Logger LOG = LoggerFactory.getLogger(DeviceReadAhead.class);
  private static final String RAISED_KIB = "1024";
  private static final String DEFAULT_KIB = "128";

  private final AtomicBoolean warned = new AtomicBoolean();
  private final boolean isWanted;

  DeviceReadAhead(boolean isWanted) {
    this.isWanted = isWanted;
  }

  /** For a new attachment. The present value is only what the device's last user has left. */
  void set(String device) {
    if (isWanted) {
      set(device, _ -> true);
    } else {
      restore(device);
    }
  }

  /** Undoes {@link #restore}. Any value but the kernel's default is an administrator's choice. */
  void raiseDefault(String device) {
    set(device, present -> isWanted && present.equals(DEFAULT_KIB));
  }

  private void set(String device, Predicate<String> isReplaced) {
    try {
      replace(device, isReplaced, RAISED_KIB);
    } catch (IOException e) {
      LOG.atLevel(warned.getAndSet(true) ? Level.DEBUG : Level.WARN)
          .log(
              "the read-ahead of {} and of later devices can't be raised, so sequential reads are slower: {} — make /sys writable",
              device,
              e.toString());
    }
  }

  /** The device may serve another program next. */
  void restore(String device) {
    try {
      replace(device, RAISED_KIB::equals, DEFAULT_KIB);
    } catch (IOException e) {
      LOG.debug("{} keeps its read-ahead", device, e);
    }
  }

  private static void replace(String device, Predicate<String> isReplaced, String kib)
      throws IOException {
    DeviceSetting setting = new DeviceSetting(device, "read_ahead_kb");
    if (isReplaced.test(setting.read())) {
      setting.write(kib);
    }
  }
}
