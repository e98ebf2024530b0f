package io.kurve.diskagent;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.unit.ByteSize;
import io.kurve.protocol.control.ControlServer;
import io.kurve.protocol.control.DiskAgentServices;
import io.kurve.protocol.handshake.CredentialFiles;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve disk-agent}. */
public final class DiskAgentMain {

  private static final Logger LOG = LoggerFactory.getLogger(DiskAgentMain.class);

  private static final Option<ClusterId> CLUSTER_ID = Option.clusterId();
  private static final Option<HostAndPort> LISTEN =
      Option.address("--listen", "the address of the agent's control plane").required();
  private static final Option<Path> DEVICE =
      Option.path("--device", "PATH", "serve only this device, and look for no others");

  private static final Syntax SYNTAX =
      new Syntax(
          "disk-agent",
          """
          Lists this machine's disks, and formats a disk on request, for the cluster's administrators.
          Needs access to the machine's /dev, /sys and processes.
          """,
          List.of(CLUSTER_ID, CredentialFiles.KEY_FILE, CredentialFiles.TLS_DIR, LISTEN, DEVICE));

  private DiskAgentMain() {}

  /** Serves until the process is ended. */
  public static void run(List<String> arguments) throws InterruptedException {
    if (SYNTAX.printHelpIfRequested(arguments)) {
      return;
    }
    CommandLine line = SYNTAX.parse(arguments);
    ClusterId cluster = line.get(CLUSTER_ID);
    LocalDisks disks =
        new LocalDisks(
            line.find(DEVICE)
                .map(LocalDisks::given)
                .orElseGet(() ->
                    new BlockDeviceScan(
                        Path.of("/sys/block"), Path.of("/dev"), Path.of("/proc/1/mountinfo"))),
            folder(cluster, System.getenv()),
            cluster,
            // One for each disk at most.
            task -> Thread.ofPlatform().name("disk").start(task));
    ControlServer server =
        ControlServer.start(
            line.get(LISTEN),
            Identity.of(
                cluster,
                CredentialFiles.of(line).loadForServer(cluster, CertificateRole.DISK_AGENT),
                Role.DISK_AGENT),
            new DiskAgentServices(disks));
    LOG.info("the disk agent of cluster {} listens on {}", cluster, server.address());
    new CountDownLatch(1).await();
  }

  /** The operator sets these variables from {@code spec.storage.folder}. */
  private static Optional<DiskFolder> folder(ClusterId cluster, Map<String, String> environment) {
    return Optional.ofNullable(environment.get("KURVE_FOLDER"))
        .map(path ->
            new DiskFolder(
                Path.of(path),
                cluster,
                ByteSize.parse(environment.getOrDefault("KURVE_FOLDER_SIZE", "0")),
                Integer.parseInt(environment.getOrDefault("KURVE_FOLDER_FREE_PERCENT", "0")),
                FolderFileSystem::of));
  }
}
