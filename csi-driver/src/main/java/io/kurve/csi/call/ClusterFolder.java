package io.kurve.csi.call;

import io.kurve.core.metadata.ClaimHolds;
import io.kurve.fsprotocol.net.MetaserverAccess;
import io.kurve.linux.loop.SyncWorker;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.control.VolumeHostClient;
import io.kurve.protocol.handshake.Role;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Clusters from a folder with a {@link ClusterContact} for each, named after it: a Secret that the
 * operator keeps, and the kubelet brings up to date. A cluster with object stores also has the file
 * {@code .NAME.object-stores}, with lines {@code STORE URL}. The controller's folder has the file
 * {@code .NAME.admin} for a cluster with TLS, which replaces the contact of the role node, and the
 * file of {@link ClaimHolds}.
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
        String name = file.getFileName().toString();
        Path admin = folder.resolve("." + name + ".admin");
        Path chosen = Files.exists(admin) ? admin : file;
        wanted.put(name, ClusterContact.parse(Files.readString(chosen), chosen.toString()));
      }
    }
    for (Map.Entry<String, Connected> known : Map.copyOf(connected).entrySet()) {
      if (!known.getValue().contact.equals(wanted.get(known.getKey()))) {
        known.getValue().close();
        connected.remove(known.getKey());
      }
    }
    wanted.forEach((name, contact) -> connected.computeIfAbsent(name, _ -> new Connected(contact)));
    List<Cluster> all = new ArrayList<>();
    for (Map.Entry<String, Connected> known : connected.entrySet()) {
      all.add(known.getValue().as(known.getKey(), objectStores(known.getKey())));
    }
    all.sort(Comparator.comparing(cluster -> cluster.id().toString()));
    return all;
  }

  @Override
  public ClaimHolds holds() throws IOException {
    try {
      return ClaimHolds.parse(Files.readString(folder.resolve(ClaimHolds.FILE)));
    } catch (NoSuchFileException none) {
      return ClaimHolds.NONE;
    }
  }

  /** Starts syncing this node's volumes before snapshots, for each cluster that is new. */
  public synchronized void startSyncWorkers(String node) throws IOException {
    List<Cluster> _ = all();
    connected.values().forEach(cluster -> cluster.startSyncWorker(node));
  }

  private Map<String, String> objectStores(String cluster) throws IOException {
    try {
      return Files.readAllLines(folder.resolve("." + cluster + ".object-stores")).stream()
          .map(line -> line.strip().split(" +", 2))
          .filter(words -> words.length == 2)
          .collect(Collectors.toMap(words -> words[0], words -> words[1], (first, _) -> first));
    } catch (NoSuchFileException none) {
      return Map.of();
    }
  }

  private final class Connected {
    private final ClusterContact contact;
    private final MdsClient mds;
    private final MetaserverAccess access;
    private @Nullable VolumeHostClient host;
    private @Nullable SyncWorker syncWorker;

    Connected(ClusterContact contact) {
      this.contact = contact;
      this.mds =
          new MdsClient(contact.mds(), contact.identity(Role.CLI), MdsClientConfig.defaults());
      this.access = new MetaserverAccess(contact.identity(Role.CLI), mds.fileSystems()::locate);
    }

    Cluster as(String name, Map<String, String> objectStores) {
      return new Cluster(
          name,
          contact.cluster(),
          mds.provisioning(),
          mds.volumes(),
          mds.snapshots(),
          mds.pools(),
          this::host,
          new Cluster.Shared(mds.fileSystems(), access, () -> host().mounts(), objectStores));
    }

    private synchronized VolumeHostClient host() {
      if (host == null) {
        Path socket = hosts.resolve(contact.cluster().toString()).resolve("host.sock");
        host = new VolumeHostClient(socket, contact.identity(Role.CLI), HOST_TIMEOUT);
      }
      return host;
    }

    synchronized void startSyncWorker(String node) {
      if (syncWorker == null) {
        syncWorker = SyncWorker.start(node, mds.metadata(), host());
      }
    }

    synchronized void close() {
      if (syncWorker != null) {
        syncWorker.close();
      }
      access.close();
      mds.close();
      if (host != null) {
        host.close();
      }
    }
  }
}
