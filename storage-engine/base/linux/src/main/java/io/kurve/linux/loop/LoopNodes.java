package io.kurve.linux.loop;

import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the nodes of loop devices in a static /dev, where the kernel does not, as in kind. */
final class LoopNodes {
  private static final Logger LOG = LoggerFactory.getLogger(LoopNodes.class);
  private static final Path MAX_PARTITIONS = Path.of("/sys/module/loop/parameters/max_part");

  /** For the devices that other nodes on the same kernel take meanwhile. */
  private static final int SPARE_NODES = 32;

  private final Posix posix;

  LoopNodes(Posix posix) {
    this.posix = posix;
  }

  void ensure(int number) throws IOException {
    DeviceNumber device = DeviceNumber.ofBlock("loop" + number);
    create(number, device.major(), device.minor());
    try {
      createSpares(device.major());
    } catch (IOException e) {
      LOG.warn("raw block claims may not start: /dev gets no spare loop nodes: {}", e.getMessage());
    }
  }

  /**
   * The kubelet takes the lowest free loop device for each raw block volume, and creates no node
   * for it. So each device that is bound may need a second one.
   */
  private void createSpares(int major) throws IOException {
    if (MountTable.own()
        .holding(Path.of("/dev"))
        .filter(mount -> mount.type().equals("devtmpfs"))
        .isPresent()) {
      return;
    }
    int minorsPerDevice = Integer.parseInt(Files.readString(MAX_PARTITIONS).strip()) + 1;
    int count = 2 * LoopDevices.bound().size() + SPARE_NODES;
    for (int number = 0; number < count; number++) {
      create(number, major, number * minorsPerDevice);
    }
  }

  private void create(int number, int major, int minor) throws PosixException {
    String name = "/dev/loop" + number;
    if (Files.notExists(Path.of(name))) {
      try {
        posix.makeBlockNode(name, major, minor);
      } catch (PosixException e) {
        // Another process may have been faster.
        if (Files.notExists(Path.of(name))) {
          throw e;
        }
      }
    }
  }
}
