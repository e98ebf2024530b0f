package io.kurve.chunkserver.discovery;

import io.kurve.core.CommandLine;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.DiskAgentServices;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve disk-agent}. */
public final class DiskAgentMain {

  private static final Logger LOG = LoggerFactory.getLogger(DiskAgentMain.class);

  private static final String HELP =
      """
      Usage: kurve disk-agent --cluster-id ID --key-file FILE --listen HOST:PORT

      Tells who has the cluster's key of this machine's disks, and formats one when it is told to.
      It needs the machine's /dev, /sys and processes.

        --cluster-id ID      the cluster's UUID
        --key-file FILE      the cluster's key
        --listen HOST:PORT   control plane
      """;

  private DiskAgentMain() {}

  /** Serves until the process is ended. */
  public static void run(List<String> arguments) throws InterruptedException {
    if (arguments.contains("--help")) {
      System.out.print(HELP);
      return;
    }
    CommandLine line =
        new CommandLine("disk-agent", Set.of("--cluster-id", "--key-file", "--listen"), arguments);
    ClusterId cluster = line.required("--cluster-id", ClusterId::parse);
    LocalDisks disks =
        new LocalDisks(
            new BlockDeviceScan(
                Path.of("/sys/block"), Path.of("/dev"), Path.of("/proc/1/mountinfo")),
            cluster,
            // One for each disk at most.
            task -> Thread.ofPlatform().name("disk").start(task));
    ControlServer server =
        ControlServer.start(
            line.required("--listen", HostAndPort::parse),
            Identity.of(
                cluster, ClusterKey.load(line.required("--key-file", Path::of)), Role.DISK_AGENT),
            new DiskAgentServices(disks));
    LOG.info("the disk agent of cluster {} listens on {}", cluster, server.address());
    new CountDownLatch(1).await();
  }
}
