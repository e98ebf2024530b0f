package io.kurve.csi.call;

import io.kurve.core.metadata.VolumeHostService;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.control.VolumeHostClient;
import io.kurve.protocol.handshake.Role;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Clusters from a folder with a {@link ClusterContact} for each, named after it: a Secret that the
 * operator keeps, and the kubelet brings up to date.
 */
public final class ClusterFolder implements Clusters {

  /** A little more than the volume host takes to give up. */
  private static final Duration HOST_TIMEOUT = Duration.ofSeconds(70);

  private final Path folder;
  private final Path hosts;
  private final Map<String, Connected> connected = new TreeMap<>();

  /**
   * @param hosts has {@code CLUSTER-ID/host.sock}
   */
  public ClusterFolder(Path folder, Path hosts) {
    this.folder = folder;
    this.hosts = hosts;
  }

  @Override
  public synchronized List<Cluster> all() throws IOException {
    Map<String, ClusterContact> wanted = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "[!.]*")) {
      for (Path file : files) {
        wanted.put(
            file.getFileName().toString(),
            ClusterContact.parse(Files.readString(file), file.toString()));
      }
    }
    for (Map.Entry<String, Connected> known : Map.copyOf(connected).entrySet()) {
      if (!known.getValue().contact.equals(wanted.get(known.getKey()))) {
        known.getValue().close();
        connected.remove(known.getKey());
      }
    }
    wanted.forEach((name, contact) -> connected.computeIfAbsent(name, _ -> new Connected(contact)));
    return connected.entrySet().stream()
        .map(entry -> entry.getValue().as(entry.getKey()))
        .sorted(Comparator.comparing(cluster -> cluster.id().toString()))
        .toList();
  }

  private final class Connected {
    private final ClusterContact contact;
    private final MdsClient mds;
    private @Nullable VolumeHostClient host;

    Connected(ClusterContact contact) {
      this.contact = contact;
      this.mds =
          new MdsClient(contact.mds(), contact.identity(Role.CLI), MdsClientConfig.defaults());
    }

    Cluster as(String name) {
      return new Cluster(name, contact.cluster(), mds.provisioning(), mds.volumes(), this::host);
    }

    private synchronized VolumeHostService host() {
      if (host == null) {
        Path socket = hosts.resolve(contact.cluster().toString()).resolve("host.sock");
        host = new VolumeHostClient(socket, contact.identity(Role.CLI), HOST_TIMEOUT);
      }
      return host;
    }

    synchronized void close() {
      mds.close();
      if (host != null) {
        host.close();
      }
    }
  }
}
